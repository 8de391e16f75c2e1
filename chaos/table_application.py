"""An exactly-once application that keeps sums by key in a compacted topic, and restores them from it at each start.

The event at each offset of the input is known, so the committed offsets say what the table must contain.
"""

import random
import sys
import time
import uuid

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition

EVENTS, TABLE = "events", "table"
PARTITIONS = range(3)
# No replica may be away, and no restore may take, as long as tombstones stay.
TOMBSTONES_S = 60
TIMEOUT_S = 30
SESSION_S = 10
ABORT_EVERY = 4
END_KEY = b"end"


def event_at(partition, offset):
    """A key, and an amount or None to delete it. Keys go out of use, so that no later event hides a wrong value."""
    dice = random.Random(offset * len(PARTITIONS) + partition)
    key = b"%d-%d" % (partition, offset // 10 + dice.randrange(30))
    return key, None if dice.random() < 0.25 else b"%d" % dice.randrange(1, 1000)


def apply(table, key, amount):
    table[key] = amount and b"%d" % (int(table.get(key) or 0) + int(amount))
    return table[key]


def check_table(table, offsets):
    expected = {}
    for partition in PARTITIONS:
        for offset in range(offsets[partition]):
            apply(expected, *event_at(partition, offset))
    wrong = sorted(key for key in table.keys() | expected.keys() if table.get(key) != expected.get(key))
    examples = ", ".join(f"{key} is {table.get(key)} instead of {expected.get(key)}" for key in wrong[:5])
    assert not wrong, f"{len(wrong)} keys of the table are wrong at the offsets {offsets}: {examples}"


class TableApplication:
    def __init__(self, settings):
        self.settings = settings
        self.commits = self.aborts = self.restores = 0
        self.acknowledged = [0 for _ in PARTITIONS]
        # By partition, at the last restore: the events that were processed, and the records that were left of them.
        self.checked = [0 for _ in PARTITIONS]
        self.kept = [0 for _ in PARTITIONS]

    def session(self):
        """Restores the table, checks it, and processes events for a while or until an error."""
        reading = {"group.id": TABLE, "isolation.level": "read_committed", "enable.auto.commit": False}
        consumer = Consumer({**self.settings, **reading})
        producer = Producer({**self.settings, "transactional.id": TABLE})
        try:
            producer.init_transactions(TIMEOUT_S)
            table, kept = restore(consumer, producer)
            committed = consumer.committed([TopicPartition(EVENTS, each) for each in PARTITIONS], TIMEOUT_S)
            for each in committed:
                if each.error is not None:
                    raise KafkaException(each.error)
            offsets = [max(0, each.offset) for each in committed]
            lost = any(found < known for found, known in zip(offsets, self.acknowledged))
            assert not lost, f"the committed offsets went back from {self.acknowledged} to {offsets}"
            check_table(table, offsets)
            self.restores += 1
            self.checked, self.kept = list(offsets), kept
            self.process(consumer, producer, table, offsets)
        except KafkaException as error:
            print(f"the application starts again after {error}", file=sys.stderr, flush=True)
            producer.purge()
        finally:
            consumer.close()

    def process(self, consumer, producer, table, offsets):
        consumer.assign([TopicPartition(EVENTS, each, offsets[each]) for each in PARTITIONS])
        end = time.monotonic() + SESSION_S
        while time.monotonic() < end:
            events = [each for each in consumer.consume(500, 0.2) if each.error() is None]
            if not events:
                continue
            if self.commits % ABORT_EVERY == 0:
                self.abort_wrong_values(producer, events)
            producer.begin_transaction()
            for each in events:
                producer.produce(TABLE, apply(table, each.key(), each.value()), each.key(), each.partition())
                offsets[each.partition()] = each.offset() + 1
            positions = [TopicPartition(EVENTS, each, offsets[each]) for each in PARTITIONS]
            producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata(), TIMEOUT_S)
            producer.commit_transaction(TIMEOUT_S)
            self.acknowledged = list(offsets)
            self.commits += 1

    def abort_wrong_values(self, producer, events):
        """Overwrites and deletes older keys in a transaction that is aborted."""
        producer.begin_transaction()
        for each in events:
            key, _ = event_at(each.partition(), random.randint(0, each.offset()))
            producer.produce(TABLE, random.choice([None, b"-1"]), key, each.partition())
        producer.flush(TIMEOUT_S)
        producer.abort_transaction(TIMEOUT_S)
        self.aborts += 1


def restore(consumer, producer):
    """Reads the table up to a new mark. Returns it, and the number of records in each partition."""

    def leaders():
        partitions = consumer.list_topics(TABLE, TIMEOUT_S).topics[TABLE].partitions
        return {index: each.leader for index, each in partitions.items()}

    mark = uuid.uuid4().bytes
    producer.begin_transaction()
    for partition in PARTITIONS:
        producer.produce(TABLE, mark, END_KEY, partition)
    producer.commit_transaction(TIMEOUT_S)
    before, end = leaders(), time.monotonic() + TOMBSTONES_S / 2
    consumer.assign([TopicPartition(TABLE, each, OFFSET_BEGINNING) for each in PARTITIONS])
    table, kept, unread = {}, [0 for _ in PARTITIONS], set(PARTITIONS)
    while unread and time.monotonic() < end:
        for each in consumer.consume(1000, 0.2):
            if each.error() is not None:
                continue
            if each.key() != END_KEY:
                table[each.key()] = each.value()
                kept[each.partition()] += 1
            elif each.value() == mark:
                unread.discard(each.partition())
    # Replicas compact at different times: one may still have a value whose tombstone another has removed.
    if unread or leaders() != before:
        raise KafkaException("a restore that was too slow, or during which a leader changed")
    return table, kept
