"""Defines Pool, a set of slots that polls for as many tasks as it has room for.

On a backlog it rarely polls, because the report of each success leases the next task for its slot.
"""

import asyncio
import contextlib
import functools
import math
from collections.abc import Awaitable
from dataclasses import dataclass, field, replace

from schedd._async.calls import new_request_id
from schedd._callbacks import get_logger
from schedd._clock import monotonic
from schedd._errors import SchedulerError
from schedd._outcomes import Outcome
from schedd._retries import Call, Retries
from schedd._wire import Json, decode
from schedd._worker.attempt import RELEASED, AttemptContext, WorkerAttempt, compute_retry_pause
from schedd._worker.handlers import handler_name_of
from schedd._worker.health import STUCK_REASON
from schedd._worker.idle import IdleWatch
from schedd._worker.options import PoolPlan
from schedd._worker.process_pool import ProcessPool
from schedd._worker.slots import SlotLender
from schedd._worker.task import Assignment, WorkerTask

LEASE_TASKS_MAX = 100
# A poll with this `maxTasks` leases nothing. It only reports handlers that ignore their abort.
NO_TASKS = -1
# Polls are short because `stop` waits for the one in flight. If it cancelled the poll, a task that
# is already on its way would be leased to nobody.
POLL_SECONDS = 1.5
# The first poll only checks that a node accepts the worker. Its wait is not zero, because a test
# cluster's clock only waits for workers that use long polls.
FIRST_POLL_SECONDS = 0.001
PAUSE_SECONDS_FIRST = 0.001
PAUSE_SECONDS_MAX = 0.25
# A result that no node has accepted for this long gives up its slot. Its shard may be down, and the
# tasks of the other shards must not wait for that.
STALLED_SECONDS = 5.0
# An answer that comes this long after the end of its poll's wait has been held up by an outage.
LATE_SECONDS = 1.0

logger = get_logger("schedd.worker")


@dataclass
class _Poll:
    """A request for leases. If its response is lost it is repeated, as it may have leased tasks."""

    call: Call
    asked: float = field(default_factory=monotonic)
    may_hold_tasks: bool = False


