"""If this breaks, `dedupe` records work that was told to stop, or repeats work that was done."""

import asyncio
import time
import unittest
from datetime import timedelta

from schedd import AttemptAborted, RetryAfter, WorkerTask, dedupe, models
from schedd._worker.task import Assignment
from schedd.receiver import AsyncMemoryStore, MemoryStore


def attempt(token: int, timeout: timedelta | None = None) -> WorkerTask:
    task = models.Task(attempt_timeout=timeout)
    return WorkerTask(Assignment(task, models.InFlightAttempt(lease_token=token), "key"))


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

    def test_only_an_unaware_handler_commits_and_only_after_a_cancel(self) -> None:
        def handle(task: WorkerTask, _: None) -> object:
            task.abort_cause = "TERMINATED" if task.fencing_token == 1 else "CANCELLED"
            time.sleep(0.002)
            return task.abort_cause if task.fencing_token == 2 else task.fencing_token

        once = dedupe(handle, MemoryStore())
        for task in (attempt(1), attempt(2), attempt(3, timedelta(milliseconds=1))):
            self.assertRaises(AttemptAborted, once, task)
        unaware = attempt(4, timedelta(minutes=1))
        self.assertEqual((once(unaware), once(attempt(5))), (4, 4))
        self.assertFalse(unaware._stop.was_read, "the success would not be reported")

    def test_a_coroutine_that_catches_its_cancellation_commits_nothing(self) -> None:
        async def handle(task: WorkerTask, _: None) -> None:
            task.abort_cause = "CANCELLED"

        once = dedupe(handle, AsyncMemoryStore())
        self.assertRaises(AttemptAborted, asyncio.run, once(attempt(1)))

    def test_an_attempt_gives_way_to_a_running_one(self) -> None:
        def handle(_: WorkerTask, __: None) -> None:
            self.assertRaises(RetryAfter, once, attempt(2))

        once = dedupe(handle, MemoryStore(), wait_timeout=timedelta())
        once(attempt(1))
