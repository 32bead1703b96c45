"""Calls a job's function inside the application's middleware, and applies the job's `retry_on`.

Middleware runs in the job's own thread or asyncio task, so the same middleware serves blocking and
async jobs, and whatever it keeps in thread-local or context variables reaches the job.
"""

import asyncio
import contextlib
import inspect
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from typing import Any, Literal

from schedd._async.runtime import await_fully
from schedd._blocking import resolve_result
from schedd._callbacks import get_logger
from schedd._errors import invalid_argument
from schedd._generators import refuse_generator
from schedd._jobs.calls import tracking_id_of
from schedd._outcomes import AttemptAborted, RetryAfter, Snooze
from schedd._raised import unwrap_frozen
from schedd._receiver.claims import is_serialization_failure
from schedd._worker.task import WorkerTask, current_batch
from schedd._worker.threads import await_from_thread, is_in_handler_thread

# `retry_on` looks at an exception and at this many of its causes.
CAUSES_MAX = 16
_ENDED = object()

logger = get_logger("schedd.worker")


@dataclass(frozen=True)
class JobRun:
    """One call of a job's function, as middleware sees it."""

    job: str
    """The job's name."""
    kind: Literal["run", "batch", "digest", "failure"]
    args: Sequence[Any]
    """The function's positional arguments. A failure handler's begin with the JobFailed."""
    kwargs: Mapping[str, Any]
    task: WorkerTask
    """The attempt. In a batch it is that of the first item."""
    arguments: Mapping[str, Any] = field(default_factory=dict)
    """The job's arguments by name, with defaults. It is empty for a batch or a digest."""
    result: Any = field(default=None, init=False, compare=False)
    """What the function has returned. It is None until then, and if the function raises."""

    @property
    def tracking_id(self) -> str:
        """What `NewJob.track` has returned for `task`, or else that task's id."""
        return tracking_id_of(self.task.record)

    def _keep_result(self, result: object) -> object:
        object.__setattr__(self, "result", result)
        return result


Around = Callable[[Callable[[], Awaitable[Any]]], Awaitable[Any]]
Middleware = Callable[[JobRun], Iterator[object] | AbstractContextManager[object]]
RetryOn = type[BaseException] | Sequence[type[BaseException]] | Callable[[Any], object]


class InvalidMiddleware(RuntimeError):
    """A middleware has not yielded exactly once. The job is retried, so a deploy can fix it."""


def check_middleware(middleware: object) -> None:
    is_async = inspect.isasyncgenfunction(middleware) or inspect.iscoroutinefunction(middleware)
    if is_async or not callable(middleware):
        fix = "give a plain function with one yield, which also serves async jobs"
        raise invalid_argument("middleware", fix)


def build_retry_test(retry_on: object) -> Callable[[BaseException], object]:
    """Returns a function that says whether an exception is worth a retry."""
    if retry_on is None:
        return lambda _: True
    if callable(retry_on) and not isinstance(retry_on, type):
        if not inspect.iscoroutinefunction(retry_on):
            return retry_on
    else:
        classes = tuple(retry_on) if isinstance(retry_on, (list, tuple, set)) else (retry_on,)
        if all(isinstance(one, type) and issubclass(one, BaseException) for one in classes):
            return lambda error: any(isinstance(one, classes) for one in _list_causes(error))
    fix = "give classes of exceptions, as in (ConnectionError, TimeoutError), or a plain function"
    raise invalid_argument("retry_on", fix)


def forbids_retry(
    may_retry: Callable[[BaseException], object], task: WorkerTask, error: BaseException
) -> bool:
    """Applies a job's `retry_on`, which concerns only the errors of the job's own work."""
    exempt = (RetryAfter, Snooze, AttemptAborted, asyncio.CancelledError, InvalidMiddleware)
    if isinstance(error, exempt) or any(start.error is error for start in task._starts):
        return False
    # The transaction of `once` has lost against a concurrent one, which is no fault of the job.
    if task.transaction is not None and is_serialization_failure(error):
        return False
    # A step has already decided whether its own failure is worth a retry.
    if task._steps is not None and task._steps.plans.flow.failure is error:
        return False
    try:
        return not may_retry(error)
    except Exception, asyncio.CancelledError:
        logger.exception("retry_on has failed, so task %s is retried", task.task_id)
        return False


