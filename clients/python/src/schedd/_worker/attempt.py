"""One attempt on a worker: keeps its lease, runs its handler, and reports until a node has heard.

The worker trusts a lease from when its request was SENT, and less long than the server keeps it, so
a handler is told to stop before another worker can get its task (CLIENT-10).
"""

import asyncio
import math
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any, Optional

from schedd._async.calls import AsyncCalls, new_request_id
from schedd._errors import SchedulerError
from schedd._outcomes import AbortCause, AttemptAborted, Outcome, abandoned, timed_out
from schedd._retries import segment
from schedd._wire import Json
from schedd._worker.fallback import FALLBACKS_MAX, fallback_for
from schedd._worker.handlers import Handlers, outcome_of
from schedd._worker.task import Assignment, WorkerTask

# Only the answer to a heartbeat tells of a cancellation, so they come this often for long leases.
HEARTBEAT_SECONDS_MAX = 5.0
# The first heartbeat shows the task as RUNNING; for a shorter attempt that is not worth a write.
HEARTBEAT_SECONDS_MIN = 1.0
# The share of a lease that is left for a handler to stop in.
MARGIN_SHARE = 0.1
# A node before 0.6.0 does not time an attempt out by itself. It hears of a handler that goes on
# this long after its timeout.
TIMEOUT_GRACE_SECONDS = 0.25
# A handler that still runs this long after it was told to stop is overdue.
OVERDUE_SECONDS = 5

RELEASED = Outcome("release", {})

_ENDED = ("STALE_LEASE", "SESSION_NOT_FOUND", "TASK_NOT_FOUND")
_STOP_REASONS: dict[str, AbortCause] = {
    "REVOCATION_REASON_CANCELLED": "CANCELLED",
    "REVOCATION_REASON_TERMINATED": "TERMINATED",
    "REVOCATION_REASON_REPLACED": "REPLACED",
    "REVOCATION_REASON_TIMED_OUT": "TIMED_OUT",
}


@dataclass(frozen=True)
class AttemptContext:
    calls: AsyncCalls
    handlers: Handlers
    lease_seconds: float
    on_error: Callable[[SchedulerError], None]


