"""Calls a job's failure handler. It is called whatever the payload of the failed task holds."""

import contextlib
import inspect
import json
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

from schedd._async.runtime import await_fully
from schedd._jobs.calls import build_job_failure
from schedd._jobs.chained_input import has_failed_waiting, parse_failed_task
from schedd._jobs.job import Definition
from schedd._jobs.middleware import Invoker, JobRun
from schedd._wire import decode
from schedd._worker.task import WorkerTask
from schedd.models import Attempt


def call_failure_handler(job: Definition, invoker: Invoker, callback: WorkerTask) -> Any:
    """Calls it once, or once for each event of a digest. Returns a coroutine if it is async."""
    failed = parse_failed_task(callback)
    # If the task has failed while it waited, the error of an earlier attempt is not the cause.
    traceback = "" if has_failed_waiting(failed) else _read_traceback(callback)

    def call(payload: bytes) -> Any:
        assert job.on_failure is not None
        failure = build_job_failure(failed)
        failure.has_valid_input, failure.traceback = False, traceback
        arguments = job.signature.decode_raw_arguments(payload)
        if callback._has_input:
            # Building an argument runs its constructor, which may raise anything: for example, it
            # may open a file that the job has removed.
            with contextlib.suppress(Exception):
                arguments, failure.has_valid_input = job.signature.decode_arguments(payload), True
        failure.arguments = job.signature.flatten(arguments)
        args, kwargs = (arguments.args, arguments.kwargs) if job.own_on_failure else ((), {})
        run = JobRun(job.name, "failure", (failure, *args), kwargs, callback, failure.arguments)
        return invoker.invoke(job.on_failure, run)

    if job.digest is None:
        return call(callback._input)
    return _call_for_each(call, iter(_split_events(callback._input)))


def _read_traceback(callback: WorkerTask) -> str:
    attempt = decode(Attempt, json.loads(callback.record.payload).get("attempt") or {})
    return attempt.error.stack if attempt.error else ""


def _split_events(payload: bytes) -> list[bytes]:
    with contextlib.suppress(RecursionError, ValueError):
        events = json.loads(payload)
        if isinstance(events, list):
            return [json.dumps(event).encode() for event in events]
    return [payload]


def _call_for_each(call: Callable[[bytes], Any], events: Iterator[bytes]) -> Awaitable[None] | None:
    """Makes every call, and then raises the first error.

    If it stopped at an error, an event that always fails would keep all later ones from their call.
    """
    errors: list[Exception] = []

    @contextlib.contextmanager
    def keeping_error() -> Iterator[None]:
        try:
            yield
        except Exception as error:
            errors.append(error)

    async def await_remaining(first: Awaitable[Any]) -> None:
        with keeping_error():
            await await_fully(first)
        for event in events:
            with keeping_error():
                await await_fully(call(event))
        if errors:
            raise errors[0]

    for event in events:
        with keeping_error():
            if inspect.iscoroutine(returned := call(event)):
                return await_remaining(returned)
    if errors:
        raise errors[0]
    return None
