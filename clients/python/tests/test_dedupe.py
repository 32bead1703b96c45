"""If this breaks, `dedupe` records work that was told to stop, or repeats work that was done."""

import unittest
from datetime import timedelta

from schedd import AttemptAborted, RetryAfter, WorkerTask, dedupe, models
from schedd._worker.task import Assignment
from schedd.receiver import MemoryStore


def attempt(token: int) -> WorkerTask:
    return WorkerTask(Assignment(models.Task(), models.InFlightAttempt(lease_token=token), "key"))


class DedupeTest(unittest.TestCase):
    def test_any_result_is_stored(self) -> None:
        for result, pattern in [(None, "None"), (b"", "b''"), ("", "''"), ({1}, "left out")]:
            results = [result]
            once = dedupe(lambda *_, left=results: left.pop(), MemoryStore())
            for token in (1, 2):
                self.assertRegex(repr(once(attempt(token))), pattern)

    def test_work_that_lost_its_lease_is_not_recorded(self) -> None:
        def handle(task: WorkerTask, _: None) -> int:
            task.abort_cause = "LEASE_LOST" if task.fencing_token == 1 else None
            return task.fencing_token

        once = dedupe(handle, MemoryStore())
        self.assertRaises(AttemptAborted, once, attempt(1))
        self.assertEqual(once(attempt(2)), 2)

    def test_an_attempt_gives_way_to_a_running_one(self) -> None:
        def handle(_: WorkerTask, __: None) -> None:
            self.assertRaises(RetryAfter, once, attempt(2))

        once = dedupe(handle, MemoryStore(), wait_timeout=timedelta())
        once(attempt(1))
