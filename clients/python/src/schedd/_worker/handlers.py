"""Calls the handler of a task: a coroutine on the event loop, a plain function in a thread."""

import asyncio
import contextlib
import contextvars
import inspect
from collections.abc import Callable, Mapping
from typing import NamedTuple, Optional

from schedd._async.runtime import awaited
from schedd._content import encode_result
from schedd._outcomes import AttemptAborted, Outcome, Snooze, completed, outcome_of_error
from schedd._tracing import process_span
from schedd._worker.task import WorkerTask
from schedd._worker.threads import HandlerThreads, Job
from schedd.models import TraceContext

Handler = Callable[[WorkerTask], object]


class Handlers(NamedTuple):
    by_name: Mapping[str, Handler]
    threads: HandlerThreads
    on_failure: Callable[[BaseException, WorkerTask], None]


def handler_name_of(task: WorkerTask) -> str:
    target = task.record.target
    return target.worker.handler if target and target.worker else ""


async def outcome_of(handlers: Handlers, task: WorkerTask) -> Outcome:
    """Whatever the handler raises, `sys.exit` included, fails the attempt and not the worker."""
    record = task.record
    name = handler_name_of(task)
    carrier = vars(record.trace_context or TraceContext())
    attributes = {"schedd.task.id": task.task_id, "schedd.handler": name}
    try:
        with process_span(f"process {record.queue}", carrier, attributes, harmless=(Snooze,)):
            handler = _handler_for(handlers.by_name, name)
            return completed(encode_result(await _call(handler, task, handlers.threads)))
    except asyncio.CancelledError as error:
        cause = task.abort_cause
        return _failed(handlers, task, AttemptAborted(cause) if cause else error)
    except (KeyboardInterrupt, GeneratorExit):
        raise
    except BaseException as error:
        return _failed(handlers, task, error)


def _failed(handlers: Handlers, task: WorkerTask, error: BaseException) -> Outcome:
    # A handler that stops when it is told to has not failed, unless it has taken too long.
    has_obeyed = isinstance(error, AttemptAborted) and error.cause != "TIMED_OUT"
    if not has_obeyed and not isinstance(error, Snooze):
        handlers.on_failure(error, task)
    return outcome_of_error(error, task.abort_cause)


def _handler_for(handlers: Mapping[str, Handler], name: str) -> Handler:
    handler = handlers.get(name, handlers.get("*"))
    if handler is None and name == "" and len(handlers) == 1:
        (handler,) = handlers.values()
    if handler is None:
        raise LookupError(f'this worker has no handler "{name}": add it, or "*" for all others')
    return handler


async def _call(handler: Handler, task: WorkerTask, threads: HandlerThreads) -> object:
    task.raise_if_aborted()
    is_coroutine = inspect.iscoroutinefunction(handler)
    returned = handler(task) if is_coroutine else await _in_thread(handler, task, threads)
    # A lambda or a decorator can hide a coroutine function.
    if inspect.iscoroutine(returned) and task.abort_cause is not None:
        returned.close()
        task.raise_if_aborted()
    return await awaited(returned) if inspect.isawaitable(returned) else returned


async def _in_thread(handler: Handler, task: WorkerTask, threads: HandlerThreads) -> object:
    loop = asyncio.get_running_loop()
    ended: asyncio.Future[None] = loop.create_future()
    context = contextvars.copy_context()
    # The error travels as a value, since a future cannot carry a StopIteration.
    returned: object = None
    failure: Optional[BaseException] = None

    def run() -> None:
        nonlocal returned, failure
        try:
            returned = context.run(handler, task)
        except BaseException as error:
            failure = error

    def on_end() -> None:
        # The loop is closed if the worker has stopped without waiting for this handler.
        with contextlib.suppress(RuntimeError):
            loop.call_soon_threadsafe(ended.set_result, None)

    threads.start(Job(f"schedd-{task.task_id}", run, on_end))
    try:
        await asyncio.shield(ended)
    except asyncio.CancelledError:
        if task.abort_cause is None:
            raise
    # An abort cancels this coroutine, but the attempt lasts until the thread has ended.
    await asyncio.shield(ended)
    if failure is not None:
        raise failure
    return returned
