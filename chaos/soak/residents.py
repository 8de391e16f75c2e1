"""The clients that stay for the whole soak. They end when their input is closed, after a check of the last records.

    residents.py JSON     {"bootstrap": …, "settings": {…}, "name": …, "source": the address of the mirror's source}
"""

import itertools
import os
import sys
import threading
import time
from collections import Counter, deque

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, ShareConsumer

from records import COMMON, READING, SECURED, check, end, lasts_of, options, read, reader, records_of, write

WRITING = {"enable.idempotence": True, "request.timeout.ms": 5000}
# The age at which records are read back: those of the topic `tiered` are only in the object store by then.
AGE_S = 30
# The live keys of the table. Each step adds some, and deletes the oldest.
KEYS = 500
STEP = 25
stopping = threading.Event()
counts = Counter()


def write_all(producer, topic, records):
    acknowledged, errors = write(producer, topic, records)
    assert not errors, f"{topic} has refused records: {errors[0]}"
    return acknowledged


def keep_ledger(topic, settings, size):
    """Writes records all the time, and reads each back once it is old."""
    producer, consumer = Producer({**settings, **WRITING}), reader(f"check-{topic}")
    unchecked = deque()

    def check_until(moment):
        due = {}
        while unchecked and unchecked[0][0] <= moment:
            due.update(unchecked.popleft()[1])
        check(consumer, topic, due)
        counts[topic] += len(due)

    while not stopping.wait(0.25):
        acknowledged = write_all(producer, topic, [(os.urandom(4), os.urandom(size)) for _ in range(STEP)])
        unchecked.append((time.monotonic(), acknowledged))
        if unchecked[0][0] < time.monotonic() - AGE_S - 5:
            check_until(time.monotonic() - AGE_S)
    check_until(time.monotonic())


def keep_table():
    """Changes a compacted topic, and restores it again and again."""
    producer, consumer = Producer({**SECURED, **WRITING}), reader("check-table")
    table = {}
    for step in itertools.count():
        added = [(b"%d" % key, os.urandom(100)) for key in range(step * STEP, (step + 1) * STEP)]
        table.update(added)
        deleted = [(key, None) for key in list(table)[:-KEYS]]
        for key, _ in deleted:
            del table[key]
        lasts = lasts_of(write_all(producer, "table", added + deleted))
        is_last = stopping.wait(0.5)
        if step % 20 == 0 or is_last:
            restored = {each.key(): each.value() for each in read(consumer, "table", {0: OFFSET_BEGINNING}, lasts)}
            live = {key: value for key, value in restored.items() if value is not None}
            assert live == table, f"the restored table differs in the keys {sorted(dict(live.items() ^ table.items()))[:5]}"
            counts["restored tables"] += 1
        if is_last:
            return


def follow(protocol, topics):
    consumer = Consumer({**SECURED, **READING, "group.id": f"resident-{protocol}", "group.protocol": protocol})
    consumer.subscribe(topics)
    while not stopping.is_set():
        counts[f"{protocol} group"] += len(records_of(consumer.consume(500, 0.5)))


def share():
    consumer = ShareConsumer({**SECURED, "group.id": "resident-share"})
    consumer.subscribe(["tiered"])
    while not stopping.is_set():
        counts["share group"] += len(records_of(consumer.poll(0.5)))


checkers = [
    threading.Thread(target=keep_ledger, args=("tiered", SECURED, 1500)),
    threading.Thread(target=keep_ledger, args=("mirrored", {**COMMON, "bootstrap.servers": options["source"]}, 100)),
    threading.Thread(target=keep_table),
]
# The pattern lets a lasting group commit offsets of topics that come and go.
members = [
    threading.Thread(target=follow, args=("classic", ["tiered"])),
    threading.Thread(target=follow, args=("consumer", ["^(mirrored|visit-.*)"])),
    threading.Thread(target=share),
]
for thread in checkers + members:
    thread.start()
sys.stdin.read()
stopping.set()
for thread in checkers:
    thread.join()
assert len(+counts) == len(checkers + members), f"a client has got no records: {dict(counts)}"
end(0, ", ".join(f"{name} {count}" for name, count in sorted(counts.items())))
