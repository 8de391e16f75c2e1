"""Replaces a consumer in which librdkafka has deadlocked.

Its main thread and a broker's thread take two locks in opposite orders when a connection fails during an
OffsetForLeaderEpoch request (confluentinc/librdkafka#5476). The main thread also makes the statistics, whatever the
cluster does. So a consumer without statistics is deadlocked, and one that only gets no records is left at work.
session.ts fails a run with too many deadlocks.
"""

import itertools
import threading
import time

# Longer than a consumer takes to close, in which it gives no statistics either.
SILENT_S = 45


class Life:
    """One consumer's time at work."""

    def __init__(self, name):
        self.name = name
        self.is_over = False
        self.is_done = False
        self.heard = time.monotonic()
        self.settings = {"statistics.interval.ms": 1000, "stats_cb": self.hear}

    def hear(self, _):
        self.heard = time.monotonic()


def supervise(name, work, deadlocked):
    """Runs `work(life)` in a thread, and again in a new life until it sets `life.is_done`."""
    for number in itertools.count():
        life = Life(name if number == 0 else f"{name}.{number}")
        errors = []

        def live(life=life, errors=errors):
            try:
                work(life)
            except BaseException as error:
                errors.append(error)

        thread = threading.Thread(target=live, name=life.name, daemon=True)
        thread.start()
        while thread.is_alive() and time.monotonic() - life.heard < SILENT_S:
            thread.join(1)
        life.is_over = True
        if errors:
            raise errors[0]
        if thread.is_alive():
            deadlocked()
        if life.is_done:
            return
