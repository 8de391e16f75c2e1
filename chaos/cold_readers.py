"""Many readers that fetch at the same moment from partitions that are not in the page cache.

A reader is a plain socket: hundreds of librdkafka's consumers would need thousands of threads.
"""

import glob
import os
import random
import socket
import struct
from concurrent.futures import ThreadPoolExecutor

TOPIC = "wide"
# Brokers use sendfile from 64 KB on.
VALUE_BYTES = 150_000
TIMEOUT_S = 60
# The place of the partition's error code in a Fetch response of version 4.
ERROR_AT = 22 + len(TOPIC)


def first_value(partition):
    return random.Random(partition).randbytes(VALUE_BYTES)


def fetch_request(partition):
    body = struct.pack(">hhih", 1, 4, 0, -1) + struct.pack(">iiiib", -1, 500, 1, 1 << 20, 0)
    body += struct.pack(">ih", 1, len(TOPIC)) + TOPIC.encode() + struct.pack(">iiqi", 1, partition, 0, 1 << 20)
    return struct.pack(">i", len(body)) + body


class ColdReaders:
    def __init__(self, admin, folder, count):
        self.admin, self.folder, self.count = admin, folder, count
        self.threads = ThreadPoolExecutor(16)
        self.rounds = self.reads = 0

    def drop_cache(self):
        for name in glob.glob(f"{glob.escape(self.folder)}/data*/{TOPIC}-*/*.log"):
            try:
                with open(name, "rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            except FileNotFoundError:
                pass

    def round(self):
        """Lets each reader fetch once. Returns whether all got their records; raises if one got wrong ones."""
        cluster = self.admin.list_topics(TOPIC, TIMEOUT_S)
        partitions = cluster.topics[TOPIC].partitions
        # Readers take the partitions of one leader, so that one node has all of them at once.
        leaders = sorted({each.leader for each in partitions.values()} & cluster.brokers.keys())
        if not leaders:
            return False
        self.rounds += 1
        leader = cluster.brokers[leaders[self.rounds % len(leaders)]]
        led = [index for index, each in partitions.items() if each.leader == leader.id]
        wanted = [led[(self.rounds * self.count + index) % len(led)] for index in range(self.count)]
        sockets = []
        try:
            for _ in wanted:
                sockets.append(socket.create_connection((leader.host, leader.port), TIMEOUT_S))
            self.drop_cache()
            for each, partition in zip(sockets, wanted):
                each.sendall(fetch_request(partition))
            served = sum(self.threads.map(is_served, sockets, wanted))
        except OSError:
            return False
        finally:
            for each in sockets:
                each.close()
        self.reads += served
        return served == self.count


def is_served(connection, partition):
    try:
        with connection.makefile("rb") as stream:
            (size,) = struct.unpack(">i", stream.read(4))
            response = stream.read(size)
    except (OSError, struct.error):
        return False
    # A new leader may not know its high watermark yet, and then sends no records.
    if len(response) < max(size, VALUE_BYTES) or struct.unpack_from(">h", response, ERROR_AT) != (0,):
        return False
    assert first_value(partition) in response, f"a cold reader got wrong records of {TOPIC}-{partition}"
    return True
