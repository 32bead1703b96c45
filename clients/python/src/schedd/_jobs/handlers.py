"""Builds a job's worker handlers, which decode the payload, call the job and encode its result."""

import inspect
import json
import logging
from collections.abc import Awaitable, Callable, Iterator
from datetime import timedelta
from typing import Any, Optional

from schedd._async.runtime import await_fully
from schedd._dedupe import dedupe
from schedd._errors import invalid_argument
from schedd._jobs.calls import build_job_failure
from schedd._jobs.job import Definition
from schedd._jobs.signature import InvalidPayload, to_content
from schedd._jobs.starts import check_starts
from schedd._wire import decode
from schedd._worker.batches import Batch, check_outcomes
from schedd._worker.handlers import Handler
from schedd._worker.task import WorkerTask, current_batch, current_task
from schedd.models import Task

logger = logging.getLogger("schedd.worker")

Around = Callable[[Callable[[], Awaitable[Any]]], Awaitable[Any]]


class JobHandlers:
    """Builds the handlers of one job. An async job gets async handlers, which need no thread."""

    def __init__(self, job: Definition, store: Any, scope: str, around: Around) -> None:
        """`store` deduplicates jobs with `once`. `around` lets a framework wrap each coroutine."""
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
                self._build_batch_handler(run, batch, batch_wait_max)
                if batch
                else self._build_single_handler(run)
            )
        if job.on_failure is not None:
            handlers[job.failure_handler_name] = self._build_failure_handler(job.on_failure)
        elif job.run is not None and job.has_failure_handler:
            why = f"the job {job.name} declares one that is missing here: import its module"
            raise invalid_argument("on_failure", why)
        return handlers

    def _build_single_handler(self, run: Callable[..., Any]) -> Handler:
        def call(task: WorkerTask, transaction: object = None) -> Any:
            task.transaction = transaction
            if self._job.digest is not None:
                return run(self._job.signature.decode_events(self._read_payload(task)))
            arguments = self._job.signature.decode_arguments(self._read_payload(task))
            return run(*arguments.args, **arguments.kwargs)

        def check(returned: object) -> object:
            check_starts(current_task())
            return self._job.signature.dump_result(returned)

        # The result is checked inside the store's transaction, so an invalid result rolls it back.
        checked = self._chain(call, check, like=run)
        if self._store is None:
            return self._chain(checked, to_content, like=run, is_outermost=True)
        once = dedupe(checked, self._store, scope=self._scope)
        return self._chain(once, to_content, like=once, is_outermost=True)

    def _build_batch_handler(
        self, run: Callable[..., Any], batch: Batch, wait_max: timedelta
    ) -> Handler:
        def read(task: WorkerTask) -> object:
            (item,) = self._job.signature.decode_arguments(
                self._read_payload(task)
            ).arguments.values()
            return item

        def encode_outcome(task: WorkerTask, returned: object) -> object:
            if isinstance(returned, BaseException):
                return returned
            try:
                check_starts(task)
                return to_content(self._job.signature.dump_result(returned))
            except Exception as error:
                return error

        def check(returned: object) -> object:
            tasks = current_batch()
            return list(map(encode_outcome, tasks, check_outcomes(returned, len(tasks))))

        handler = self._chain(run, check, like=run, is_outermost=True)
        return Batch(handler, size=batch.size, wait=min(batch.wait, wait_max), read=read)

    def _build_failure_handler(self, on_failure: Callable[..., Any]) -> Handler:
        def call(callback: WorkerTask) -> Any:
            task = _parse_failed_task(callback)
            if self._job.digest is not None:
                events = self._job.signature.decode_events(task.payload)
                return _call_in_order(
                    on_failure(build_job_failure(task), event) for event in events
                )
            arguments = self._job.signature.decode_arguments(task.payload)
            return on_failure(build_job_failure(task), *arguments.args, **arguments.kwargs)

        return self._chain(
            call, lambda _: check_starts(current_task()), like=on_failure, is_outermost=True
        )

    def _chain(
        self,
        first: Callable[..., Any],
        then: Callable[[Any], object],
        *,
        like: Callable[..., Any],
        is_outermost: bool = False,
    ) -> Callable[..., Any]:
        """Composes `then(first(…))`. The result is a coroutine function if `like` is one.

        `is_outermost` marks the outermost function, which is the only one that `around` wraps.
        """

        async def finish(begin: Callable[[], Awaitable[Any]]) -> object:
            return then(await await_fully(self._around(begin) if is_outermost else begin()))

        async def coroutine(*given: Any) -> object:
            return await finish(lambda: first(*given))

        def plain(*given: Any) -> object:
            returned = first(*given)
            # A decorator can make a coroutine function look like a plain function.
            return finish(lambda: returned) if inspect.iscoroutine(returned) else then(returned)

        return coroutine if inspect.iscoroutinefunction(like) else plain

    def _read_payload(self, task: WorkerTask) -> bytes:
        job = self._job
        if job.on_failure is not None and not self._has_warned:
            targets = (one.target.worker for one in task.record.callbacks if one.target)
            if not any(one and one.handler == job.failure_handler_name for one in targets):
                self._has_warned = True
                text = "task %s was enqueued without the failure handler of %s, which will not run"
                logger.warning(text, task.task_id, job.name)
        return task.record.payload


def _call_in_order(calls: Iterator[Any]) -> Optional[Awaitable[None]]:
    """Makes the calls in order. If they return coroutines, returns a coroutine that awaits each."""

    async def await_remaining(first: Awaitable[Any]) -> None:
        await await_fully(first)
        for call in calls:
            await await_fully(call)

    return next((await_remaining(call) for call in calls if inspect.iscoroutine(call)), None)


def _parse_failed_task(callback: WorkerTask) -> Task:
    try:
        return decode(Task, json.loads(callback.record.payload)["task"])
    except (LookupError, TypeError, ValueError) as error:
        raise InvalidPayload("the payload is not a task's callback event") from error
