"""Runs one attempt on a worker: renews its lease, calls its handler and reports the outcome.

The worker counts a lease from the moment it sent the request, and gives it up earlier than the
server does. A handler is therefore aborted before another worker can get its task (CLIENT-10).
"""

import asyncio
import math
import threading
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field, replace
from datetime import timedelta
from typing import Any

from schedd._async.calls import AsyncCalls, new_request_id
from schedd._callbacks import get_logger
from schedd._clock import monotonic
from schedd._errors import SchedulerError
from schedd._outcomes import (
    AbortCause,
    AttemptAborted,
    Outcome,
    build_abandoned_outcome,
)
from schedd._retries import Call, escape_id
from schedd._wire import Json
from schedd._worker.fallback import FALLBACKS_MAX, choose_fallback
from schedd._worker.handlers import handler_name_of
from schedd._worker.suspects import (
    Suspects,
    build_suspect_snooze,
    compute_start_pause,
    must_run_apart,
)
from schedd._worker.task import Assignment, WorkerTask

# The worker learns of a cancellation only from a heartbeat's response, so it sends heartbeats at
# least this often, even for long leases.
HEARTBEAT_SECONDS_MAX = 5.0
# The first heartbeat marks the task as RUNNING. That write is skipped for attempts shorter than
# this.
HEARTBEAT_SECONDS_MIN = 1.0
# A handler is aborted this share of the lease before the lease expires, so that it has time to
# stop.
MARGIN_SHARE = 0.1
# A handler that is still running this long after an abort is reported as overdue.
OVERDUE_SECONDS = 5

RELEASED = Outcome("release", {})

logger = get_logger("schedd.worker")

_ENDED = ("STALE_LEASE", "SESSION_NOT_FOUND", "TASK_NOT_FOUND")
_UNWANTED = ("CANCELLED", "TERMINATED", "REPLACED")
_STOP_REASONS: dict[str, AbortCause] = {
    "REVOCATION_REASON_CANCELLED": "CANCELLED",
    "REVOCATION_REASON_TERMINATED": "TERMINATED",
    "REVOCATION_REASON_REPLACED": "REPLACED",
    "REVOCATION_REASON_TIMED_OUT": "TIMED_OUT",
}

SendSuccess = Callable[["WorkerAttempt", Call], Awaitable[Json]]
"""Sends the report of a success, and may lease the next task for the attempt's slot with it."""


@dataclass(frozen=True)
class AttemptContext:
    calls: AsyncCalls
    run: Callable[[WorkerTask], Awaitable[Outcome]]
    """Calls the task's handler, in this process or in another one. An abort cancels it."""
    lease_seconds: float
    on_error: Callable[[SchedulerError], None]
    kills_handlers: bool = False
    """Whether `run` kills a handler that ignores its abort, so that none is ever overdue."""
    stopping: threading.Event = field(default_factory=threading.Event)
    """This is set when the worker begins to shut down. All handlers share it."""
    suspects: Suspects = field(default_factory=Suspects)


class _Timeout:
    """When an attempt times out, on the monotonic clock. Any thread may restart it."""

    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self.restart()

    def restart(self) -> None:
        self.ends = monotonic() + self._seconds


