"""Calls the handler of a task: a coroutine on the event loop, a plain function in a thread."""

import asyncio
import functools
from collections.abc import Awaitable, Callable, Mapping
from typing import NamedTuple

from schedd._callbacks import call_hook, get_logger
from schedd._content import encode_result
from schedd._outcomes import (
    AttemptAborted,
    NonRetryableError,
    Outcome,
    RetryAfter,
    Snooze,
    UnknownField,
    UnknownWait,
    build_success,
    convert_error_to_outcome,
)
from schedd._raised import unwrap_frozen
from schedd._tracing import process_span
from schedd._worker.batches import Batch, Collector
from schedd._worker.signals import is_ctrl_c
from schedd._worker.task import WorkerTask, running_tasks
from schedd._worker.threads import HandlerThreads, call_handler
from schedd.models import TraceContext

Handler = Callable[[WorkerTask], object] | Batch
# Inside a worker, each Batch is replaced by the Collector that gathers its tasks.
OwnHandler = Callable[[WorkerTask], object] | Collector
ErrorHook = Callable[[BaseException, WorkerTask], None]
# Fetches what a task's handler needs, before the handler is called or its batch is collected.
Prepare = Callable[[WorkerTask], Awaitable[None]]

logger = get_logger("schedd.worker")


class Handlers(NamedTuple):
    by_name: Mapping[str, OwnHandler]
    threads: HandlerThreads
    on_failure: ErrorHook
    prepare: Prepare | None = None

    def flush(self) -> None:
        """Runs the batches that are being collected, without waiting for more tasks."""
        for handler in self.by_name.values():
            if isinstance(handler, Collector):
                handler.flush()


def build_handlers(
    handlers: Mapping[str, Handler],
    on_failure: ErrorHook | None = None,
    prepare: Prepare | None = None,
) -> Handlers:
    threads = HandlerThreads()
    by_name: dict[str, OwnHandler] = {
        name: Collector(one, threads) if isinstance(one, Batch) else one
        for name, one in handlers.items()
    }
    hook = functools.partial(call_hook, logger, "on_handler_error", on_failure or log_failure)
    return Handlers(by_name, threads, hook, prepare)


def log_failure(error: BaseException, task: WorkerTask) -> None:
    what = (task.attempt_number, task.task_id, handler_name_of(task))
    # A request for a retry is no error, unless no attempt is left for it.
    if isinstance(error, RetryAfter) and not task.last_attempt:
        text = 'attempt %d of task %s in handler "%s" asks for a retry after %s: %s'
        logger.info(text, *what, error.delay, error)
    else:
        logger.error('attempt %d of task %s failed in handler "%s"', *what, exc_info=error)


def handler_name_of(task: WorkerTask) -> str:
    target = task.record.target
    return target.worker.handler if target and target.worker else ""


async def run_attempt(handlers: Handlers, task: WorkerTask) -> Outcome:
    """Runs the task's handler. Even `sys.exit` in it fails only the attempt, not the worker."""
    record = task.record
    name = handler_name_of(task)
    carrier = vars(record.trace_context or TraceContext())
    attributes = {"schedd.task.id": task.task_id, "schedd.handler": name}
    try:
        with process_span(f"process {record.queue}", carrier, attributes, harmless=(Snooze,)):
            handler = _find_handler(handlers.by_name, name)
            if handlers.prepare is not None:
                await handlers.prepare(task)
            task._stop.raise_if_set()
            return _convert_return(task, await _call(handler, task, handlers.threads))
    except asyncio.CancelledError as error:
        cause = task._stop.cause
        return _convert_error(handlers, task, AttemptAborted(cause) if cause else error)
    except BaseException as error:
        if isinstance(error, GeneratorExit) or is_ctrl_c(error):
            raise
        return _convert_error(handlers, task, unwrap_frozen(error))
    finally:
        # The runner refers back to the task, which would keep the payload until a collection.
        task._steps = None


async def _call(handler: OwnHandler, task: WorkerTask, threads: HandlerThreads) -> object:
    """Calls the handler, and stores the arguments that it wants its retry to have."""
    try:
        if isinstance(handler, Collector):
            return await handler.run(task)
        running_tasks.set([task])
        return await call_handler(handler, task, threads)
    except RetryAfter as retry:
        if not retry.arguments:
            raise
        if task._store_arguments is None:
            what = "a batch, a digest, a failure handler or a plain handler"
            raise NonRetryableError(f"RetryAfter cannot change the arguments of {what}") from retry
        await asyncio.to_thread(task._store_arguments, task, retry.arguments)
        raise


def _convert_return(task: WorkerTask, result: object) -> Outcome:
    """Builds the success report, unless the handler may have returned early.

    A handler that has read its stop signal may have skipped work, so it is not trusted (CLIENT-25).
    """
    seen = task._stop.cause if task._stop.was_read else None
    # A run that a later run of its schedule replaces is allowed to return early.
    if seen is not None and seen != "REPLACED":
        raise AttemptAborted(seen)
    return build_success(encode_result(result), accept_late=seen is None)


def _convert_error(handlers: Handlers, task: WorkerTask, error: BaseException) -> Outcome:
    # Stopping on request is not reported as a handler error, unless the cause is a timeout.
    has_obeyed = isinstance(error, AttemptAborted) and error.cause != "TIMED_OUT"
    if not has_obeyed and not isinstance(error, (Snooze, UnknownField, UnknownWait)):
        handlers.on_failure(error, task)
    verdict = task._verdict[1] if task._verdict and task._verdict[0] is error else None
    # A handler may make way for a shutdown before it is aborted.
    has_made_way = isinstance(error, AttemptAborted) and error.cause == "WORKER_STOPPED"
    cause = task._stop.cause or (
        "WORKER_STOPPED" if has_made_way and task.stopping.is_set() else None
    )
    return convert_error_to_outcome(error, cause, verdict)


def _find_handler(handlers: Mapping[str, OwnHandler], name: str) -> OwnHandler:
    handler = handlers.get(name, handlers.get("*"))
    if handler is None and name == "" and len(handlers) == 1:
        (handler,) = handlers.values()
    if handler is None:
        raise LookupError(f'this worker has no handler "{name}": add it, or "*" for all others')
    return handler
