"""Handlers that take many tasks at once. Each task keeps its own attempt, lease and outcome."""

import asyncio
from collections.abc import Callable, Sequence
from datetime import timedelta
from typing import Any, NamedTuple

from schedd._durations import Duration, parse_duration
from schedd._errors import invalid_argument
from schedd._jobs.signature import InvalidResult
from schedd._wire import encode
from schedd._worker.signals import is_ctrl_c
from schedd._worker.task import WorkerTask, running_tasks
from schedd._worker.threads import HandlerThreads, call_handler

SIZE_MAX = 10_000


class Batch:
    """A worker's handler that takes a list of up to `size` tasks, collected for at most `wait`.

    The handler returns a result or an exception for each task, in order, or None if all have
    succeeded. If it raises, all tasks fail. `read` converts a task to its list item. If `read`
    raises, only that task fails.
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
        self.wait = parse_duration(wait, "wait")
        self.read = read


class _Member(NamedTuple):
    task: WorkerTask
    item: object
    outcome: asyncio.Future[object]
    """Resolves to the task's result or exception. It never raises."""


class Collector:
    """Forms the batches of one handler on one worker."""

    def __init__(self, batch: Batch, threads: HandlerThreads) -> None:
        self._batch = batch
        self._threads = threads
        self._collected: dict[WorkerTask, _Member] = {}
        self._timer: asyncio.TimerHandle | None = None
        self._runs: dict[WorkerTask, tuple[asyncio.Task[None], set[WorkerTask]]] = {}

    async def run(self, task: WorkerTask) -> object:
        """Adds the task to a batch, and returns or raises the task's own outcome."""
        loop = asyncio.get_running_loop()
        member = self._collected[task] = _Member(task, self._batch.read(task), loop.create_future())
        if len(self._collected) >= self._batch.size:
            self.flush()
        else:
            # Collect for at most half of the task's timeout, or it could time out before it runs.
            wait = min(self._batch.wait, (task.record.attempt_timeout or timedelta.max) / 2)
            self._flush_at(loop.time() + wait.total_seconds())
        try:
            await asyncio.shield(member.outcome)
        except asyncio.CancelledError:
            if self._collected.pop(task, None) is not None or task._stop.cause is None:
                raise
            # This task was aborted while its batch is running. The handler continues as long as
            # other tasks need it. It may still be working on this task, so wait for it.
            run, needed_by = self._runs[task]
            needed_by.remove(task)
            if not needed_by:
                # Cancel in the loop's next turn. If the batch were cancelled before it has started,
                # it would never set its outcomes.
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
        """Runs the collected tasks as a batch."""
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
            outcomes = check_outcomes(returned, len(members))
        except BaseException as error:
            if isinstance(error, GeneratorExit) or is_ctrl_c(error):
                raise
            outcomes = [error] * len(members)
        for member, outcome in zip(members, outcomes, strict=True):
            member.outcome.set_result(outcome)


def check_outcomes(returned: object, count: int) -> Sequence[object]:
    """Returns one outcome for each task. The work is done, so no return value causes a retry."""
    if returned is None:
        return [None] * count
    if isinstance(returned, (list, tuple)) and len(returned) == count:
        return returned
    what = f"{len(returned)} outcomes" if isinstance(returned, (list, tuple)) else "no list"
    fix = "return a result or an exception for each, or None"
    raise InvalidResult(f"the handler returned {what} for a batch of {count} tasks: {fix}")
