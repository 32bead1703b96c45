"""Calls a job's failure handler. It is called whatever the payload of the failed task holds."""

import contextlib
import inspect
import json
from collections.abc import Awaitable, Callable, Iterator
from typing import Any, Optional

from schedd._async.runtime import await_fully
from schedd._jobs.calls import build_job_failure
from schedd._jobs.chained_input import parse_failed_task
from schedd._jobs.job import Definition
from schedd._jobs.middleware import Invoker, JobRun
from schedd._jobs.signature import InvalidPayload
from schedd._worker.task import WorkerTask


def call_failure_handler(job: Definition, invoker: Invoker, callback: WorkerTask) -> Any:
    """Calls it once, or once for each event of a digest. Returns a coroutine if it is async."""
    failed = parse_failed_task(callback)

    def call(payload: bytes) -> Any:
        assert job.on_failure is not None
        failure = build_job_failure(failed)
        failure.has_valid_input = False
        arguments = job.signature.decode_raw_arguments(payload)
        if callback._has_input:
            with contextlib.suppress(InvalidPayload):
                arguments, failure.has_valid_input = job.signature.decode_arguments(payload), True
        failure.arguments = job.signature.flatten(arguments)
        args, kwargs = (arguments.args, arguments.kwargs) if job.own_on_failure else ((), {})
        run = JobRun(job.name, "failure", (failure, *args), kwargs, callback, failure.arguments)
        return invoker.invoke(job.on_failure, run)

    if job.digest is None:
        return call(callback._input)
    return _call_for_each(call, iter(_split_events(callback._input)))


def _split_events(payload: bytes) -> list[bytes]:
    with contextlib.suppress(RecursionError, ValueError):
        events = json.loads(payload)
        if isinstance(events, list):
            return [json.dumps(event).encode() for event in events]
    return [payload]


def _call_for_each(
    call: Callable[[bytes], Any], events: Iterator[bytes]
) -> Optional[Awaitable[None]]:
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