class WorkerAttempt:
    def __init__(self, context: AttemptContext, assignment: Assignment, asked: float) -> None:
        """`asked` is when the request for the lease was first sent, on the monotonic clock."""
        self._context = context
        self._task = WorkerTask(assignment)
        self._renewed = asked
        # Not the attempt's `deadline_time`: that is by another clock, and includes time to report.
        timeout = assignment.task.attempt_timeout
        self._times_out = time.monotonic() + (timeout.total_seconds() if timeout else math.inf)
        self._handling: Optional[asyncio.Task[Outcome]] = None
        self._alarm: Optional[asyncio.TimerHandle] = None
        self._overdue_alarm: Optional[asyncio.TimerHandle] = None
        self._abandoned: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        # The lease has ended, so there is nothing to renew, and only a success to report.
        self._is_revoked = False
        # The outcome does not count, but its report frees the task's place in the queue's limits.
        self._is_cancelled = False
        self.is_overdue = False

    async def run(self) -> None:
        # An answer that was long on its way may name a lease that has passed to another worker.
        while time.monotonic() - self._renewed > self._context.lease_seconds / 2:
            await self._heartbeat()
            if self._task._stop.cause is not None:
                if not self._is_revoked:
                    await self.release()
                return
        self._handling = asyncio.ensure_future(outcome_of(self._context.handlers, self._task))
        keeping = asyncio.ensure_future(self._keep_lease())
        self._set_alarm()
        try:
            outcome = await self._await_outcome(self._handling)
            if outcome is not None and (outcome.counts_late or not self._is_revoked):
                await self._report_end(outcome)
            keeping.cancel()
            # A handler that outlives its attempt keeps its slot.
            await self._until_ended(self._handling, None)
        finally:
            for pending in (keeping, self._alarm, self._overdue_alarm):
                if pending is not None:
                    pending.cancel()

    async def release(self) -> None:
        """Gives the task back without using up an attempt."""
        await self._report_end(RELEASED)

    def abort(self, cause: AbortCause) -> None:
        if self._task._stop.cause is not None or (self._handling and self._handling.done()):
            return
        self._task._stop.cause = cause
        self._task._stop.event.set()
        if self._handling is not None:
            self._handling.cancel()
            loop = asyncio.get_running_loop()
            self._overdue_alarm = loop.call_later(OVERDUE_SECONDS, self._on_overdue, cause)

    def abandon(self) -> None:
        """Stops waiting for the handler. Left to expire, the lease would use up an attempt."""
        self._abandoned.set_result(None)

    def _on_overdue(self, cause: AbortCause) -> None:
        if self._handling is None or self._handling.done():
            return
        self.is_overdue = True
        message = (
            f"the handler of task {self._task.task_id} still runs {OVERDUE_SECONDS} s after it was "
            f"told to stop ({AttemptAborted(cause)}), and takes up a slot until it ends: call "
            "task.raise_if_aborted() between its steps"
        )
        self._context.on_error(SchedulerError("HANDLER_OVERDUE", message))

    def _set_alarm(self) -> None:
        if self._alarm is not None:
            self._alarm.cancel()
        trusted = self._renewed + self._context.lease_seconds * (1 - MARGIN_SHARE)
        cause: AbortCause = "LEASE_LOST" if trusted < self._times_out else "TIMED_OUT"
        seconds = min(trusted, self._times_out) - time.monotonic()
        self._alarm = asyncio.get_running_loop().call_later(seconds, self.abort, cause)

    async def _keep_lease(self) -> None:
        interval = min(self._context.lease_seconds / 3, HEARTBEAT_SECONDS_MAX)
        is_first = True
        while not self._is_revoked:
            await asyncio.sleep(min(HEARTBEAT_SECONDS_MIN, self._seconds_to_renewal(interval)))
            if is_first or self._task._output.has_news or self._seconds_to_renewal(interval) <= 0:
                is_first = False
                await self._heartbeat()
                self._set_alarm()

    def _seconds_to_renewal(self, interval: float) -> float:
        return self._renewed + interval - time.monotonic()

    async def _heartbeat(self) -> None:
        sent, news = time.monotonic(), self._task._output.news()
        try:
            answer = await self._send("heartbeat", {"progress": news.json}, None)
        except SchedulerError as error:
            if error.code == "INVALID_ARGUMENT" and self._task._output.keep_to_text():
                await self._heartbeat()
                return
            if error.code not in _ENDED:
                await self._back_off(error)
                return
            self._is_revoked = True
            is_timeout = error.metadata.get("stop_reason") == "TIMED_OUT"
            self.abort("TIMED_OUT" if is_timeout else "LEASE_LOST")
            return
        # The answer's own time shrinks towards the attempt's timeout, which has its own alarm.
        self._renewed = sent
        self._task._output.confirm(news)
        cause = _STOP_REASONS.get(answer.get("stopReason", ""))
        if cause is not None or answer.get("cancelRequested"):
            self._is_cancelled = cause not in ("REPLACED", "TIMED_OUT")
            self._is_revoked = answer.get("leaseTtl") is None
            self.abort(cause or "CANCELLED")

    async def _await_outcome(self, handling: "asyncio.Task[Outcome]") -> Optional[Outcome]:
        """None: there is nothing to report, since a cancelled task has to keep its place."""
        seconds = self._times_out + TIMEOUT_GRACE_SECONDS - time.monotonic()
        # A cluster that waits for the handler ends the attempt by itself if that takes too long.
        is_unbounded = self._task._may_overrun or math.isinf(seconds)
        await self._until_ended(handling, None if is_unbounded else seconds)
        if handling.cancelled():
            # It was aborted before its first step, so the handler was never called.
            return RELEASED
        if handling.done():
            return handling.result()
        if self._is_cancelled:
            return None
        lease_ttl = timedelta(seconds=self._context.lease_seconds)
        return abandoned(lease_ttl) if self._abandoned.done() else timed_out()

    async def _until_ended(
        self, handling: "asyncio.Task[Outcome]", seconds: Optional[float]
    ) -> None:
        either: list[asyncio.Future[Any]] = [handling, self._abandoned]
        await asyncio.wait(either, timeout=seconds, return_when=asyncio.FIRST_COMPLETED)

    async def _report_end(self, outcome: Outcome) -> None:
        for fallbacks_left in range(FALLBACKS_MAX, -1, -1):
            refusal = await self._report(outcome)
            if refusal is None:
                return
            fallback = fallback_for(outcome, refusal.message) if fallbacks_left else None
            change = fallback.change if fallback else "its lease will expire"
            what = f"the outcome of task {self._task.task_id} was refused ({refusal.message})"
            self._context.on_error(replace(refusal, message=f"{what}, so {change}"))
            if fallback is None:
                return
            outcome = fallback.outcome

    async def _report(self, outcome: Outcome) -> Optional[SchedulerError]:
        """Outlasts any outage. Returns the error if a node refuses the report as invalid."""
        request_id = new_request_id()
        output = self._task._output
        last = output.news().json if output.has_news else None
        while True:
            try:
                await self._send(outcome.verb, outcome.fields, request_id, last)
                return None
            except SchedulerError as error:
                if error.code == "INVALID_ARGUMENT" and last is not None:
                    # Nodes before 0.6.0 do not know the field, and the outcome matters more.
                    last, request_id = None, new_request_id()
                    continue
                if error.code == "INVALID_ARGUMENT":
                    return error
                if error.code in _ENDED:
                    # A node that has cancelled the attempt, or timed it out, is expected to say so.
                    if not self._is_cancelled and self._task._stop.cause != "TIMED_OUT":
                        self._context.on_error(error)
                    return None
                # Any other refusal, such as that of an expired key, may pass.
                await self._back_off(error)

    async def _back_off(self, error: SchedulerError) -> None:
        self._context.on_error(error)
        await asyncio.sleep(pause_after(error))

    async def _send(
        self, verb: str, fields: Json, request_id: Optional[str], last: Optional[Json] = None
    ) -> Json:
        calls = self._context.calls
        path = calls.path("tasks/" + segment("task_id", self._task.task_id, f":{verb}"))
        report = {"leaseToken": str(self._task.fencing_token), "lastProgress": last}
        return await calls.write(path, {"report": report, **fields}, request_id)


def pause_after(error: SchedulerError) -> float:
    """The seconds before a worker asks again. Even a refusal may pass, as when a key is renewed."""
    return max(1 if error.try_again == "no" else 0.25, error.retry_after.total_seconds())