def _list_causes(error: BaseException) -> list[BaseException]:
    """Returns the error and what it was raised `from`."""
    errors = [error]
    while errors[-1].__cause__ is not None and len(errors) <= CAUSES_MAX:
        errors.append(errors[-1].__cause__)
    return errors


class Invoker:
    """Calls the functions of one job."""

    def __init__(
        self,
        middleware: Sequence[Middleware],
        around: Around,
        may_retry: Callable[[BaseException], object],
    ) -> None:
        self._middleware = middleware
        self._around = around
        self._may_retry = may_retry

    def invoke(self, function: Callable[..., Any], run: JobRun) -> Any:
        """Returns the function's result or, if it is async, a coroutine for it."""
        role = "the failure handler of " if run.kind == "failure" else ""
        refuse_generator(function, f"{role}the job {run.job}")
        steps = run.task._steps

        def call() -> Any:
            return function(*run.args, **run.kwargs)

        def await_job(begin: Callable[[], Any]) -> Any:
            return steps.adrive(begin) if steps else await_fully(begin())

        def around(begin: Callable[[], Any]) -> Any:
            return self._around(lambda: await_job(begin))

        async def await_inside(
            manager: AbstractContextManager[object], begin: Callable[[], Any]
        ) -> object:
            with manager:
                return run._keep_result(await await_job(begin))

        if inspect.iscoroutinefunction(function):
            return await_inside(self._surround(run), call)
        with contextlib.ExitStack() as stack:
            stack.enter_context(self._surround(run))
            returned = steps.drive(call) if steps else call()
            if not inspect.iscoroutine(returned):
                return run._keep_result(returned)
            # A decorator can make a coroutine function look like a plain one. The middleware has
            # begun, and has to end after the coroutine and in the thread in which it began.
            if not is_in_handler_thread():
                return await_inside(stack.pop_all(), lambda: returned)
            if run.task.transaction is not None:
                # This refuses the coroutine, which could not use this thread's transaction.
                resolve_result(returned)
            return run._keep_result(await_from_thread(returned, around))

    def judge(self, task: WorkerTask, error: BaseException) -> None:
        """Marks the error as permanent if `retry_on` rules out a retry."""
        if forbids_retry(self._may_retry, task, error):
            task._verdict = (error, "permanent")

    @contextlib.contextmanager
    def _surround(self, run: JobRun) -> Iterator[None]:
        try:
            with contextlib.ExitStack() as stack:
                for middleware in self._middleware:
                    _enter(stack, middleware, run)
                yield
        except BaseException as error:
            if run.kind != "failure":
                for task in current_batch():
                    self.judge(task, unwrap_frozen(error))
            raise


def _enter(stack: contextlib.ExitStack, middleware: Middleware, run: JobRun) -> None:
    made: Any = middleware(run)
    name = getattr(middleware, "__name__", middleware)

    def demand_one_yield() -> Iterator[None]:
        steps = made if inspect.isgenerator(made) else iter(())
        if next(steps, _ENDED) is _ENDED:
            why = "so the job was not called: it has to yield once, or return a context manager"
            raise InvalidMiddleware(f"the middleware {name} did not yield, {why}")
        try:
            yield
        except BaseException as error:
            with contextlib.suppress(StopIteration):
                made.throw(error)
            raise
        if next(steps, _ENDED) is not _ENDED:
            raise InvalidMiddleware(f"the middleware {name} has yielded twice, but may only once")

    is_manager = isinstance(made, AbstractContextManager)
    manager = made if is_manager else contextlib.contextmanager(demand_one_yield)()
    manager.__enter__()
    # What `__exit__` returns is ignored. Middleware that logs an exception and forgets to raise it
    # again must not turn a failed job into a completed one.
    stack.push(lambda *ending: manager.__exit__(*ending) and False)
