"""A service with librdkafka. ../program.ts describes its arguments and lines."""

import json
import os
import threading

import python_program as program
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from python_program import say

PRODUCER_HABITS = {
    "idempotent": {"enable.idempotence": True},
    "short-delivery": {"delivery.timeout.ms": program.SHORT_DELIVERY_MS},
}
CONSUMER_HABITS = {
    "manual-commits": {"enable.auto.commit": False},
    "small-fetches": {"max.partition.fetch.bytes": program.SMALL_FETCH_BYTES},
    "consumer-protocol": {"group.protocol": "consumer"},
}
ANY_PARTITION = -1
STATISTICS_MS = 5_000

settings = {"bootstrap.servers": program.bootstrap}
for name in program.settings_files:
    with open(name, encoding="utf-8") as file:
        settings.update(line.strip().split("=") for line in file)


def report(error):
    say("error", error.str())
    if error.fatal():
        os._exit(1)


class Waits:
    """Finds the partitions whose records are queued or sent again in two reports in a row, and never acknowledged."""

    def __init__(self):
        self.acknowledged = set()
        self.sent = {}
        self.waiting = set()

    def report(self, statistics):
        before, self.waiting = self.waiting, set()
        for name, topic in json.loads(statistics)["topics"].items():
            for number, partition in topic["partitions"].items():
                place = f"{name}-{number}"
                queued = partition["msgq_cnt"] + partition["xmit_msgq_cnt"] + partition["msgs_inflight"]
                if (queued > 0 or partition["txmsgs"] > self.sent.get(place, 0)) and place not in self.acknowledged:
                    self.waiting.add(f"{place} {partition['leader']}")
                self.sent[place] = partition["txmsgs"]
        self.acknowledged.clear()
        for each in before & self.waiting:
            say("waits", each)


waits = Waits()


def delivered(error, record):
    value = record.value().decode()
    if error is None:
        place = f"{record.topic()}-{record.partition()}"
        waits.acknowledged.add(place)
        say("acknowledged", value, f"{place}@{record.offset()}")
    else:
        say("failed", value, error.str())


def produce():
    reports = {"statistics.interval.ms": STATISTICS_MS, "stats_cb": waits.report}
    producer = Producer({**settings, **reports, **program.settings_for(PRODUCER_HABITS)})

    def poll():
        while True:
            try:
                producer.poll(1)
            except KafkaException as raised:
                report(raised.args[0])

    threading.Thread(target=poll, daemon=True).start()
    for topic, partition, key, value in program.records():
        try:
            producer.produce(topic, value, key, ANY_PARTITION if partition is None else partition, delivered)
        except KafkaException as raised:
            say("failed", value, raised.args[0].str())


def consume():
    group = {"group.id": program.group, "auto.offset.reset": "earliest"}
    consumer = Consumer({**group, **settings, **program.settings_for(CONSUMER_HABITS)})
    consumer.subscribe(program.topics)

    def poll():
        record = consumer.poll(1)
        if record is None:
            return
        try:
            if record.error() is not None:
                raise KafkaException(record.error())
            program.processed(record.value(), record.topic(), record.partition(), record.offset())
            if "manual-commits" in program.habits:
                consumer.commit(record, asynchronous=False)
        except KafkaException as raised:
            report(raised.args[0])

    program.consume(poll, lambda *place: consumer.seek(TopicPartition(*place)))
    consumer.close()


if program.role == "producer":
    produce()
else:
    consume()
