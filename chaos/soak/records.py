"""The parts that the soak's two programs share: settings, acknowledged writes, and the check that they are still there."""

import json
import os
import sys
import threading
import time
import traceback

from confluent_kafka import Consumer, KafkaError, TopicPartition

options = json.loads(sys.argv[1])
PATIENCE_S = 80
COMMON = {
    "log_level": 3,
    "reconnect.backoff.ms": 50,
    "reconnect.backoff.max.ms": 500,
    "retry.backoff.max.ms": 500,
    "topic.metadata.refresh.interval.ms": 5000,
    "socket.connection.setup.timeout.ms": 3000,
}
SECURED = {**COMMON, "bootstrap.servers": options["bootstrap"], **options["settings"]}
READING = {"isolation.level": "read_committed", "auto.offset.reset": "earliest", "fetch.wait.max.ms": 200}


def end(code, line):
    """Ends the process at once, also while other threads are inside librdkafka."""
    print(line, flush=True)
    os._exit(code)


def fail(kind, error, trace):
    traceback.print_exception(kind, error, trace)
    end(1, f"{options['name']}: {kind.__name__}: {error}")


sys.excepthook = fail
threading.excepthook = lambda hook: fail(hook.exc_type, hook.exc_value, hook.exc_traceback)


def write(producer, topic, records):
    """Sends pairs of key and value. Returns the acknowledged values by partition and offset, and the errors."""
    acknowledged, errors = {}, []

    def note(error, message):
        if error is None:
            acknowledged[message.partition(), message.offset()] = message.value()
        else:
            errors.append(error)

    for key, value in records:
        producer.produce(topic, key=key, value=value, on_delivery=note)
    assert producer.flush(PATIENCE_S) == 0, f"{topic} has taken no records for {PATIENCE_S} s"
    return acknowledged, errors


def records_of(messages):
    messages = list(messages)
    for each in messages:
        if each.error() is not None:
            print(time.time(), each.error(), file=sys.stderr, flush=True)
    return [each for each in messages if each.error() is None]


def reader(group):
    """A consumer for `read`. It commits nothing."""
    return Consumer({**SECURED, **READING, "group.id": group, "enable.auto.commit": False, "enable.partition.eof": True})


def read(consumer, topic, starts, lasts):
    """Yields the records of partitions from their `starts`, until each has reached or passed its offset in `lasts`."""
    consumer.assign([TopicPartition(topic, partition, offset) for partition, offset in starts.items()])
    waiting = dict(lasts)
    deadline = time.monotonic() + PATIENCE_S
    while waiting:
        assert time.monotonic() < deadline, f"{topic} has not delivered the acknowledged offsets {waiting} in {PATIENCE_S} s"
        for message in consumer.consume(500, 0.1):
            if message.error() is None:
                yield message
                reached = message.offset()
            elif message.error().code() == KafkaError._PARTITION_EOF:
                reached = message.offset() - 1
            else:
                continue
            if reached >= waiting.get(message.partition(), reached + 1):
                del waiting[message.partition()]
    consumer.unassign()


def lasts_of(acknowledged):
    return dict(sorted(acknowledged))


def check(consumer, topic, acknowledged):
    """Reads acknowledged records back. Each must be at its offset."""
    starts = dict(sorted(acknowledged, reverse=True))
    found = {(each.partition(), each.offset()): each.value() for each in read(consumer, topic, starts, lasts_of(acknowledged))}
    wrong = [place for place, value in acknowledged.items() if found.get(place) != value]
    assert not wrong, f"{topic} lacks {len(wrong)} acknowledged records, such as (partition, offset) {wrong[0]}"
