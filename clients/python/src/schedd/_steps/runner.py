"""Carries out the steps of one attempt, and decides when that attempt is over (CLIENT-40).

A step may have no answer in this attempt, because it waits or will be retried. A blocking step then
raises StepPending. An async one does not return, and the job is cancelled once none of its steps
can continue. An exception would make `asyncio.gather` or a task group give up on the other steps.
"""

import asyncio
import contextlib
import inspect
import time
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any, Optional, Union

from schedd._async.runtime import await_fully, run_shielded
from schedd._errors import SchedulerError
from schedd._jobs.producer import Producer
from schedd._outcomes import Suspension
from schedd._raised import unwrap_frozen
from schedd._retries import escape_id
from schedd._steps.errors import InvalidStep, StepPending
from schedd._steps.plans import Act, Plan, Request, StepPlans, Work
from schedd._wire import Json
from schedd._worker.output import running_step
from schedd._worker.task import WorkerTask

# The answer of a step passes through several turns of the event loop, one or two for each `gather`
# around it, before the job asks for its next step. A job is idle after this many turns.
IDLE_TURNS = 20
OUTAGE_PAUSE_SECONDS = 0.5


@dataclass
class _Branch:
    """A sequence of blocking steps. After StepPending it takes no more, even in a `finally`."""

    is_halted: bool = False


@dataclass
class _PlanRun:
    """Resumes a plan with the `value` of its last effect, or with what a `with` block raised."""

    plan: Plan
    value: Any = None
    error: Optional[BaseException] = None

    def advance(self) -> Union[Request, Work, None]:
        """Returns the next effect. At the plan's end there is none, and `value` is its result."""
        try:
            return self.plan.send(self.value) if self.error is None else self.plan.throw(self.error)
        except StopIteration as end:
            self.value = end.value
            return None

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: Optional[BaseException], trace: object) -> bool:
        self.error = None if error is None else unwrap_frozen(error)
        return True


_gathered: ContextVar[Optional[tuple["StepRunner", _Branch]]] = ContextVar("branch", default=None)


