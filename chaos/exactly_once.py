"""Programs that copy topics exactly once while the cluster fails, and what a read_committed reader sees of each copy.

    exactly_once.py JSON     {"bootstrap": …, "partitions": n, "copiers": {"name": ["program", "argument", …]}}

A copier is started with BOOTSTRAP INPUT OUTPUT ID after its arguments, and again whenever it ends. The records of each
partition of an input count from 0, so those of the output must, too. Prints one JSON object a line:

    {"problem": "…"}                 something that must not be
    {"count": {…}}                    once a second: what was done so far, as workload.py counts
    {"checked": {…}}                  at the end, for each copier: its name, how many records it copied, how often it was
                                      started, and what is wrong with the copy, null when nothing is

Reads from stdin: `finish` ends the input, waits until all of it is copied, reads the copies back, and ends.
"""

import json
import subprocess
import sys
import threading
import time

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from supervision import supervise

BETWEEN_RECORDS_S = 0.03
# A copier that has copied nothing for so long, with input waiting, is started again.
GIVEN_UP_S = 60
FINISH_TIMEOUT_S = 150

options = json.loads(sys.argv[1])
PARTITIONS = options["partitions"]
COMMON = {
    "bootstrap.servers": options["bootstrap"],
    "log_level": 0,
    "reconnect.backoff.ms": 50,
    "reconnect.backoff.max.ms": 500,
    "topic.metadata.refresh.fast.interval.ms": 100,
    "topic.metadata.refresh.interval.ms": 2000,
    "socket.connection.setup.timeout.ms": 2000,
    "socket.timeout.ms": 5000,
}

output = threading.Lock()
stopping = threading.Event()
deadlocks = [0]


def say(line):
    with output:
        sys.stdout.write(json.dumps(line) + "\n")
        sys.stdout.flush()


def count_deadlock():
    deadlocks[0] += 1


class Reader:
    """Reads a topic from the beginning and holds that the values of each partition count from 0."""

    def __init__(self, topic):
        self.topic = topic
        self.next = [0] * PARTITIONS
        self.positions = [0] * PARTITIONS
        self.wrong = None

    def read(self, until):
        """Reads until `until()` is true. A consumer that replaces a deadlocked consumer continues at its positions."""
        supervise(self.topic, lambda life: self.read_in(life, until), count_deadlock)

    def read_in(self, life, until):
        settings = {"group.id": f"{self.topic}-reader", "isolation.level": "read_committed"}
        consumer = Consumer({**COMMON, **life.settings, **settings})
        consumer.assign([TopicPartition(self.topic, partition, at) for partition, at in enumerate(self.positions)])
        while not until():
            messages = consumer.consume(500, 0.2)
            if life.is_over:
                break
            for message in messages:
                if message.error() is None:
                    self.take(message)
        life.is_done = not life.is_over
        consumer.close()

    def take(self, message):
        partition, value = message.partition(), int(message.value())
        if value != self.next[partition]:
            self.fail(f"{self.topic}-{partition} has {value} at offset {message.offset()}, not {self.next[partition]}")
        self.next[partition] = value + 1
        self.positions[partition] = message.offset() + 1

    def expect(self, ends):
        if self.next != ends:
            self.fail(f"a reader of {self.topic} has {self.next} records after {FINISH_TIMEOUT_S} s, not {ends}")

    def fail(self, text):
        if self.wrong is None:
            self.wrong = text
            say({"problem": text})


class Copy:
    """A copier's process, its input, and a reader beside it."""

    def __init__(self, name, program):
        self.name = name
        self.program = program
        self.sent = [0] * PARTITIONS
        self.reader = Reader(f"{name}-output")
        self.started = 0
        self.last = None
        self.process = None
        # When the reader gives up. It is set once the input is complete.
        self.deadline = None

    def start(self):
        self.started += 1
        self.last = time.monotonic()
        arguments = [options["bootstrap"], f"{self.name}-input", f"{self.name}-output", self.name]
        self.process = subprocess.Popen([*self.program, *arguments], stdin=subprocess.DEVNULL, stdout=sys.stderr)

    def follow(self):
        """Reads what comes out, and starts the copier again when it has ended or hangs."""
        self.start()
        reading = threading.Thread(target=self.reader.read, args=[self.is_finished], daemon=True)
        reading.start()
        while reading.is_alive():
            before = sum(self.reader.next)
            reading.join(0.2)
            now = time.monotonic()
            if sum(self.reader.next) != before or sum(self.sent) == before:
                self.last = now
            if self.process.poll() is None and now - self.last < GIVEN_UP_S:
                continue
            self.end()
            print(f"{self.name} is started again", file=sys.stderr, flush=True)
            self.start()
        self.end()
        self.reader.expect(self.sent)

    def is_finished(self):
        return self.deadline is not None and (self.reader.next == self.sent or time.monotonic() > self.deadline)

    def end(self):
        self.process.kill()
        self.process.wait()

    def read_back(self):
        """Reads the whole copy again, and reports on it."""
        again = Reader(f"{self.name}-output")
        deadline = time.monotonic() + FINISH_TIMEOUT_S
        again.read(lambda: again.next == self.sent or time.monotonic() > deadline)
        again.expect(self.sent)
        wrong = self.reader.wrong or again.wrong
        say({"checked": {"name": self.name, "copied": sum(again.next), "started": self.started, "wrong": wrong}})


copies = [Copy(name, program) for name, program in options["copiers"].items()]
delivered = [0]


def create_topics():
    admin = AdminClient(COMMON)
    topics = [
        NewTopic(f"{copy.name}-{end}", PARTITIONS, 3, config={"min.insync.replicas": "2"})
        for copy in copies
        for end in ("input", "output")
    ]
    for future in admin.create_topics(topics).values():
        future.result(60)


def feed():
    """Records wait until they are delivered: an input has no gap and nothing twice."""
    producer = Producer({**COMMON, "enable.idempotence": True, "linger.ms": 5, "delivery.timeout.ms": 0})

    def on_delivery(error, _):
        if error is None:
            delivered[0] += 1
        else:
            say({"problem": f"the input is incomplete: {error}"})

    while not stopping.is_set():
        for copy in copies:
            for partition in range(PARTITIONS):
                value = str(copy.sent[partition])
                producer.produce(f"{copy.name}-input", value, str(partition), partition=partition, on_delivery=on_delivery)
                copy.sent[partition] += 1
        producer.poll(BETWEEN_RECORDS_S)
    if producer.flush(FINISH_TIMEOUT_S) > 0:
        say({"problem": "the input could not be delivered"})


def count():
    while not stopping.wait(1):
        say({"count": counts()})


def counts():
    copied = sum(sum(copy.reader.next) for copy in copies)
    return {
        "sent": sum(sum(copy.sent) for copy in copies),
        "acknowledged": delivered[0],
        "unknown": 0,
        "polled": copied,
        "processed": copied,
        "commits": 0,
        "replaced": sum(copy.started - 1 for copy in copies),
        "deadlocked": deadlocks[0],
    }


def main():
    create_topics()
    say({"count": counts()})
    followers = [threading.Thread(target=copy.follow, daemon=True) for copy in copies]
    feeder = threading.Thread(target=feed)
    for thread in [*followers, feeder, threading.Thread(target=count)]:
        thread.start()
    for line in sys.stdin:
        if line.strip() == "finish":
            break
    stopping.set()
    feeder.join()
    for copy in copies:
        copy.deadline = time.monotonic() + FINISH_TIMEOUT_S
    for thread in followers:
        thread.join()
    for copy in copies:
        copy.read_back()
    say({"count": counts()})


main()
