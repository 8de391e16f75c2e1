"""writer.py SETTINGS NAME: writes until a line of input, and prints the values that groups must read.

`orders` gets transactions, of which every third is aborted and the last stays open. An idempotent producer writes
`events`, `audit`, and `profiles`, which gets tombstones too. A value is a frequent word and a unique one.
`wide` gets a record in each of its partitions in turn, and `bulk` more bytes than its retention keeps.
"""

import itertools
import json
import os
import select
import sys

from confluent_kafka import KafkaException, Producer

RECORDS = 12
PAUSE_SECONDS = 0.5
WIDE_PARTITIONS = 1000
WIDE_RECORDS = 50
BULK_BYTES = 700_000

settings, name = json.loads(sys.argv[1]), sys.argv[2]
plain = Producer({**settings, "enable.idempotence": True, "compression.type": "gzip"})
atomic = Producer({**settings, "transactional.id": "writer", "transaction.timeout.ms": 300_000})


def delivered(error, _):
    if error:
        raise KafkaException(error)


def write(producer, topic, turn, **options):
    values = [f"word{at} {topic}-{name}-{turn}-{at}" for at in range(RECORDS)]
    for at, value in enumerate(values):
        producer.produce(topic, key=f"key{at}", value=value, **options)
    return values


def spread(turn):
    numbers = range(turn * WIDE_RECORDS, (turn + 1) * WIDE_RECORDS)
    values = [f"word wide-{name}-{number}" for number in numbers]
    for number, value in zip(numbers, values, strict=True):
        plain.produce("wide", value=value, partition=number % WIDE_PARTITIONS, on_delivery=delivered)
    return values


def retry(call):
    while True:
        try:
            return call()
        except KafkaException as error:
            if not error.args[0].retriable():
                raise


def transact(turn):
    atomic.begin_transaction()
    try:
        values = write(atomic, "orders", turn)
        atomic.flush()
        if turn % 3 != 1:
            retry(atomic.commit_transaction)
            return values
    except KafkaException as error:
        if not error.args[0].txn_requires_abort():
            raise
    retry(atomic.abort_transaction)
    return []


retry(atomic.init_transactions)
for turn in itertools.count():
    events = write(plain, "events", turn, on_delivery=delivered)
    write(plain, "audit", turn, on_delivery=delivered, headers={"writer": name})
    write(plain, "profiles", turn, on_delivery=delivered)
    plain.produce("profiles", key=f"key{turn % RECORDS}", value=None, on_delivery=delivered)
    plain.produce("bulk", key=f"{name}-{turn}", value=os.urandom(BULK_BYTES), on_delivery=delivered)
    wide = spread(turn)
    plain.flush()
    print(*events, *wide, *transact(turn), sep="\n", flush=True)
    if select.select([sys.stdin], [], [], PAUSE_SECONDS)[0]:
        break

atomic = Producer({**settings, "transactional.id": "writer", "transaction.timeout.ms": 10_000})
retry(atomic.init_transactions)
atomic.begin_transaction()
write(atomic, "orders", "open")
atomic.flush()
os._exit(0)