class StepRunner:
    def __init__(self, task: WorkerTask, app: Producer, plans: StepPlans) -> None:
        self.plans = plans
        self.app = app
        self._task = task
        self._root = _Branch()
        self._is_over = False
        self._job: Optional[asyncio.Task[Any]] = None
        self._has_cancelled_job = False
        # These map each step that is running, or being stored, to its asyncio task if it has one.
        self._busy: dict[object, Optional[asyncio.Task[Any]]] = {}
        self._parked: list[asyncio.Future[None]] = []
        self._idle_check: Optional[asyncio.Handle] = None

    @property
    def is_interrupted(self) -> bool:
        """Whether a step is ending the attempt of a job that will run again."""
        is_pending = self._root.is_halted or self._has_cancelled_job
        return is_pending and not isinstance(self.plans.stop, InvalidStep)

    def drive(self, function: Callable[[], object]) -> object:
        """Calls a blocking job. If that returns a coroutine, pass it to `adrive`."""
        try:
            with self._overriding_outcome():
                return function()
        except Exception as error:
            self._carry_out(self.plans.blame(error))
            raise

    async def adrive(self, begin: Callable[[], Awaitable[object]]) -> object:
        self._job = asyncio.current_task()
        try:
            with self._overriding_outcome():
                try:
                    return await await_fully(begin())
                finally:
                    await self._end_async_steps()
        except Exception as error:
            await self._acarry_out(self.plans.blame(error))
            raise

    def take(self, name: str, kind: str, act: Act) -> Any:
        self._refuse_nesting(name)
        try:
            with self._planning(name, kind, act, None) as plan:
                return self._carry_out(plan)
        except StepPending:
            self._find_branch().is_halted = True
            raise

    async def atake(self, name: str, kind: str, act: Act) -> Any:
        self._refuse_nesting(name)
        # A blocking job may run an event loop of its own, and cannot be cancelled.
        may_park = self._job is not None and self._job.get_loop() is asyncio.get_running_loop()
        try:
            with self._planning(name, kind, act, asyncio.current_task()) as plan:
                return await self._acarry_out(plan)
        except StepPending:
            if not may_park:
                self._find_branch().is_halted = True
                raise
        finally:
            if may_park:
                self._check_idle(IDLE_TURNS)
        if not self._is_over:
            self._parked.append(asyncio.get_running_loop().create_future())
            await self._parked[-1]
        raise asyncio.CancelledError

    def gather(self, functions: Sequence[Callable[[], object]]) -> list[Any]:
        outer, results, errors = self._find_branch(), [], []
        branches = [_Branch(outer.is_halted) for _ in functions]
        for function, branch in zip(functions, branches):
            token = _gathered.set((self, branch))
            try:
                results.append(function())
            except (Exception, StepPending) as error:
                errors.append(error)
            finally:
                _gathered.reset(token)
        if any(branch.is_halted for branch in branches):
            outer.is_halted = True
            raise StepPending
        if errors:
            raise errors[0]
        return results

    def _find_branch(self) -> _Branch:
        owner, branch = _gathered.get() or (self, self._root)
        return branch if owner is self else self._root

    def _refuse_nesting(self, name: str) -> None:
        outer = running_step.get()
        if outer is not None and outer._owner is self:
            error = InvalidStep(name, "it is inside another step; move it out of that one")
            self.plans.fail(error)
            raise error

    @contextlib.contextmanager
    def _planning(
        self, name: str, kind: str, act: Act, own: "Optional[asyncio.Task[Any]]"
    ) -> Iterator[Plan]:
        branch = self._find_branch()
        if self._is_over or branch.is_halted or self.plans.stop is not None:
            raise StepPending
        # A stored step answers without yielding to others, so its task shows that it is parallel.
        is_alone = branch is self._root and not self._busy and not self._parked
        is_alone &= own is None or self._job is None or own is self._job
        plan = self.plans.take(name, kind, is_alone, act)
        self._busy[plan] = own
        try:
            yield plan
        finally:
            del self._busy[plan]

    @contextlib.contextmanager
    def _overriding_outcome(self) -> Iterator[None]:
        """Replaces the job's outcome if a step has had no answer, even if the job caught that."""
        try:
            yield
        except (Exception, StepPending, asyncio.CancelledError):
            if self.plans.stop is None and not self._root.is_halted:
                raise
        if self._root.is_halted:
            self.plans.fail(Suspension())
        if self.plans.stop is not None:
            raise self.plans.stop

    def _check_idle(self, turns_left: int) -> None:
        if self._idle_check is not None:
            self._idle_check.cancel()
        if self._busy or self._is_over or self._job is None:
            return
        if turns_left > 0:
            self._idle_check = self._job.get_loop().call_soon(self._check_idle, turns_left - 1)
        elif not all(parked.done() for parked in self._parked):
            self.plans.fail(Suspension())
            self._is_over = self._has_cancelled_job = True
            self._job.cancel()

    async def _end_async_steps(self) -> None:
        """Waits for the steps that the job has left running, and cancels those that wait."""
        self._is_over = True
        if self._has_cancelled_job:
            # Python counts the cancellations of a task since 3.11.
            getattr(self._job, "uncancel", lambda: None)()
        running = {own for own in self._busy.values() if own is not None}
        for parked in self._parked:
            parked.cancel()
        if self._task._stop.cause is not None:
            for own in running:
                own.cancel()
        if running:
            await asyncio.gather(*running, return_exceptions=True)

    def _carry_out(self, plan: Plan) -> Any:
        run = _PlanRun(plan)
        while (effect := run.advance()) is not None:
            with run:
                run.value = self._work(effect) if isinstance(effect, Work) else self._send(effect)
        return run.value

    async def _acarry_out(self, plan: Plan) -> Any:
        run = _PlanRun(plan)
        while (effect := run.advance()) is not None:
            with run:
                doing = self._awork(effect) if isinstance(effect, Work) else self._asend(effect)
                run.value = await doing
        return run.value

    def _work(self, work: Work) -> Any:
        with work.step._running(self):
            value = work.function()
        if inspect.iscoroutine(value):
            value.close()
            raise InvalidStep(work.step.name, "its function is async; use await step.arun")
        return value

    async def _awork(self, work: Work) -> Any:
        with work.step._running(self):
            value = work.function()
            value = await await_fully(value) if inspect.isawaitable(value) else value
        # A coroutine that has caught its cancellation may have returned early (CLIENT-25).
        self._task._stop.raise_if_set()
        return value

    def _send(self, request: Request) -> Any:
        calls = self.app.client._calls
        while True:
            with self._sending(request, calls.path("tasks")) as (path, fields):
                return calls.write(path, fields, None)
            time.sleep(OUTAGE_PAUSE_SECONDS)

    async def _asend(self, request: Request) -> Any:
        calls = self.app.async_client._calls
        while True:
            with self._sending(request, calls.path("tasks")) as (path, fields):
                # The loss of the lease cancels the job, but a late result still counts (STEP-9).
                return await run_shielded(calls.write(path, fields, None))
            await asyncio.sleep(OUTAGE_PAUSE_SECONDS)

    @contextlib.contextmanager
    def _sending(self, request: Request, tasks: str) -> Iterator[tuple[str, Json]]:
        """Suppresses the errors of an outage, since giving up would repeat the step's work."""
        task = self._task
        path = f"{tasks}/{escape_id('task_id', task.task_id)}:{request.verb}"
        try:
            yield path, {**request.fields, "leaseToken": str(task.fencing_token)}
        except SchedulerError as error:
            if error.try_again == "no" or error.code == "CLOSED" or task._stop.cause is not None:
                raise
        else:
            task._renew_timeout()
            # This attempt now counts as the first, unless a step has failed in it (STEP-2).
            if task.last_attempt and self.plans.stop is None and "uncaught" not in request.fields:
                task.last_attempt = task._has_one_attempt
