"""Carries out the steps of one attempt, in threads and in asyncio tasks.

A step may have no answer in this pass, because it waits or will be retried. Once the pass is over,
a blocking step then raises StepPending, and an async job is cancelled.
"""

import asyncio
import contextlib
import inspect
import threading
import time
import weakref
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any

from schedd._async.runtime import await_fully, run_shielded
from schedd._errors import SchedulerError
from schedd._jobs.producer import Producer
from schedd._outcomes import Suspension
from schedd._raised import unwrap_frozen
from schedd._retries import escape_id
from schedd._steps.effects import Effect, LoopSignal, Plan, Request, Settle, Work
from schedd._steps.errors import InvalidStep, StepPending
from schedd._steps.plans import Act, StepPlans
from schedd._steps.tickets import Branch, Ticket
from schedd._wire import Json
from schedd._worker.output import running_step
from schedd._worker.task import WorkerTask

# The answer of a step passes through several turns of the event loop, one or two for each `gather`
# around it, before the job asks for its next step. A job is idle after this many turns.
IDLE_TURNS = 20
OUTAGE_PAUSE_SECONDS = 0.5


@dataclass
class _PlanRun:
    """Resumes a plan with the `value` of its last effect, or with what a `with` block raised."""

    plan: Plan
    value: Any = None
    error: BaseException | None = None

    def advance(self) -> Effect | None:
        """Returns the next effect. At the plan's end there is none, and `value` is its result."""
        try:
            return self.plan.send(self.value) if self.error is None else self.plan.throw(self.error)
        except StopIteration as end:
            self.value = end.value
            return None

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> bool:
        self.error = None if error is None else unwrap_frozen(error)
        return True


_gathered: ContextVar[tuple[StepRunner, Branch] | None] = ContextVar("branch", default=None)
_driver: ContextVar[StepRunner | None] = ContextVar("driver", default=None)


