"""A service with kafka-python. ../program.ts describes its arguments and lines."""

import logging
import traceback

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


def describe(error, consumer):
    """The text of a refused connection names no address, so this adds it, the caller, and the open connections."""
    frames = {frame.f_code.co_name: frame for frame, _ in traceback.walk_tb(error.__traceback__)}
    if "sock_connect" not in frames:
        return error
    host, port = frames["sock_connect"].f_locals["sockaddr"][:2]
    task = "the coordinator's look-up" if "ensure_coordinator_ready_async" in frames else "another task"
    connected = [node for node, each in dict(consumer._manager._conns).items() if each.connected and isinstance(node, int)]
    return f"{error} from {host}:{port} in {task}, with connections to {len(connected)} brokers"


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
            say("error", describe(error, consumer))

    program.consume(poll, lambda topic, partition, offset: consumer.seek(TopicPartition(topic, partition), offset))
    consumer.close()


if program.role == "producer":
    produce()
else:
    consume()
