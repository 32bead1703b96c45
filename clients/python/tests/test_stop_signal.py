"""If this fails, a handler that gave up passes for a success, or finished work is repeated."""

import asyncio
import unittest
from datetime import timedelta

from schedd import Batch, WorkerTask, models
from schedd._worker.batches import Collector
from schedd._worker.handlers import Handlers, run_attempt
from schedd._worker.task import Assignment
from schedd._worker.threads import HandlerThreads


async def time_out_batch(*, looks: bool) -> list[tuple[str, bool]]:
    def handle(tasks: list[WorkerTask]) -> list[None]:
        if looks:
            tasks[0].raise_if_aborted()
        for task in tasks:
            task.abort_cause = "TIMED_OUT"
        return [None, None]

    threads = HandlerThreads()
    collector = Collector(Batch(handle, size=2, wait="1h"), threads)
    handlers = Handlers({"*": collector}, threads, lambda *_: None)
    given = Assignment(models.Task(), models.InFlightAttempt(), overrun_limit=timedelta(minutes=5))
    outcomes = await asyncio.gather(*(run_attempt(handlers, WorkerTask(given)) for _ in range(2)))
    threads.close()
    return [(outcome.verb, outcome.is_accepted_late) for outcome in outcomes]


class StopSignalTest(unittest.TestCase):
    def test_a_look_at_one_signal_counts_for_the_whole_batch(self) -> None:
        self.assertEqual(asyncio.run(time_out_batch(looks=True)), [("fail", False)] * 2)
        self.assertEqual(asyncio.run(time_out_batch(looks=False)), [("complete", True)] * 2)
