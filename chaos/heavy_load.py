"""The clients of heavy_load.ts: heavy_load.py BOOTSTRAP FOLDER PARTITIONS READERS

Prints "working" when the topics are filled, and answers each line of its input with "in sync" once all replicas are.
At the end of its input it makes the last checks and prints its counts. It exits with 1 as soon as something is wrong.
"""

import os
import resource
import sys
import threading
import time
import traceback

import cold_readers
from confluent_kafka import KafkaException, Producer
from confluent_kafka.admin import AdminClient, NewTopic
from table_application import EVENTS, PARTITIONS, TABLE, TOMBSTONES_S, TableApplication, event_at

PATIENCE_S = 180
REPLICAS = 3
TWO_IN_SYNC = {"min.insync.replicas": "2"}
COMPACTED = {
    **TWO_IN_SYNC,
    "cleanup.policy": "compact",
    "segment.ms": "2000",
    "min.cleanable.dirty.ratio": "0.01",
    "delete.retention.ms": str(TOMBSTONES_S * 1000),
}


def fail(_kind, error, _trace):
    traceback.print_exception(error)
    print(f"wrong: {error}", flush=True)
    os._exit(1)


sys.excepthook = fail
threading.excepthook = lambda details: fail(*details[:3])
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)

bootstrap, folder = sys.argv[1:3]
width, reader_count = map(int, sys.argv[3:])
settings = {"bootstrap.servers": bootstrap, "reconnect.backoff.max.ms": 500}
admin = AdminClient(settings)
readers = cold_readers.ColdReaders(admin, folder, reader_count)
application = TableApplication(settings)
ending = threading.Event()
fed = 0


def attempt(action):
    try:
        return action()
    except KafkaException as error:
        print(error, file=sys.stderr, flush=True)
        return False


def until(condition, what):
    end = time.monotonic() + PATIENCE_S
    while not attempt(condition):
        assert time.monotonic() < end, f"waited {PATIENCE_S} s in vain until {what}"
        time.sleep(1)


def repeat(action, pause_s):
    def run():
        while not ending.wait(pause_s):
            attempt(action)

    thread = threading.Thread(target=run)
    thread.start()
    return thread


def is_in_sync():
    topics = admin.list_topics(timeout=10).topics.values()
    partitions = [each for topic in topics for each in topic.partitions.values()]
    return len(partitions) >= width + 2 * len(PARTITIONS) and all(len(each.isrs) == REPLICAS for each in partitions)


def delivered(error, message):
    assert error is None, f"a record for {message.topic()} was refused: {error}"


def feed():
    global fed
    for partition in PARTITIONS:
        key, amount = event_at(partition, fed)
        producer.produce(EVENTS, amount, key, partition)
    producer.produce(cold_readers.TOPIC, bytes(1000), partition=fed % width)
    fed += 1
    producer.poll(0)


def is_table_complete():
    application.session()
    return application.checked == [fed for _ in PARTITIONS]


until(lambda: len(admin.list_topics(timeout=10).brokers) == REPLICAS, "all brokers are registered")
new_topics = [
    NewTopic(cold_readers.TOPIC, width, REPLICAS, config=TWO_IN_SYNC),
    NewTopic(EVENTS, len(PARTITIONS), REPLICAS, config=TWO_IN_SYNC),
    NewTopic(TABLE, len(PARTITIONS), REPLICAS, config=COMPACTED),
]
for created in admin.create_topics(new_topics, request_timeout=PATIENCE_S).values():
    created.result()
until(is_in_sync, "the topics are created")
producer = Producer({**settings, "enable.idempotence": True, "message.timeout.ms": 0, "on_delivery": delivered})
for index in range(width):
    producer.produce(cold_readers.TOPIC, cold_readers.first_value(index), partition=index)
until(lambda: producer.flush(1) == 0, "the partitions are filled")

threads = [repeat(feed, 0.02), repeat(readers.round, 2), repeat(application.session, 0.1)]
print("working", flush=True)
for _ in sys.stdin:
    until(is_in_sync, "all replicas are in sync")
    print("in sync", flush=True)
ending.set()
for each in threads:
    each.join()

assert min(readers.reads, application.commits, application.aborts) > 0, "readers or transactions made no progress"
until(lambda: producer.flush(1) == 0, "all events are acknowledged")
until(readers.round, "all cold readers are served")
until(is_table_complete, "the table has all events")
assert max(application.kept) < fed, f"a partition of the table was not compacted: {application.kept} of {fed} records"
print(
    f"{readers.reads} cold reads; {application.commits} commits, {application.aborts} aborts;",
    f"the table was right at {application.restores} restores;",
    f"compaction left {sum(application.kept)} of {sum(application.checked)} records",
    flush=True,
)
