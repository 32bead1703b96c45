"""The worker's handlers for a job: they check its payload, call it, and check its result."""

import inspect
import json
import logging
from collections.abc import Awaitable, Callable, Iterator
from datetime import timedelta
from typing import Any, Optional

from schedd._async.runtime import awaited
from schedd._dedupe import dedupe
from schedd._errors import invalid_argument
from schedd._jobs.calls import failure_of
from schedd._jobs.job import Definition
from schedd._jobs.signature import InvalidPayload, content_of
from schedd._jobs.starts import check_starts
from schedd._wire import decode
from schedd._worker.batches import Batch, outcomes_of
from schedd._worker.handlers import Handler
from schedd._worker.task import WorkerTask, current_batch, current_task
from schedd.models import Task

logger = logging.getLogger("schedd.worker")

Around = Callable[[Callable[[], Awaitable[Any]]], Awaitable[Any]]


class JobHandlers:
    """A handler is a coroutine function if its job is, since the worker then needs no thread."""

    def __init__(self, job: Definition, store: Any, scope: str, around: Around) -> None:
        """`store` is for `once`. `around` runs each coroutine, for a framework's sake."""
        job.signature.check()
        self._job = job
        self._store = store
        self._scope = scope
        self._around = around
        self._has_warned = False

    def by_name(self, batch_wait_max: timedelta) -> dict[str, Handler]:
        job, handlers = self._job, dict[str, Handler]()
        if job.run is not None:
            batch, run = job.batch, job.run
            handlers[job.name] = (
                self._batch(run, batch, batch_wait_max) if batch else self._one(run)
            )
        if job.on_failure is not None:
            handlers[job.failure_handler_name] = self._failure(job.on_failure)
        elif job.run is not None and job.has_failure_handler:
            why = f"the job {job.name} declares one that is missing here: import its module"
            raise invalid_argument("on_failure", why)
        return handlers

    def _one(self, run: Callable[..., Any]) -> Handler:
        def call(task: WorkerTask, transaction: object = None) -> Any:
            task.transaction = transaction
            if self._job.digest is not None:
                return run(self._job.signature.events_in(self._payload_of(task)))
            arguments = self._job.signature.arguments_in(self._payload_of(task))
            return run(*arguments.args, **arguments.kwargs)

        def check(returned: object) -> object:
            check_starts(current_task())
            return self._job.signature.dump_result(returned)

        # The result is checked inside the store's transaction, which a wrong one rolls back.
        checked = self._chain(call, check, like=run)
        if self._store is None:
            return self._chain(checked, content_of, like=run, is_whole=True)
        once = dedupe(checked, self._store, scope=self._scope)
        return self._chain(once, content_of, like=once, is_whole=True)

    def _batch(self, run: Callable[..., Any], batch: Batch, wait_max: timedelta) -> Handler:
        def read(task: WorkerTask) -> object:
            (item,) = self._job.signature.arguments_in(self._payload_of(task)).arguments.values()
            return item

        def outcome_of(task: WorkerTask, returned: object) -> object:
            if isinstance(returned, BaseException):
                return returned
            try:
                check_starts(task)
                return content_of(self._job.signature.dump_result(returned))
            except Exception as error:
                return error

        def check(returned: object) -> object:
            tasks = current_batch()
            return list(map(outcome_of, tasks, outcomes_of(returned, len(tasks))))

        handler = self._chain(run, check, like=run, is_whole=True)
        return Batch(handler, size=batch.size, wait=min(batch.wait, wait_max), read=read)

    def _failure(self, on_failure: Callable[..., Any]) -> Handler:
        def call(callback: WorkerTask) -> Any:
            task = _failed_task_in(callback)
            if self._job.digest is not None:
                events = self._job.signature.events_in(task.payload)
                return _in_turn(on_failure(failure_of(task), event) for event in events)
            arguments = self._job.signature.arguments_in(task.payload)
            return on_failure(failure_of(task), *arguments.args, **arguments.kwargs)

        return self._chain(
            call, lambda _: check_starts(current_task()), like=on_failure, is_whole=True
        )

    def _chain(
        self,
        first: Callable[..., Any],
        then: Callable[[Any], object],
        *,
        like: Callable[..., Any],
        is_whole: bool = False,
    ) -> Callable[..., Any]:
        """`then(first(…))`, as a coroutine function if `like` is one."""

        async def finish(begin: Callable[[], Awaitable[Any]]) -> object:
            return then(await awaited(self._around(begin) if is_whole else begin()))

        async def coroutine(*given: Any) -> object:
            return await finish(lambda: first(*given))

        def plain(*given: Any) -> object:
            returned = first(*given)
            # A decorator can hide a coroutine function.
            return finish(lambda: returned) if inspect.iscoroutine(returned) else then(returned)

        return coroutine if inspect.iscoroutinefunction(like) else plain

    def _payload_of(self, task: WorkerTask) -> bytes:
        job = self._job
        if job.on_failure is not None and not self._has_warned:
            targets = (one.target.worker for one in task.record.callbacks if one.target)
            if not any(one and one.handler == job.failure_handler_name for one in targets):
                self._has_warned = True
                text = "task %s was enqueued without the failure handler of %s, which will not run"
                logger.warning(text, task.task_id, job.name)
        return task.record.payload


def _in_turn(calls: Iterator[Any]) -> Optional[Awaitable[None]]:
    """Makes the calls. If they turn out to be coroutines, returns one that awaits each."""

    async def from_here(first: Awaitable[Any]) -> None:
        await awaited(first)
        for call in calls:
            await awaited(call)

    return next((from_here(call) for call in calls if inspect.iscoroutine(call)), None)


def _failed_task_in(callback: WorkerTask) -> Task:
    try:
        return decode(Task, json.loads(callback.record.payload)["task"])
    except (LookupError, TypeError, ValueError) as error:
        raise InvalidPayload("the payload is no event of a task") from error
