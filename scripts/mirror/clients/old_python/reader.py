"""reader.py SETTINGS TOPIC...: prints values as a member of a group. A line of input makes it commit and exit."""

import importlib
import json
import select
import sys

import six

sys.modules["kafka.vendor.six.moves"] = six.moves
kafka = importlib.import_module("kafka")

consumer = kafka.KafkaConsumer(
    *sys.argv[2:], group_id="kafka-python", auto_offset_reset="earliest", **json.loads(sys.argv[1])
)
while not select.select([sys.stdin], [], [], 0)[0]:
    for records in consumer.poll(200).values():
        for record in records:
            print(record.value.decode(), flush=True)
consumer.close()
