"""The librdkafka producer of the latency benchmark. producers.ts describes its input and output."""
import functools
import os
import random
import sys
from time import perf_counter

from confluent_kafka import KafkaException, Producer


@functools.cache
def connect(topic, partitions, linger_ms, batch_bytes):
    producer = Producer({
        'bootstrap.servers': sys.argv[1],
        'enable.idempotence': True,
        'linger.ms': linger_ms,
        'socket.nagle.disable': True,
        'log_level': 0,
        **({'batch.size': batch_bytes} if batch_bytes else {}),
    })
    for partition in range(partitions):
        producer.produce(topic, b'', partition=partition)
    producer.flush()
    return producer


def run(topic, partitions, linger_ms, batch_bytes, record_bytes, per_second, in_flight, duration_ms):
    producer = connect(topic, partitions, linger_ms, batch_bytes)
    value = os.urandom(record_bytes)
    latencies = []

    def delivered(due, error, _record):
        if error:
            raise KafkaException(error)
        latencies.append(round((perf_counter() - due) * 1e6))

    sent = 0
    started = perf_counter()
    while True:
        now = perf_counter()
        due = started + sent / per_second if per_second else now
        if due >= started + duration_ms / 1000:
            break
        if due > now or (in_flight and sent - len(latencies) >= in_flight):
            producer.poll(0.001)
            continue
        producer.produce(topic, value, partition=random.randrange(partitions), on_delivery=functools.partial(delivered, due))
        sent += 1
    while len(latencies) < sent:
        producer.poll(0.001)
    return latencies


for line in sys.stdin:
    name, *numbers = line.split()
    print(*run(name, *map(int, numbers)), flush=True)
