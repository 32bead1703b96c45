"""Calls the handler of a task: a coroutine on the event loop, a plain function in a thread."""

import asyncio
from collections.abc import Callable, Mapping
from typing import NamedTuple, Union

from schedd._content import encode_result
from schedd._outcomes import AttemptAborted, Outcome, Snooze, completed, outcome_of_error
from schedd._tracing import process_span
from schedd._worker.batches import Batch, Collector
from schedd._worker.task import WorkerTask, running_tasks
from schedd._worker.threads import HandlerThreads, call_handler
from schedd.models import TraceContext

Handler = Union[Callable[[WorkerTask], object], Batch]
# A handler as one worker has it.
OwnHandler = Union[Callable[[WorkerTask], object], Collector]


class Handlers(NamedTuple):
    by_name: Mapping[str, OwnHandler]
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
            task._stop.raise_if_set()
            if isinstance(handler, Collector):
                return _judge_return(task, await handler.run(task))
            running_tasks.set([task])
            return _judge_return(task, await call_handler(handler, task, handlers.threads))
    except asyncio.CancelledError as error:
        cause = task._stop.cause
        return _failed(handlers, task, AttemptAborted(cause) if cause else error)
    except (KeyboardInterrupt, GeneratorExit):
        raise
    except BaseException as error:
        return _failed(handlers, task, error)


def _judge_return(task: WorkerTask, result: object) -> Outcome:
    """Raises if the handler may have returned because it was told to stop (CLIENT-25)."""
    seen = task._stop.cause if task._stop.was_read else None
    # A run that is replaced is allowed to return early.
    if seen is not None and seen != "REPLACED":
        raise AttemptAborted(seen)
    return completed(encode_result(result), accept_late=task._may_overrun and seen is None)


def _failed(handlers: Handlers, task: WorkerTask, error: BaseException) -> Outcome:
    # A handler that stops when it is told to has not failed, unless it has taken too long.
    has_obeyed = isinstance(error, AttemptAborted) and error.cause != "TIMED_OUT"
    if not has_obeyed and not isinstance(error, Snooze):
        handlers.on_failure(error, task)
    return outcome_of_error(error, task._stop.cause)


def _handler_for(handlers: Mapping[str, OwnHandler], name: str) -> OwnHandler:
    handler = handlers.get(name, handlers.get("*"))
    if handler is None and name == "" and len(handlers) == 1:
        (handler,) = handlers.values()
    if handler is None:
        raise LookupError(f'this worker has no handler "{name}": add it, or "*" for all others')
    return handler