class StepRunner:
    def __init__(self, task: WorkerTask, app: Producer, plans: StepPlans) -> None:
        self.plans = plans
        self.app = app
        self._task = task
        self._flow = plans.flow
        self._root = Branch()
        self._job: asyncio.Task[Any] | None = None
        self._may_cancel_job = True
        self._has_cancelled_job = False
        self._has_other_tasks = False
        self._cohorts: weakref.WeakKeyDictionary[asyncio.Task[Any], int] = (
            weakref.WeakKeyDictionary()
        )
        self._cohort_count = 0

    @property
    def is_interrupted(self) -> bool:
        """Whether a step is ending the attempt of a job that will run again."""
        return self._flow.is_suspended and not isinstance(self._flow.failure, InvalidStep)

    def find_own(self) -> StepRunner:
        """Returns the runner of the caller's pass. A thread may outlive an attempt's first pass."""
        driver = _driver.get()
        return driver if driver is not None and driver._task is self._task else self

    def drive(self, function: Callable[[], object]) -> object:
        """Calls a blocking job. If that returns a coroutine, pass it to `adrive`."""
        self.plans.order.last_taker = self._root.thread = threading.current_thread()
        returned = None
        try:
            with self._overriding_outcome():
                try:
                    returned = function()
                    return returned
                finally:
                    if not inspect.iscoroutine(returned):
                        self._flow.finish()
                        self._flow.wait_for_threads()
        except Exception as error:
            self._carry_out(self.plans.blame(error))
            raise

    async def adrive(self, begin: Callable[[], Awaitable[object]]) -> object:
        self.plans.order.last_taker = self._flow.job = self._job = asyncio.current_task()
        self._root.thread = threading.current_thread()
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
        ticket = self._build_blocking_ticket()
        return self._carry_out(self.plans.take(name, kind, ticket, act), ticket)

    async def atake(self, name: str, kind: str, act: Act) -> Any:
        self._refuse_nesting(name)
        own, job = asyncio.current_task(), self._job
        ticket = Ticket(self._find_branch(), own, LoopSignal(), "task")
        # A blocking job may run an event loop of its own, and cannot be cancelled.
        if job is not None and job.get_loop() is not asyncio.get_running_loop():
            job = None
        if own is not job:
            self._has_other_tasks = True
            ticket.cohort = self._find_cohort(own) if own and job else None
        try:
            return await self._acarry_out(self.plans.take(name, kind, ticket, act), ticket)
        except StepPending:
            if job is None:
                raise
        if self._flow.is_suspended and self._may_cancel_job:
            self._may_cancel_job, self._has_cancelled_job = False, True
            job.cancel()
            # If this task is the job, or one that it awaits, it gets the cancellation here.
            await asyncio.sleep(0)
        raise asyncio.CancelledError

    def gather(self, functions: Sequence[Callable[[], object]]) -> list[Any]:
        ticket, results, errors = self._build_blocking_ticket(), [], []
        branches = [Branch(ticket.branch, is_halted=ticket.branch.is_halted) for _ in functions]
        for function, branch in zip(functions, branches, strict=True):
            branch.has_successors = ticket.branch.has_successors or branch is not branches[-1]
            token = _gathered.set((self, branch))
            try:
                results.append(function())
            except (Exception, StepPending) as error:
                errors.append(error)
            finally:
                _gathered.reset(token)
        for branch in branches:
            branch.is_joined = True
        if any(branch.is_halted for branch in branches):
            if ticket.branch.parent is None:
                self._carry_out(self.plans.end_deferred_pass(ticket), ticket)
            self._carry_out(self._flow.halt(ticket), ticket)
            raise StepPending
        if errors:
            raise errors[0]
        return results

    def _find_branch(self) -> Branch:
        owner, branch = _gathered.get() or (self, self._root)
        return branch if owner is self else self._root

    def _build_blocking_ticket(self) -> Ticket:
        branch, thread = self._find_branch(), threading.current_thread()
        if thread is not branch.thread:
            self.plans.order.note_thread()
        is_inline = asyncio._get_running_loop() is not None
        return Ticket(branch, thread, threading.Event(), "inline" if is_inline else "thread")

    def _find_cohort(self, own: asyncio.Task[Any]) -> int:
        if own not in self._cohorts:
            self._cohort_count += 1
            for task in asyncio.all_tasks():
                self._cohorts.setdefault(task, self._cohort_count)
        return self._cohorts[own]

    def _refuse_nesting(self, name: str) -> None:
        outer = running_step.get()
        if outer is not None and outer._owner is self:
            error = InvalidStep(name, "it is inside another step; move it out of that one")
            self._flow.stop(error)
            raise error

    @contextlib.contextmanager
    def _overriding_outcome(self) -> Iterator[None]:
        """Replaces the job's outcome if a step has had no answer, even if the job caught that."""
        flow, token = self._flow, _driver.set(self)
        try:
            yield
        except Exception, StepPending, asyncio.CancelledError:
            if flow.failure is None and not flow.is_suspended:
                raise
        finally:
            _driver.reset(token)
        self.plans.refuse_deferred_step()
        if flow.is_suspended and flow.failure is None:
            flow.fail_branch(Suspension())
        if flow.failure is not None:
            raise flow.failure

    async def _end_async_steps(self) -> None:
        """Waits for the steps that the job has left running. Those that wait cancel themselves."""
        self._may_cancel_job = False
        self._flow.finish()
        if self._has_cancelled_job:
            assert self._job is not None
            self._job.uncancel()
        with self.plans.order.lock:
            takers = [ticket.taker for ticket in self._flow.busy]
        running = [taker for taker in takers if isinstance(taker, asyncio.Task)]
        if self._task._stop.cause is not None:
            for own in running:
                own.cancel()
        if running:
            await asyncio.gather(*running, return_exceptions=True)
        if len(running) < len(takers) and self._task._stop.cause is None:
            await asyncio.to_thread(self._flow.wait_for_threads)

    def _carry_out(self, plan: Plan, ticket: Ticket | None = None) -> Any:
        run = _PlanRun(plan)
        while (effect := run.advance()) is not None:
            with run:
                if isinstance(effect, Work):
                    run.value = self._work(effect)
                elif isinstance(effect, Request):
                    run.value = self._send(effect)
                elif isinstance(effect, Settle):
                    time.sleep(effect.seconds)
                elif ticket is not None:
                    ticket.signal.wait(effect.seconds)
        return run.value

    async def _acarry_out(self, plan: Plan, ticket: Ticket | None = None) -> Any:
        """A cancellation waits until the step is stored, or its finished work would be repeated."""
        run, deferred = _PlanRun(plan), None
        try:
            while (effect := run.advance()) is not None:
                with run:
                    if isinstance(effect, Request) and self._has_other_tasks:
                        doing = asyncio.ensure_future(self._ado(effect, ticket))
                        deferred = await self._outlast_cancels(doing) or deferred
                        run.value = doing.result()
                    elif deferred is not None:
                        raise deferred
                    else:
                        run.value = await self._ado(effect, ticket)
        finally:
            if deferred is not None:
                raise deferred
        return run.value

    async def _outlast_cancels(self, doing: asyncio.Future[Any]) -> BaseException | None:
        """Waits for the future, and returns the cancellation that has come meanwhile, if any."""
        cancel = None
        while not doing.done():
            try:
                await asyncio.wait([doing])
            except asyncio.CancelledError as error:
                cancel = error
                if self._task._stop.cause is not None:
                    doing.cancel()
        return cancel

    async def _ado(self, effect: Effect, ticket: Ticket | None) -> Any:
        if isinstance(effect, Work):
            return await self._awork(effect)
        if isinstance(effect, Request):
            return await self._asend(effect)
        if isinstance(effect, Settle):
            for _ in range(IDLE_TURNS):
                await asyncio.sleep(0)
        elif ticket is not None and isinstance(ticket.signal, LoopSignal):
            await ticket.signal.wait(effect.seconds)
        return None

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
            if (
                task.last_attempt
                and self._flow.failure is None
                and "uncaught" not in request.fields
            ):
                task.last_attempt = task._has_one_attempt
