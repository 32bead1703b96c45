"""If this fails, a handler that gave up passes for a success, or finished work is repeated."""

import asyncio
import unittest

from schedd import AsyncClient, Batch, WorkerTask, models
from schedd._clock import monotonic
from schedd._outcomes import Outcome
from schedd._worker.attempt import RELEASED, AttemptContext, WorkerAttempt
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
    given = Assignment(models.Task(), models.InFlightAttempt())
    outcomes = await asyncio.gather(*(run_attempt(handlers, WorkerTask(given)) for _ in range(2)))
    threads.close()
    return [(outcome.verb, outcome.is_accepted_late) for outcome in outcomes]


async def cancel_after_outage(*, kills_handlers: bool) -> list[str]:
    """Returns the aborts that a pool of processes would hear of."""
    heard: list[str] = []
    has_begun = asyncio.Event()

    async def run(task: WorkerTask) -> Outcome:
        task._stop.listen(heard.append)
        has_begun.set()
        await asyncio.Event().wait()
        return RELEASED

    async with AsyncClient("http://127.0.0.1:1") as client:
        context = AttemptContext(client._calls, run, 3600, lambda _: None, kills_handlers)
        given = Assignment(models.Task(), models.InFlightAttempt())
        attempt = WorkerAttempt(context, given, monotonic())
        running = asyncio.ensure_future(attempt.run(None))
        await has_begun.wait()
        attempt.abort("LEASE_LOST")
        attempt.abort("CANCELLED")
        attempt.abort("CANCELLED")
        running.cancel()
        await asyncio.wait([running])
    return heard


class StopSignalTest(unittest.TestCase):
    def test_a_cancel_after_a_lost_lease_still_reaches_the_process(self) -> None:
        heard = asyncio.run(cancel_after_outage(kills_handlers=True))
        self.assertEqual(heard, ["LEASE_LOST", "CANCELLED"])
        self.assertEqual(asyncio.run(cancel_after_outage(kills_handlers=False)), ["LEASE_LOST"])

    def test_a_look_at_one_signal_counts_for_the_whole_batch(self) -> None:
        self.assertEqual(asyncio.run(time_out_batch(looks=True)), [("fail", False)] * 2)
        self.assertEqual(asyncio.run(time_out_batch(looks=False)), [("complete", True)] * 2)