class Pool:
    """To the cluster, each pool is a worker of its own."""

    def __init__(
        self,
        plan: PoolPlan,
        context: AttemptContext,
        poll_fields: Json,
        processes: ProcessPool | None,
        *,
        runs_batches: bool,
        idle: IdleWatch,
    ) -> None:
        self.plan = plan
        self.processes = processes
        self.attempts: dict[asyncio.Task[None], WorkerAttempt] = {}
        self.polling: asyncio.Task[None] | None = None
        self.is_connected: bool | None = None
        """Whether the last poll succeeded. It is None until the first poll has ended."""
        self.last_failure: SchedulerError | None = None
        self._lender = SlotLender(plan.concurrency, self._on_lent)
        self._run_handler = context.run
        self._context = context if processes else replace(context, run=self._run_in_slot)
        self._poll_fields = poll_fields
        self._runs_batches = runs_batches
        self._idle = idle
        idle.restart(self)
        settings = context.calls.settings
        self._single_try = replace(settings, backoff=replace(settings.backoff, max_tries=1))
        # The number of free slots that the open poll may fill.
        self._polled_count = 0
        # Whether the last poll succeeded, and got fewer tasks than it had room for.
        self._is_drained = False
        # The attempts that have given up their slots. There are at most as many as slots.
        self._stalled: set[WorkerAttempt] = set()
        self._is_stopping = False
        self._retries: Retries | None = None
        self._pause = 0.0

    def start(self, accepted: asyncio.Future[None], pools: list[Pool]) -> asyncio.Task[None]:
        """Begins to poll. It resolves `accepted` when each of `pools` has ended its first poll."""
        self._loop = asyncio.get_running_loop()
        self._has_room = asyncio.Event()
        if self.processes is not None:
            self.processes.start(functools.partial(self._on_process_change, pools))
        self.polling = asyncio.ensure_future(self._poll_until_stopped(accepted, pools))
        return self.polling

    def stop_polling(self) -> None:
        self._is_stopping = True
        if self.polling is not None:
            self._has_room.set()
        if self._retries is not None:
            self._retries.is_wanted = False

    @property
    def is_outdated(self) -> bool:
        """Whether a job process has found newly deployed code. All pools then stop polling."""
        return self.processes is not None and self.processes.is_outdated

    def explain_if_stuck(self) -> str | None:
        """Says why the pool can run nothing, and may never recover unless the worker restarts."""
        if self.processes is not None:
            return self.processes.start_failure if self.processes.is_broken else None
        return STUCK_REASON if self._count_overdue() >= self.plan.concurrency else None

    async def _poll_until_stopped(self, accepted: asyncio.Future[None], pools: list[Pool]) -> None:
        poll: _Poll | None = None
        while not self._is_stopping:
            self._free_stalled_slots()
            if self._count_free_slots() <= 0:
                await self._wait_for_room(POLL_SECONDS)
                if self.processes is not None:
                    self.processes.raise_if_never_started()
                has_news = self._count_overdue() > 0
                if self._is_stopping or (self._count_free_slots() <= 0 and not has_news):
                    continue
            if poll is None or not poll.may_hold_tasks:
                is_first = self.is_connected is None
                poll = self._new_poll(FIRST_POLL_SECONDS if is_first else POLL_SECONDS)
            self._polled_count = max(0, poll.call.fields["maxTasks"])
            try:
                pause = await self._lease(poll)
                poll, self.is_connected, self._polled_count = None, True, 0
            except SchedulerError as error:
                if error.try_again == "no" and not accepted.done():
                    raise
                assert poll is not None
                poll.may_hold_tasks |= error.try_again == "sameRequestId"
                self.is_connected, self.last_failure, self._is_drained = False, error, False
                self._idle.restart(self)
                self._context.on_error(error)
                pause = compute_retry_pause(error)
            if not accepted.done() and all(one.is_connected is not None for one in pools):
                accepted.set_result(None)
            if pause > 0 and not self._is_stopping:
                await self._wait_for_room(pause)

    def _free_stalled_slots(self) -> None:
        before = monotonic() - STALLED_SECONDS
        for attempt in self.attempts.values():
            if attempt.reporting_since < before and len(self._stalled) < self.plan.concurrency:
                self._stalled.add(attempt)

    def _count_free_slots(self) -> int:
        taken = len(self.attempts) - len(self._stalled) - self._lender.lent_count
        if self.processes is not None:
            return self.processes.count_room(taken)
        return self.plan.concurrency - taken

    def _count_overdue(self) -> int:
        return sum(attempt.is_overdue for attempt in self.attempts.values())

    async def _wait_for_room(self, seconds: float) -> None:
        self._has_room.clear()
        with contextlib.suppress(asyncio.TimeoutError):
            async with asyncio.timeout(seconds):
                await self._has_room.wait()

    def _on_process_change(self, pools: list[Pool]) -> None:
        if self.is_outdated:
            for pool in pools:
                pool.stop_polling()
        self._wake_if_needed()

    def _wake_if_needed(self) -> None:
        if self._count_free_slots() > 0 or (self.processes and self.processes.is_broken):
            self._has_room.set()

    def _new_poll(self, wait: float) -> _Poll:
        room = min(self._count_free_slots(), LEASE_TASKS_MAX)
        return self._build_poll(room, wait) if room > 0 else self._build_poll(NO_TASKS, 0)

    def _build_poll(self, room: int, wait: float) -> _Poll:
        request_id = new_request_id()
        body = {**self._poll_fields, "maxTasks": room, "requestId": request_id}
        body["wait"] = f"{wait}s" if wait else None
        body["overdueCount"] = self._count_overdue() or None
        body["reportsTimeouts"] = True
        path = self._context.calls.path("tasks:lease")
        return _Poll(Call("POST", path, body, True, request_id, wait))

    async def _lease(self, poll: _Poll) -> float:
        """Polls and starts the leased tasks. Returns the seconds to pause before the next poll."""
        calls = self._context.calls
        self._retries = Retries(calls.settings, poll.call.wait)
        answer = await calls.call(poll.call, self._retries)
        self._start_attempts(answer, poll)
        self._is_drained = len(answer.get("assignments", ())) < poll.call.fields["maxTasks"]
        is_late = monotonic() - poll.asked > poll.call.wait + LATE_SECONDS
        if self.attempts or is_late or answer.get("mayMissTasks"):
            self._idle.restart(self)
        else:
            self._idle.note_empty_poll(self)
        # Back off if a poll returns early and empty, as it does on a node that is stopping. The
        # first pauses are short, because a test cluster also ends polls whenever its clock moves,
        # and then waits for the next poll.
        is_early = not answer.get("assignments") and monotonic() - poll.asked < poll.call.wait / 2
        longer = min(max(2 * self._pause, PAUSE_SECONDS_FIRST), PAUSE_SECONDS_MAX)
        self._pause = longer if is_early else 0
        return self._pause

    def _start_attempts(self, answer: Json, poll: _Poll) -> None:
        for json in answer.get("assignments", ()):
            assignment = decode(Assignment, json)
            attempt = WorkerAttempt(self._context, assignment, poll.asked)
            # Tasks that arrive one at a time would make batches smaller.
            leases_next = assignment.may_lease_next and not self._runs_batches
            send = self._send_success if leases_next else None
            self._occupy(attempt, attempt.release() if self._is_stopping else attempt.run(send))

    async def _run_in_slot(self, task: WorkerTask) -> Outcome:
        slot = task._slot = self._lender.enter(handler_name_of(task))
        if slot is None:
            return RELEASED
        try:
            return await self._run_handler(task)
        finally:
            slot.leave()

    def _on_lent(self) -> None:
        # The loop is closed if the worker has stopped without waiting for this handler.
        with contextlib.suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._wake_if_needed)

    def _occupy(self, attempt: WorkerAttempt, until: Awaitable[None]) -> None:
        """Takes up a slot until the work has ended. A worker that stops waits for it."""
        work = asyncio.ensure_future(until)
        self.attempts[work] = attempt
        work.add_done_callback(self._remove_attempt)

    async def _send_success(self, attempt: WorkerAttempt, report: Call) -> Json:
        """Reports a success, and asks for the slot's next task in the first try.

        After a failure the two are repeated separately. Otherwise the new lease could expire while
        the shard of the finished task is down.
        """
        calls = self._context.calls
        # The attempt still counts, so too few free slots mean that a job process has gone, or that
        # a pass has taken its slot back.
        if self._is_stopping or self._count_free_slots() < self._polled_count:
            return await calls.call(report)
        # Without a backlog, the open poll gets the next task, so asking here would find none.
        if self._is_drained and self._polled_count > 0:
            return await calls.call(report)
        poll = self._build_poll(1, 0)
        wanted = {**poll.call.fields, "namespace": calls.settings.namespace}
        both = replace(report, fields={**report.fields, "next": wanted})
        # The slot is promised to the next task until this try has ended.
        since, attempt.reporting_since = attempt.reporting_since, math.inf
        try:
            answer = await calls.call(both, Retries(self._single_try))
        except SchedulerError as error:
            attempt.reporting_since = since
            if error.code != "INVALID_ARGUMENT":
                self._occupy(attempt, self._recover_lease(poll, error))
            if error.try_again == "no":
                raise
            await asyncio.sleep(error.retry_after.total_seconds())
            return await calls.call(report)
        self._start_attempts(answer, poll)
        return answer

    async def _recover_lease(self, poll: _Poll, failure: SchedulerError) -> None:
        """Repeats the poll of a report that has failed, since it may have leased a task."""
        if failure.try_again == "sameRequestId":
            # The lease may still be on its way into the log, where an early retry would miss it.
            await asyncio.sleep(poll.asked + POLL_SECONDS - monotonic())
        call = replace(poll.call, fields={**poll.call.fields, "wait": f"{FIRST_POLL_SECONDS}s"})
        while True:
            try:
                self._start_attempts(await self._context.calls.call(call), poll)
                return
            except SchedulerError as error:
                self._context.on_error(error)
                if self._is_stopping or error.code == "INVALID_ARGUMENT":
                    return
                await asyncio.sleep(compute_retry_pause(error))

    def _remove_attempt(self, work: asyncio.Task[None]) -> None:
        self._stalled.discard(self.attempts.pop(work))
        self._wake_if_needed()
        if not work.cancelled() and work.exception() is not None:
            logger.error("an attempt could not be run", exc_info=work.exception())
