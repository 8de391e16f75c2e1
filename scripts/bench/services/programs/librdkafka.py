"""A service with librdkafka. ../program.ts describes its arguments and lines."""

import sys
import threading

from confluent_kafka import Consumer, Producer

role, bootstrap, topic, group, *files = sys.argv[1:]
settings = {'bootstrap.servers': bootstrap}
for name in files:
    with open(name, encoding='utf-8') as file:
        settings.update(line.strip().split('=') for line in file)


def delivered(error, record):
    value = record.value().decode()
    print(f'acknowledged {value}' if error is None else f'failed {value} {error.str()}', flush=True)


def poll(producer):
    while True:
        producer.poll(1)


if role == 'producer':
    producer = Producer(settings)
    threading.Thread(target=poll, args=[producer], daemon=True).start()
    for line in sys.stdin:
        partition, value = line.split()
        producer.produce(topic, value, partition=int(partition), on_delivery=delivered)
else:
    consumer = Consumer({'group.id': group, 'auto.offset.reset': 'earliest', **settings})
    consumer.subscribe([topic])
    while True:
        record = consumer.poll(1)
        if record is None:
            continue
        if record.error() is None:
            print('processed', record.value().decode(), flush=True)
        elif record.error().fatal():
            sys.exit(record.error().str())
