"""The clients of one visit: transactions, and a group of each kind that must get exactly the committed records.

    visitor.py JSON     {"bootstrap": …, "settings": {…}, "name": …, "schemaId": n, "dies": bool}
"""

import faulthandler
import itertools
import struct
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, ShareConsumer

from records import PATIENCE_S, READING, SECURED, check, end, lasts_of, options, reader, records_of, write

NAME = options["name"]
RECORDS = 20
numbers = itertools.count()


def settings(role, **more):
    """The details in the log tell why a client hangs."""
    return {**SECURED, "client.id": f"{NAME}-{role}", "log_level": 7, "debug": "cgrp,eos,topic,broker", **more}


def new_records():
    """Values in Avro, behind the id of their schema."""
    texts = [f"{NAME} {next(numbers)}".encode() for _ in range(RECORDS)]
    return [(text, struct.pack(">bIB", 0, options["schemaId"], 2 * len(text)) + text) for text in texts]


def persist(call):
    while True:
        try:
            return call(10)
        except KafkaException as error:
            if not error.args[0].retriable():
                raise


def start_producer():
    """A broker that has just restarted may not know the user and its ACLs yet."""
    while True:
        producer = Producer(settings("producer", **{"transactional.id": f"{NAME}-id", "transaction.timeout.ms": 30_000}))
        try:
            persist(producer.init_transactions)
            return producer
        except KafkaException as error:
            if error.args[0].code() != KafkaError.TRANSACTIONAL_ID_AUTHORIZATION_FAILED:
                raise
            time.sleep(0.5)


def transact(producer, commits):
    """Returns the committed records. A transaction that a fault has spoilt is aborted and repeated."""
    while True:
        producer.begin_transaction()
        acknowledged, errors = write(producer, NAME, new_records())
        try:
            if commits and not errors:
                persist(producer.commit_transaction)
                return acknowledged
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
        persist(producer.abort_transaction)
        if not commits:
            return {}


def place_of(message):
    return message.partition(), message.offset()


def read_in_group(protocol, committed):
    timeouts = {"session.timeout.ms": 10_000} if protocol == "classic" else {}
    consumer = Consumer(settings(protocol, **READING, **timeouts, **{"group.id": f"{NAME}-{protocol}", "group.protocol": protocol}))
    consumer.subscribe([NAME])
    found = {}
    while not all(place in found for place in lasts_of(committed).items()):
        found.update((place_of(each), each.value()) for each in records_of(consumer.consume(500, 0.2)))
    assert found == committed, f"the {protocol} group got {sorted(found)} instead of {sorted(committed)}"
    if options["dies"]:
        consumer.commit(asynchronous=True)
        staying.append(consumer)
    else:
        consumer.close()


def read_in_share_group(committed):
    """A share group also gets aborted records by default."""
    consumer = ShareConsumer(settings("share", **{"group.id": f"{NAME}-share"}))
    consumer.subscribe([NAME])
    found = {}
    while not committed.items() <= found.items():
        found.update((place_of(each), each.value()) for each in records_of(consumer.poll(0.2)))
    consumer.close()


# The stacks in the log tell which client hangs.
faulthandler.dump_traceback_later(PATIENCE_S)
# Members that end with the process, without leaving their groups.
staying = []
producer = start_producer()
committed = {**transact(producer, True), **transact(producer, False), **transact(producer, True)}
check(reader(f"{NAME}-check"), NAME, committed)
threads = [
    threading.Thread(target=read_in_group, args=("classic", committed)),
    threading.Thread(target=read_in_group, args=("consumer", committed)),
    threading.Thread(target=read_in_share_group, args=(committed,)),
]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
if options["dies"]:
    producer.begin_transaction()
    write(producer, NAME, new_records())
end(0, f"{len(committed)} records")
