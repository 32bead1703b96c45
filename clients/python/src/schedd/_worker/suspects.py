"""Keeps apart the tasks that may be crashing their workers (CLIENT-31).

Each repeated crash costs a task an attempt. If their retries ran side by side again, the healthy
tasks would become dead letters together with the one that crashes. A suspect is a task whose last
attempt has lost its worker. One loss is usually the machine's fault, so suspects run apart only
after the second loss in a row, or in their last attempt.
"""

import random
from datetime import timedelta

from schedd._outcomes import Outcome, build_snooze
from schedd._worker.task import Assignment


def must_run_apart(suspect: Assignment) -> bool:
    return suspect.lost_worker_count >= (1 if suspect.last_attempt else 2)


def build_suspect_snooze() -> Outcome:
    """Puts a suspect off. The task keeps its age, or it might never become a dead letter.

    The delay is random, so that the tasks which were put off together return one by one.
    """
    outcome = build_snooze(timedelta(milliseconds=random.randrange(1_000, 3_000)), False)
    outcome.fields["snoozed"]["keepAge"] = True
    return outcome


def compute_start_pause(suspect: Assignment) -> float:
    """Returns the seconds by which a suspect that runs apart starts late.

    The others usually arrive with it, and a crash in its first moment would destroy their snoozes
    before a node has them.
    """
    timeout = suspect.task.attempt_timeout
    return min(0.5, timeout.total_seconds() / 10) if timeout else 0.5


class Suspects:
    """The suspects that are running in any pool of a worker."""

    def __init__(self) -> None:
        self._count = 0
        self._is_apart = False

    def admit(self, suspect: Assignment) -> bool:
        """Returns whether the suspect may start now. If so, it counts as running until `leave`."""
        if self._count > 0 and (self._is_apart or must_run_apart(suspect)):
            return False
        self._count += 1
        self._is_apart = must_run_apart(suspect)
        return True

    def leave(self) -> None:
        """Call this only once a node has the outcome, which the next crash would destroy."""
        self._count -= 1
