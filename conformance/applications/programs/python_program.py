"""The shared part of the programs for Python's clients. ../program.ts describes their arguments and lines."""

import os
import queue
import sys
import threading

SMALL_FETCH_BYTES = 1024
SHORT_DELIVERY_MS = 40_000

role, bootstrap, topic_list, group, *settings_files = sys.argv[1:]
topics = topic_list.split(",")
habits = os.environ.get("HABITS", "").split(",")


def settings_for(by_habit):
    return {key: value for habit in habits for key, value in by_habit.get(habit, {}).items()}


def say(*words):
    os.write(1, (" ".join(map(str, words)).replace("\n", " ") + "\n").encode())


def processed(value, topic, partition, offset):
    say("processed", value.decode() if value else "-", topic, partition, offset)


def records():
    """Yields the topic, partition, key and value of each record to send."""
    for line in sys.stdin:
        for record in line.split(";"):
            topic, partition, key, value = (None if word == "-" else word for word in record.split())
            yield topic, partition and int(partition), key and key.encode(), value


def consume(poll, seek):
    """Polls until the command `stop`, and seeks between two polls."""
    commands = queue.SimpleQueue()

    def listen():
        for line in sys.stdin:
            commands.put(line.split())
            if line.startswith("stop"):
                return

    threading.Thread(target=listen, daemon=True).start()
    while True:
        poll()
        while not commands.empty():
            command, *place = commands.get()
            if command == "stop":
                return
            seek(place[0], int(place[1]), int(place[2]))
