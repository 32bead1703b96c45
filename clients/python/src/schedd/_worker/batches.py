"""Handlers that take many tasks at once. Each task keeps its own attempt, lease and outcome."""

import asyncio
from collections.abc import Callable, Sequence
from datetime import timedelta
from typing import Any, NamedTuple, Optional

from schedd._durations import Duration, duration_of
from schedd._errors import invalid_argument
from schedd._wire import encode
from schedd._worker.task import WorkerTask, running_tasks
from schedd._worker.threads import HandlerThreads, call_handler

SIZE_MAX = 10_000


class Batch:
    """A worker's handler that takes a list of up to `size` tasks, collected for at most `wait`.

    It returns a result or an exception for each, in their order. If it raises, all fail.
    `read` makes the list's item of a task; a task for which it raises fails alone, at once.
    """

    def __init__(
        self,
        handler: Callable[[list[Any]], object],
        *,
        size: int,
        wait: Duration,
        read: Callable[[WorkerTask], object] = lambda task: task,
    ) -> None:
        if not 1 <= (encode(int, size, "size") or 0) <= SIZE_MAX:
            raise invalid_argument("size", f"must be 1 to {SIZE_MAX}")
        self.handler = handler
        self.size = size
        self.wait = duration_of(wait, "wait")
        self.read = read


class _Member(NamedTuple):
    task: WorkerTask
    item: object
    outcome: "asyncio.Future[object]"
    """A result or an exception, as a value."""


class Collector:
    """Forms the batches of one handler on one worker."""

    def __init__(self, batch: Batch, threads: HandlerThreads) -> None:
        self._batch = batch
        self._threads = threads
        self._collected: dict[WorkerTask, _Member] = {}
        self._timer: Optional[asyncio.TimerHandle] = None
        self._runs: dict[WorkerTask, tuple[asyncio.Task[None], set[WorkerTask]]] = {}

    async def run(self, task: WorkerTask) -> object:
        """Returns or raises the task's part of its batch's outcome."""
        loop = asyncio.get_running_loop()
        member = self._collected[task] = _Member(task, self._batch.read(task), loop.create_future())
        if len(self._collected) >= self._batch.size:
            self.flush()
        else:
            # A task that timed out while it was collected would never run.
            wait = min(self._batch.wait, (task.record.attempt_timeout or timedelta.max) / 2)
            self._flush_at(loop.time() + wait.total_seconds())
        try:
            await asyncio.shield(member.outcome)
        except asyncio.CancelledError:
            if self._collected.pop(task, None) is not None or task._stop.cause is None:
                raise
            # The others still need the handler. Until it ends, it may be working on this task too.
            run, needed_by = self._runs[task]
            needed_by.remove(task)
            if not needed_by:
                # Not at once: what is cancelled before its first step gives no outcomes.
                loop.call_soon(run.cancel)
            await asyncio.shield(member.outcome)
        finally:
            self._runs.pop(task, None)
        outcome = member.outcome.result()
        if isinstance(outcome, BaseException):
            raise outcome
        return outcome

    def _flush_at(self, time: float) -> None:
        if self._timer is not None and self._timer.when() <= time:
            return
        if self._timer is not None:
            self._timer.cancel()
        self._timer = asyncio.get_running_loop().call_at(time, self.flush)

    def flush(self) -> None:
        """Runs what has been collected."""
        if self._timer is not None:
            self._timer.cancel()
        members = [one for one in self._collected.values() if one.task._stop.cause is None]
        self._timer = None
        if members:
            run = asyncio.ensure_future(self._run(members))
            needed_by = {member.task for member in members}
            for member in members:
                del self._collected[member.task]
                self._runs[member.task] = (run, needed_by)

    async def _run(self, members: Sequence[_Member]) -> None:
        running_tasks.set([member.task for member in members])
        items = [member.item for member in members]
        try:
            returned = await call_handler(self._batch.handler, items, self._threads)
            outcomes = outcomes_of(returned, len(members))
        except (KeyboardInterrupt, GeneratorExit):
            raise
        except BaseException as error:
            outcomes = [error] * len(members)
        for member, outcome in zip(members, outcomes):
            member.outcome.set_result(outcome)


def outcomes_of(returned: object, count: int) -> Sequence[object]:
    if isinstance(returned, (list, tuple)) and len(returned) == count:
        return returned
    what = f"{len(returned)} outcomes" if isinstance(returned, (list, tuple)) else "no list"
    fix = "return a result or an exception for each"
    raise TypeError(f"the handler returned {what} for a batch of {count} tasks: {fix}")
