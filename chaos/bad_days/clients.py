"""librdkafka's clients with their default timeouts. Both run until their input ends.

clients.py steady BOOTSTRAP TOPIC   writes 50 numbered records a second. Prints a line for each result, and at the end
                                    reads the topic and prints how many acknowledged records are lost or duplicated.
clients.py flood BOOTSTRAP TOPIC    writes as fast as it can.
"""
import json
import os
import select
import sys
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition

mode, bootstrap, topic = sys.argv[1:]
settings = {'bootstrap.servers': bootstrap, 'log_level': 0}
producer = Producer({**settings, 'enable.idempotence': True, 'queue.buffering.max.kbytes': 32_768})
partitions = len(producer.list_topics(topic, 60).topics[topic].partitions)


def has_ended():
    return bool(select.select([sys.stdin], [], [], 0)[0])


def say(**fields):
    print(json.dumps(fields), flush=True)


def read_all():
    consumer = Consumer({**settings, 'group.id': 'audit', 'enable.auto.commit': False, 'enable.partition.eof': True})
    consumer.assign([TopicPartition(topic, index, OFFSET_BEGINNING) for index in range(partitions)])
    numbers, ended, deadline = [], set(), time.time() + 60
    while len(ended) < partitions and time.time() < deadline:
        for message in consumer.consume(1000, 0.2):
            if not message.error():
                numbers.append(int(message.value()))
            elif message.error().code() == KafkaError._PARTITION_EOF:
                ended.add(message.partition())
    return numbers


def steady():
    sent, acknowledged = [], set()

    def delivered(error, message):
        number = int(message.value())
        if not error:
            acknowledged.add(number)
        say(sentMs=sent[number] * 1000, doneMs=time.time() * 1000)

    while not has_ended():
        producer.produce(topic, str(len(sent)), partition=len(sent) % partitions, on_delivery=delivered)
        sent.append(time.time())
        while (left := sent[-1] + 0.02 - time.time()) > 0:
            producer.poll(max(left, 0.001))
    producer.flush(90)
    read = read_all()
    say(failed=len(sent) - len(acknowledged), lost=len(acknowledged - set(read)), duplicated=len(read) - len(set(read)))


def flood():
    value = os.urandom(10_000)
    while not has_ended():
        try:
            producer.produce(topic, value)
            producer.poll(0)
        except BufferError:
            producer.poll(0.05)


{'steady': steady, 'flood': flood}[mode]()
# Closing a client can wait for a broker that is gone.
os._exit(0)
