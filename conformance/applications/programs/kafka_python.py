"""A service with kafka-python. ../program.ts describes its arguments and lines."""

import logging

import python_program as program
from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from kafka.errors import KafkaError
from python_program import say

PRODUCER_HABITS = {"short-delivery": {"delivery_timeout_ms": program.SHORT_DELIVERY_MS}}
CONSUMER_HABITS = {
    "manual-commits": {"enable_auto_commit": False},
    "small-fetches": {"max_partition_fetch_bytes": program.SMALL_FETCH_BYTES},
    "read-committed": {"isolation_level": "read_committed"},
}

logging.basicConfig(level=logging.WARNING, format="%(asctime)s %(name)s %(message)s")
servers = program.bootstrap.split(",")


def acknowledged(value, sent):
    say("acknowledged", value, f"{sent.topic}-{sent.partition}@{sent.offset}")


def produce():
    producer = KafkaProducer(bootstrap_servers=servers, **program.settings_for(PRODUCER_HABITS))
    for topic, partition, key, value in program.records():
        try:
            sending = producer.send(topic, value.encode(), key, partition=partition)
            sending.add_callback(acknowledged, value).add_errback(say, "failed", value)
        except KafkaError as error:
            say("failed", value, error)


def consume():
    consumer = KafkaConsumer(
        *program.topics,
        bootstrap_servers=servers,
        group_id=program.group,
        auto_offset_reset="earliest",
        **program.settings_for(CONSUMER_HABITS),
    )

    def poll():
        try:
            batches = consumer.poll(1000)
            for records in batches.values():
                for record in records:
                    program.processed(record.value, record.topic, record.partition, record.offset)
            if batches and "manual-commits" in program.habits:
                consumer.commit()
        except KafkaError as error:
            say("error", error)

    program.consume(poll, lambda topic, partition, offset: consumer.seek(TopicPartition(topic, partition), offset))
    consumer.close()


if program.role == "producer":
    produce()
else:
    consume()
