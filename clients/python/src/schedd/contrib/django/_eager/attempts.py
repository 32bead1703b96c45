"""Runs one attempt of a job in the calling thread, where it shares the caller's transaction."""

import asyncio
import contextvars
import inspect
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from typing import Any, NamedTuple

from asgiref.sync import async_to_sync, sync_to_async

from schedd._outcomes import Outcome
from schedd._worker.batches import Batch
from schedd._worker.handlers import (
    Handler,
    Prepare,
    build_handlers,
    handler_name_of,
    log_failure,
    run_attempt,
)
from schedd._worker.task import WorkerTask

in_eager_job: contextvars.ContextVar[bool] = contextvars.ContextVar("schedd_eager", default=False)


class AttemptEnd(NamedTuple):
    outcome: Outcome
    error: Exception | None


def run_eagerly(handler: Handler, prepare: Prepare, task: WorkerTask) -> AttemptEnd:
    errors: list[BaseException] = []

    def record(error: BaseException, failed: WorkerTask) -> None:
        errors.append(error)
        log_failure(error, failed)

    async def attempt() -> Outcome:
        in_eager_job.set(True)
        handlers = build_handlers({handler_name_of(task): _adapt(handler)}, record, prepare)
        return await run_attempt(handlers, task)

    def run() -> Outcome:
        return async_to_sync(attempt)()

    if _is_on_event_loop():
        # A coroutine has called the blocking `enqueue`. Its loop can neither run the job nor let
        # it use the ORM, so the job gets a thread, and with it a connection of its own.
        with ThreadPoolExecutor(1) as thread:
            outcome = thread.submit(contextvars.Context().run, run).result()
    else:
        # asgiref hands changed context variables back, so the caller would seem to be in the job.
        outcome = contextvars.copy_context().run(run)
    error = errors[0] if errors else None
    if error is not None and not isinstance(error, Exception):
        # Ctrl-C and `pytest.fail` are meant for the caller.
        raise error
    return AttemptEnd(outcome, error)


def _adapt(handler: Handler) -> Handler:
    if isinstance(handler, Batch):
        return Batch(
            _in_callers_thread(handler.handler), size=1, wait=timedelta(), read=handler.read
        )
    return _in_callers_thread(handler)


def _in_callers_thread(function: Callable[[Any], object]) -> Callable[[Any], object]:
    """Keeps a blocking function out of the worker's threads, which have other connections."""

    async def call(argument: Any) -> object:
        return await sync_to_async(function)(argument)

    return function if inspect.iscoroutinefunction(function) else call


def _is_on_event_loop() -> bool:
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True
