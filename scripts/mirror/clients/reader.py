"""reader.py SETTINGS TOPIC...: prints values as a member of a group. A line of input makes it commit and exit."""

import json
import select
import sys

from confluent_kafka import Consumer

consumer = Consumer(json.loads(sys.argv[1]))
consumer.subscribe(sys.argv[2:])
while not select.select([sys.stdin], [], [], 0)[0]:
    for message in consumer.consume(500, 0.2):
        if message.error():
            print(message.error(), file=sys.stderr)
        else:
            print(message.value().decode(), flush=True)
consumer.close()
