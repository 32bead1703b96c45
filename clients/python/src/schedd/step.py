"""Divides a job into named steps, whose outcomes the cluster stores.

    @app.job
    def onboard(user: str) -> None:
        step.run("welcome", send_welcome, user)
        step.sleep("trial", "14d")
        invoice = step.call("bill", charge.prepare(user))
        step.enqueue("thank", receipt.prepare(invoice))

After a failure, a crash or a wait, the job starts from the top, and the steps that have ended
return at once. Everything that has an effect, or that may give another answer next time, therefore
belongs inside a step. Async jobs use the functions that begin with `a`.
"""

from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any, cast, overload

from schedd._async.handles import AsyncHandle
from schedd._durations import WaitEnd
from schedd._jobs.calls import Receipt
from schedd._jobs.producer import JobCall
from schedd._steps.errors import InvalidStep
from schedd._steps.runner import StepRunner
from schedd._sync.handles import Handle
from schedd._worker.output import RunningStep, running_step
from schedd._worker.task import current_batch

__all__ = [
    "RunningStep",
    "acall",
    "aenqueue",
    "arun",
    "asleep",
    "await_for",
    "call",
    "current",
    "enqueue",
    "gather",
    "run",
    "sleep",
    "wait_for",
]


def run[**P, R](name: str, function: Callable[P, R], /, *args: P.args, **kwargs: P.kwargs) -> R:
    """Calls the function unless it has succeeded before, and returns its stored result.

    The result is converted like a job's, by the function's return annotation. An exception ends the
    attempt without reaching `except Exception`, and the step is retried by the job's policy. Once
    no retry is left, this raises StepFailed.
    """
    steps = _find_runner(name)
    act = partial(steps.plans.run, partial(function, *args, **kwargs))
    return cast(R, steps.take(name, "RUN", act))


async def arun[**P, R](
    name: str, function: Callable[P, Awaitable[R]], /, *args: P.args, **kwargs: P.kwargs
) -> R:
    """The asyncio version of `run`."""
    steps = _find_runner(name)
    act = partial(steps.plans.run, partial(function, *args, **kwargs))
    return cast(R, await steps.atake(name, "RUN", act))


def sleep(name: str, until: WaitEnd) -> None:
    """Waits for a duration or until a time. The job holds no worker's slot meanwhile."""
    steps = _find_runner(name)
    steps.take(name, "SLEEP", partial(steps.plans.sleep, until))


async def asleep(name: str, until: WaitEnd) -> None:
    """The asyncio version of `sleep`."""
    steps = _find_runner(name)
    await steps.atake(name, "SLEEP", partial(steps.plans.sleep, until))


@overload
def wait_for[R](name: str, value_type: type[R], *, timeout: WaitEnd) -> R | None: ...
@overload
def wait_for(name: str, value_type: object = ..., *, timeout: WaitEnd) -> Any: ...
def wait_for(name: str, value_type: object = Any, *, timeout: WaitEnd) -> Any:
    """Returns the value of `handle.signal(name, value)`, or None after the timeout.

    The timeout is a duration or a time. The signal may come first. The job holds no worker's slot
    meanwhile, and can wait for each name only once. A value that does not fit `value_type` makes
    the job a dead letter.
    """
    steps = _find_runner(name)
    return steps.take(name, "SIGNAL", partial(steps.plans.wait_for, value_type, timeout))


@overload
async def await_for[R](name: str, value_type: type[R], *, timeout: WaitEnd) -> R | None: ...
@overload
async def await_for(name: str, value_type: object = ..., *, timeout: WaitEnd) -> Any: ...
async def await_for(name: str, value_type: object = Any, *, timeout: WaitEnd) -> Any:
    """The asyncio version of `wait_for`."""
    steps = _find_runner(name)
    return await steps.atake(name, "SIGNAL", partial(steps.plans.wait_for, value_type, timeout))


def call[R](name: str, job: JobCall[R]) -> R:
    """Runs `job.prepare(…)` as a child, and returns its result or raises StepFailed.

    The calling job holds no worker's slot meanwhile.
    """
    steps = _find_runner(name)
    return cast(R, steps.take(name, "CALL", partial(steps.plans.call, job)))


async def acall[R](name: str, job: JobCall[R]) -> R:
    """The asyncio version of `call`."""
    steps = _find_runner(name)
    return cast(R, await steps.atake(name, "CALL", partial(steps.plans.call, job)))


def enqueue[R](name: str, job: JobCall[R]) -> Handle[R]:
    """Enqueues `job.prepare(…)` once, as an independent job, and does not wait for it.

    If its id or dedupe key is taken, this raises StepFailed.
    """
    steps = _find_runner(name)
    task_id = steps.take(name, "ENQUEUE", partial(steps.plans.enqueue, job))
    return Handle(steps.app.client, Receipt(task_id), job.signature)


async def aenqueue[R](name: str, job: JobCall[R]) -> AsyncHandle[R]:
    """The asyncio version of `enqueue`."""
    steps = _find_runner(name)
    task_id = await steps.atake(name, "ENQUEUE", partial(steps.plans.enqueue, job))
    return AsyncHandle(steps.app.async_client, Receipt(task_id), job.signature)


def gather[R](*branches: Callable[[], R]) -> list[R]:
    """Lets the calls and sleeps of a blocking job overlap. Async jobs use `asyncio.gather`.

    Each branch runs in this thread until it ends or waits. Once all have ended, this returns their
    results, or raises the exception of the first that has failed.
    """
    return _find_runner("gather").gather(branches)


def current() -> RunningStep:
    """Returns the step whose function is running, with its idempotency key."""
    step = running_step.get()
    if step is None:
        raise LookupError("no step is running here: call this inside the function of step.run")
    return step


def _find_runner(name: str) -> StepRunner:
    runner: StepRunner | None = current_batch()[0]._steps
    if runner is None:
        raise InvalidStep(name, "a batch, a failure handler or a plain handler has no steps")
    return runner.find_own()