class WorkerAttempt:
    def __init__(self, context: AttemptContext, assignment: Assignment, asked: float) -> None:
        """`asked` is when the request for the lease was first sent, on the monotonic clock."""
        self._context = context
        self._task = WorkerTask(assignment, stopping=context.stopping)
        self._renewed = asked
        # The attempt's `deadline_time` is not used, because it is on the server's clock and
        # includes the time for reporting.
        timeout = assignment.task.attempt_timeout
        self._timeout = _Timeout(timeout.total_seconds() if timeout else math.inf)
        self._task._renew_timeout = self._timeout.restart
        self._handling: asyncio.Task[Outcome] | None = None
        self._alarm: asyncio.TimerHandle | None = None
        self._overdue_alarm: asyncio.TimerHandle | None = None
        self._abandoned: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        # This is set when the lease has ended. Renewal stops, and only a success is still reported.
        self._is_revoked = False
        # This is set when the task was cancelled. The outcome is then ignored, but it is still
        # reported to free the task's slot in the queue's limits.
        self._is_cancelled = False
        self._send_success: SendSuccess | None = None
        # This is set once a node has heard that the worker is stopping.
        self._has_announced_stop = False
        self.is_overdue = False
        self.reporting_since = math.inf
        """When the handler ended, while no node has accepted its outcome."""

    async def run(self, send_success: SendSuccess | None) -> None:
        if self._task._assignment.lost_worker_count > 0:
            await self._run_suspect()
        else:
            await self._run(send_success)

    async def _run_suspect(self) -> None:
        """Runs a task that has lost its last worker, or puts it off (CLIENT-31)."""
        suspects, assignment = self._context.suspects, self._task._assignment
        if not suspects.admit(assignment):
            await self._report_end(build_suspect_snooze())
            return
        try:
            if must_run_apart(assignment):
                message = (
                    f"task {self._task.task_id} has lost its worker before, and now runs apart "
                    "from other such tasks: if this worker crashes too, that task is the likely "
                    "cause"
                )
                self._context.on_error(SchedulerError("WORKER_LOST", message))
                await asyncio.sleep(compute_start_pause(assignment))
            # Its result leases no next task, which could be a suspect and would be put off.
            await self._run(None)
        finally:
            suspects.leave()

    async def _run(self, send_success: SendSuccess | None) -> None:
        self._send_success = send_success
        # If the lease took long to arrive, it may already have passed to another worker. Confirm it
        # before the handler starts.
        while monotonic() - self._renewed > self._context.lease_seconds / 2:
            await self._heartbeat()
            if self._task._stop.cause is not None:
                if not self._is_revoked:
                    await self.release()
                return
        self._handling = asyncio.ensure_future(self._context.run(self._task))
        keeping = asyncio.ensure_future(self._keep_lease())
        self._set_alarm()
        try:
            outcome = await self._await_outcome(self._handling)
            if outcome is not None and (outcome.is_accepted_late or not self._is_revoked):
                if self._handling.done():
                    self.reporting_since = monotonic()
                await self._report_end(outcome)
                self.reporting_since = math.inf
            keeping.cancel()
            # A handler that outlives its attempt occupies its worker slot until it ends.
            if not self._handling.done():
                await self._wait_for_handler(self._handling)
        finally:
            for pending in (keeping, self._alarm, self._overdue_alarm):
                if pending is not None:
                    pending.cancel()

    async def release(self) -> None:
        """Gives the task back without using up an attempt."""
        await self._report_end(RELEASED)

    def abort(self, cause: AbortCause) -> None:
        if self._handling and self._handling.done():
            return
        earlier = self._task._stop.cause
        if earlier is not None:
            # A lost lease gets no process killed before the timeout, but a later cancel must.
            if self._context.kills_handlers and earlier == "LEASE_LOST" and cause in _UNWANTED:
                self._task._stop.set(cause)
            return
        self._task._stop.set(cause)
        if self._handling is not None:
            self._handling.cancel()
            loop = asyncio.get_running_loop()
            self._overdue_alarm = loop.call_later(OVERDUE_SECONDS, self._on_overdue, cause)
            if cause == "TIMED_OUT":
                # Otherwise nobody would hear of a handler that ignores its abort and succeeds.
                text = "task %s has outlasted its timeout. %s"
                logger.warning(text, self._task.task_id, self._describe_timeout())
            if cause == "LEASE_LOST":
                message = (
                    f"the lease of task {self._task.task_id} was lost, or could not be renewed in "
                    "time, so its handler was told to stop"
                )
                self._context.on_error(SchedulerError("LEASE_LOST", message))

    def abandon(self) -> None:
        """Gives up on the handler and reports that, as an expired lease would cost an attempt."""
        if not self._abandoned.done():
            self._abandoned.set_result(None)

    def _on_overdue(self, cause: AbortCause) -> None:
        if self._handling is None or self._handling.done() or self._context.kills_handlers:
            return
        self.is_overdue = True
        message = (
            f"the handler of task {self._task.task_id} still runs {OVERDUE_SECONDS} s after it was "
            f"told to stop ({AttemptAborted(cause)}), and takes up a slot until it ends: call "
            "task.raise_if_aborted() between its steps"
        )
        if cause == "TIMED_OUT":
            message += f". {self._describe_timeout()}"
        self._context.on_error(SchedulerError("HANDLER_OVERDUE", message))

    def _describe_timeout(self) -> str:
        name = handler_name_of(self._task)
        seconds = (self._task.record.attempt_timeout or timedelta()).total_seconds()
        return (
            f"{f'The job {name}' if name else 'The task'} may take {seconds:g} s: if it needs "
            "longer, raise the job's timeout option, or a plain task's attempt_timeout"
        )

    def _set_alarm(self) -> None:
        if self._alarm is not None:
            self._alarm.cancel()
        trusted = self._renewed + self._context.lease_seconds * (1 - MARGIN_SHARE)
        cause: AbortCause = "LEASE_LOST" if trusted < self._timeout.ends else "TIMED_OUT"
        seconds = min(trusted, self._timeout.ends) - monotonic()
        self._alarm = asyncio.get_running_loop().call_later(seconds, self._on_alarm, cause)

    def _on_alarm(self, cause: AbortCause) -> None:
        if cause == "TIMED_OUT" and monotonic() < self._timeout.ends:
            # A step has restarted the timeout since the alarm was set.
            self._set_alarm()
        else:
            self.abort(cause)

    async def _keep_lease(self) -> None:
        interval = min(self._context.lease_seconds / 3, HEARTBEAT_SECONDS_MAX)
        is_first = True
        while not self._is_revoked:
            await asyncio.sleep(min(HEARTBEAT_SECONDS_MIN, self._seconds_to_renewal(interval)))
            has_news = is_first or self._task._output.has_update or self._must_announce_stop()
            has_news |= self._task._output.steps.take_news()
            if has_news or self._seconds_to_renewal(interval) <= 0:
                is_first = False
                await self._heartbeat()
                self._set_alarm()
        # A job that has lost its lease keeps its process until its timeout, unless the task is
        # cancelled. Even without a lease, the answer to a heartbeat tells of that.
        while self._context.kills_handlers and self._task._stop.cause == "LEASE_LOST":
            await asyncio.sleep(interval)
            await self._heartbeat()

    def _seconds_to_renewal(self, interval: float) -> float:
        return self._renewed + interval - monotonic()

    def _must_announce_stop(self) -> bool:
        """Once the lease says that its worker is stopping, a kill costs no attempt (ATTEMPT-4)."""
        return self._context.stopping.is_set() and not self._has_announced_stop

    async def _heartbeat(self) -> None:
        sent, update = monotonic(), self._task._output.build_update()
        stopping = self._must_announce_stop()
        try:
            fields = {"progress": update.json, "stopping": stopping or None}
            answer = await self._send("heartbeat", fields, None)
        except SchedulerError as error:
            if error.code not in _ENDED:
                await self._back_off(error)
                return
            self._is_revoked = True
            is_timeout = error.metadata.get("stop_reason") == "TIMED_OUT"
            self.abort("TIMED_OUT" if is_timeout else "LEASE_LOST")
            return
        # The response's `leaseTtl` is ignored. It shrinks as the attempt's timeout approaches, and
        # the alarm handles that timeout separately.
        self._renewed = sent
        self._has_announced_stop |= stopping
        self._task._output.confirm(update)
        cause = _STOP_REASONS.get(answer.get("stopReason", ""))
        if cause is not None or answer.get("cancelRequested"):
            self._is_cancelled = cause not in ("REPLACED", "TIMED_OUT")
            self._is_revoked = answer.get("leaseTtl") is None
            self.abort(cause or "CANCELLED")

    async def _await_outcome(self, handling: asyncio.Task[Outcome]) -> Outcome | None:
        """Waits for the outcome to report.

        Returns None if a cancelled task's handler is still running. A report would free the task's
        slot in the queue's limits too early.
        """
        # A handler may overrun its timeout. The cluster ends the attempt if that takes too long.
        await self._wait_for_handler(handling)
        if handling.cancelled():
            # The attempt was aborted before its coroutine started, so the handler was never called.
            return RELEASED
        if handling.done():
            return handling.result()
        if self._is_cancelled:
            return None
        return build_abandoned_outcome(timedelta(seconds=self._context.lease_seconds))

    async def _wait_for_handler(self, handling: asyncio.Task[Outcome]) -> None:
        either: list[asyncio.Future[Any]] = [handling, self._abandoned]
        await asyncio.wait(either, return_when=asyncio.FIRST_COMPLETED)

    async def _report_end(self, outcome: Outcome) -> None:
        for fallbacks_left in range(FALLBACKS_MAX, -1, -1):
            refusal = await self._report(outcome)
            if refusal is None:
                return
            fallback = choose_fallback(outcome, refusal.message) if fallbacks_left else None
            change = fallback.change if fallback else "its lease will expire"
            what = f"the outcome of task {self._task.task_id} was refused ({refusal.message})"
            self._context.on_error(replace(refusal, message=f"{what}, so {change}"))
            if fallback is None:
                return
            outcome = fallback.outcome

    async def _report(self, outcome: Outcome) -> SchedulerError | None:
        """Sends a report, and retries through outages. Returns the error if it is invalid."""
        request_id = new_request_id()
        output = self._task._output
        has_news = output.has_update or output.steps.build_report()
        last = output.build_update().json if has_news else None
        while True:
            try:
                await self._send(outcome.verb, outcome.fields, request_id, last)
                return None
            except SchedulerError as error:
                if error.code == "INVALID_ARGUMENT":
                    return error
                if error.code in _ENDED:
                    # This error is expected if the attempt was cancelled or has timed out.
                    if not self._is_cancelled and self._task._stop.cause != "TIMED_OUT":
                        self._context.on_error(error)
                    return None
                # Any other error, such as an expired API key, may be temporary.
                await self._back_off(error)

    async def _back_off(self, error: SchedulerError) -> None:
        self._context.on_error(error)
        await asyncio.sleep(compute_retry_pause(error))

    async def _send(
        self, verb: str, fields: Json, request_id: str | None, last: Json | None = None
    ) -> Json:
        calls = self._context.calls
        path = calls.path("tasks/" + escape_id("task_id", self._task.task_id, f":{verb}"))
        report = {"leaseToken": str(self._task.fencing_token), "lastProgress": last}
        request_id = request_id or new_request_id()
        body = {"report": report, **fields, "requestId": request_id}
        call = Call("POST", path, body, True, request_id)
        if verb != "complete" or self._send_success is None or self._task._stop.cause is not None:
            return await calls.call(call)
        # The slot can be passed on only once, so a repeated report goes alone.
        send_success, self._send_success = self._send_success, None
        return await send_success(self, call)


def compute_retry_pause(error: SchedulerError) -> float:
    """Returns the seconds before a worker retries.

    Workers also retry permanent errors, because causes such as an expired key can be fixed.
    """
    return max(1 if error.try_again == "no" else 0.25, error.retry_after.total_seconds())
