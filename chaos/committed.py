"""The lowest offsets at which the next member of a group may begin."""

import threading
import time

# A commit that has had no answer for so long has none to come.
COMMIT_LIVES_S = 60
# Errors after which the commit may have been written. All others are refusals.
UNKNOWN_OUTCOMES = {
    "REQUEST_TIMED_OUT",
    "NETWORK_EXCEPTION",
    # A coordinator also gives these answers for a commit that it has appended, but could not replicate.
    "NOT_COORDINATOR",
    "COORDINATOR_NOT_AVAILABLE",
    # librdkafka's own errors: no answer came.
    "_TRANSPORT",
    "_TIMED_OUT",
    "_TIMED_OUT_QUEUE",
    "_WAIT_COORD",
    "_DESTROY",
    "_DESTROY_BROKER",
}


class Committed:
    """
    A client that sends a commit again may overwrite its own later one. So a commit whose outcome is unknown
    counts if it is lower than the last acknowledged one: the coordinator may have written it.
    """

    def __init__(self, partitions):
        self.lock = threading.Lock()
        self.offsets = [0] * partitions
        # By partition: commits without an answer, and when they were sent.
        self.pending = [[] for _ in range(partitions)]

    def sent(self, ends):
        with self.lock:
            for partition, offset in ends.items():
                self.pending[partition].append((offset, time.monotonic()))

    def answered(self, error, offsets):
        with self.lock:
            for each in offsets:
                pending = self.pending[each.partition]
                self.pending[each.partition] = [one for one in pending if one[0] != each.offset]
                failure = error if each.error is None else each.error
                if failure is None:
                    self.offsets[each.partition] = each.offset
                elif failure.name() in UNKNOWN_OUTCOMES:
                    self.offsets[each.partition] = min(self.offsets[each.partition], each.offset)

    def now(self, partition):
        with self.lock:
            since = time.monotonic() - COMMIT_LIVES_S
            waiting = [offset for offset, sent in self.pending[partition] if sent > since]
            return min([self.offsets[partition], *waiting])
