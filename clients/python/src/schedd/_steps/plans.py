"""Says what each kind of step does, for blocking and for async jobs alike (see `effects.py`)."""

import asyncio
import contextlib
import functools
import hashlib
import re
import threading
from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Any

from schedd._batch import encode_new_task
from schedd._clock import monotonic
from schedd._durations import WaitEnd, parse_duration
from schedd._errors import SchedulerError
from schedd._generators import GENERATOR_TEXT, is_generator_function
from schedd._jobs.annotations import resolve_annotations
from schedd._jobs.codecs import Codec, TypeMismatch, build_codec
from schedd._jobs.producer import JobCall
from schedd._outcomes import (
    AttemptAborted,
    NonRetryableError,
    Snooze,
    UnknownWait,
    convert_error_to_outcome,
)
from schedd._raised import unwrap_frozen
from schedd._steps.causes import rebuild_cause
from schedd._steps.effects import Plan, Request, Work
from schedd._steps.errors import (
    InvalidStep,
    StepDeferred,
    StepFailed,
    StepPending,
    find_failed_step,
)
from schedd._steps.flow import StepFlow
from schedd._steps.guard import StepGuard
from schedd._steps.journal import StepJournal, has_ended
from schedd._steps.order import StepOrder
from schedd._steps.tickets import Ticket
from schedd._values.json_text import parse_json, serialize_json
from schedd._wire import encode
from schedd._worker.output import RunningStep
from schedd._worker.task import WorkerTask
from schedd.models import JobStep, TaskResult

# The server stores no more than this.
RESULT_BYTES_MAX = 256 * 1024
ERROR_UTF16_BYTES_MAX = 2 * 512
# A longer grace would hold a worker's slot longer in each pass of a job with parallel steps.
GRACE_SECONDS_MAX = 1.0
# An operator can fix these fields, for example by creating a queue, so they are retried.
_FIXABLE_FIELD = re.compile(r"task\.(queue|target|callbacks|payload)\b")

Act = Callable[[Ticket, str, JobStep | None], Plan]
"""Plans the part that differs between kinds, for a step with this name and this stored state."""


class StepPlans:
    """Plans the steps of one attempt."""

    def __init__(
        self,
        task: WorkerTask,
        forbids_retry: Callable[[BaseException], bool],
        guard: StepGuard,
        has_once: bool,
    ) -> None:
        self._task = task
        self._forbids_retry = forbids_retry
        self._has_once = has_once
        self._guard = guard
        self._has_begun_step = False
        self._journal = StepJournal(task._assignment.steps)
        timeout = task.record.attempt_timeout or timedelta.max
        grace_seconds = min(GRACE_SECONDS_MAX, timeout.total_seconds() / 4)
        self.order = StepOrder(self._journal, guard, grace_seconds)
        self.flow = StepFlow(self.order, task)

    @property
    def has_deferred_step(self) -> bool:
        return isinstance(self.flow.failure, StepDeferred)

    @property
    def may_repeat_pass(self) -> bool:
        """Whether the job can run again in this attempt, with the steps of the same assignment."""
        return self.has_deferred_step and not self._has_begun_step

    def end_deferred_pass(self, ticket: Ticket) -> Plan:
        """Gives threads a grace to claim their waits, once the branches of `gather` have run."""
        if isinstance(deferred := self.flow.failure, StepDeferred):
            try:
                yield from self.order.await_required_waits(ticket, deferred.step)
            except UnknownWait as error:
                self.flow.stop(error)
            except StepPending:
                pass
            else:
                self.flow.stop(deferred)

    def refuse_deferred_step(self) -> None:
        """Call this when the pass is over. Another one would miss the same waits."""
        with self.order.lock:
            if isinstance(deferred := self.flow.failure, StepDeferred) and not self._guard.is_open:
                self.flow.stop(self._guard.refuse(deferred.step))

    def take(self, given: str, kind: str, ticket: Ticket, act: Act) -> Plan:
        """Plans a whole step. It raises StepPending if the step has no answer in this pass."""
        ticket.is_wait = kind in ("SLEEP", "CALL", "SIGNAL")
        self.order.open(ticket)
        try:
            if self.flow.begin(ticket):
                try:
                    with contextlib.suppress(StepPending):
                        return (yield from self._answer(given, kind, ticket, act))
                finally:
                    self.order.dequeue(ticket)
                    self.flow.end(ticket)
            yield from self.flow.halt(ticket)
            raise StepPending
        except asyncio.CancelledError:
            self.order.note_cancel(ticket)
            raise
        finally:
            self.order.close()

    def blame(self, error: BaseException) -> Plan:
        """Tells the cluster which step's failure ends the job, so that a redrive retries it."""
        # The job may have met an unknown wait while it was handling a step's failure.
        name = None if isinstance(error, (UnknownWait, StepDeferred)) else find_failed_step(error)
        if self._journal.has_claimed(name):
            yield Request("saveStep", {"name": name, "uncaught": True})

    def run(
        self, work: functools.partial[Any], ticket: Ticket, name: str, stored: JobStep | None
    ) -> Plan:
        codec = _build_result_codec(name, work.func)
        if stored is not None and stored.state == "COMPLETED":
            return codec.load(parse_json(stored.result.encode()), "")
        # A generator would be stored as an unusable result, and a redrive would then skip the step.
        if is_generator_function(work.func):
            raise InvalidStep(name, f"its function {GENERATOR_TEXT}")
        key = hashlib.sha256(f"{self._task._assignment.step_scope}\n{name}".encode()).hexdigest()
        step = RunningStep(name, key[:32], stored.attempt_count + 1 if stored else 1)
        began = monotonic()

        def report(is_final: bool, **outcome: object) -> Plan:
            took = encode(timedelta, timedelta(seconds=monotonic() - began), "run_time")
            facts = {"name": name, "runTime": took, "log": list(step._lines)}
            request = Request("saveStep", {**facts, **outcome})
            if is_final:
                yield from self.order.store(ticket, request)
            else:
                yield request

        try:
            with self._task._output.steps.track(name, lambda: self._task._stop.cause is not None):
                value = yield Work(work, step)
        except Exception as caught:
            error = unwrap_frozen(caught)
            if not isinstance(error, Exception):
                raise
            raise (yield from self._save_failure(name, error, report)) from error
        # A function that has read the stop signal may have returned early (CLIENT-25).
        if self._task._stop.was_read:
            self._task._stop.raise_if_set()
        return (yield from _save_result(name, codec, value, report))

    def sleep(self, until: WaitEnd, ticket: Ticket, name: str, stored: JobStep | None) -> Plan:
        if stored is not None:
            return
        field = "sleepUntil" if isinstance(until, datetime) else "sleep"
        yield Request("saveStep", {"name": name, field: _encode_wait_end(until, "until")})
        raise StepPending

    def wait_for(
        self, hint: object, timeout: WaitEnd, ticket: Ticket, name: str, stored: JobStep | None
    ) -> Plan:
        codec = _build_step_codec(name, hint)
        if stored is not None:
            # A wait that has timed out is stored without a result.
            return codec.load(parse_json(stored.result.encode()), "") if stored.result else None
        field = "signalUntil" if isinstance(timeout, datetime) else "signalTimeout"
        yield Request("saveStep", {"name": name, field: _encode_wait_end(timeout, "timeout")})
        raise StepPending

    def call(self, job: JobCall[object], ticket: Ticket, name: str, stored: JobStep | None) -> Plan:
        if stored is not None:
            return job.signature.decode_result(TaskResult(data=stored.result.encode()))
        yield _build_enqueue_request(name, job, awaits_result=True)
        raise StepPending

    def enqueue(
        self, job: JobCall[object], ticket: Ticket, name: str, stored: JobStep | None
    ) -> Plan:
        if stored is not None:
            return stored.task_id
        request = _build_enqueue_request(name, job, awaits_result=False)
        try:
            return (yield from self.order.store(ticket, request))["taskId"]
        except SchedulerError as error:
            if "stepError" not in error.metadata:
                raise
            # The cluster has stored this refusal as the step's outcome.
            message = error.metadata["stepError"]
            raise StepFailed(name, message, error.code) from rebuild_cause(error.code, message)

    def _answer(self, given: str, kind: str, ticket: Ticket, act: Act) -> Plan:
        """Returns the step's result, or raises its StepFailed, once it is the step's turn."""
        try:
            value = yield from self._replay_or_act(given, kind, ticket, act)
        except StepFailed:
            yield from self.order.await_turn(ticket)
            self.order.note_answer(ticket, has_failed=True)
            raise
        yield from self.order.await_turn(ticket)
        self.order.note_answer(ticket, has_failed=False)
        return value

    def _replay_or_act(self, given: str, kind: str, ticket: Ticket, act: Act) -> Plan:
        """Only the step's own StepFailed reaches the job. Other exceptions end the attempt."""
        try:
            self._check_job(given)
            with self.order.lock:
                name, stored = self._journal.claim(given, kind, ticket)
                if stored is not None and has_ended(stored):
                    self.order.enqueue(ticket, self._journal.position_of(name))
                self.order.note_claim(name)
            if stored is None or stored.state == "RETRYING":
                self._halt_if_deferred()
                if not self._guard.is_open:
                    yield from self._await_required_waits(ticket, name)
                with self.order.lock:
                    self._halt_if_deferred()
                    self._has_begun_step = True
                yield from self.order.await_replay(ticket)
                if kind == "RUN":
                    yield from self.flow.take_slot_back(ticket)
                self._task._stop.raise_if_set()
                self._task.raise_if_stopping()
            elif stored.state == "WAITING":
                raise StepPending
            elif stored.state == "FAILED" and stored.error_type == "InvalidStep":
                raise InvalidStep(name, stored.error)
            elif stored.state == "FAILED":
                cause = rebuild_cause(stored.error_type, stored.error)
                raise StepFailed(name, stored.error, stored.error_type) from cause
            return (yield from act(ticket, name, stored))
        except StepFailed:
            raise
        except TypeMismatch as error:
            fix = "keep the type able to read stored results, for example with default values"
            why = f"its result does not fit: {error}; {fix}"
            raise self.flow.stop(InvalidStep(given, why)) from None
        except SchedulerError as error:
            raise self.flow.stop(_convert_refusal(given, error)) from None
        except (Exception, AttemptAborted) as error:
            raise self.flow.stop(error) from None

    def _await_required_waits(self, ticket: Ticket, name: str) -> Plan:
        """Lets the other branches ask for the stored waits before a new step begins (CLIENT-63).

        The branches of `gather` take turns in one thread. The later ones cannot run inside this
        step, whose caller may hold a lock or a transaction, so the step is deferred: its branch
        halts, the others show which waits the code knows, and the next pass takes the step.

        A step goes ahead unchecked if it keeps other branches from running and cannot be deferred.
        That is so for a blocking step among asyncio tasks, and for a thread or an event loop that a
        branch of `gather` has started.
        """
        if ticket.mode == "inline" and set(self.flow.list_own_tasks()) - {asyncio.current_task()}:
            return
        if not ticket.branch.has_successors:
            yield from self.order.await_required_waits(ticket, name)
        elif ticket.mode != "task" and threading.current_thread() is ticket.branch.thread:
            with self.order.lock:
                raise self.flow.fail_branch(StepDeferred(name))

    def _halt_if_deferred(self) -> None:
        """Keeps the assignment's steps current, since the next pass will replay those again."""
        if self.has_deferred_step:
            raise StepPending

    def _check_job(self, name: str) -> None:
        if self._has_once:
            raise InvalidStep(name, "a job with once has no steps; call such a job from a step")
        if self._task.record.delivery_guarantee == "AT_MOST_ONCE":
            raise InvalidStep(name, "an at-most-once job has no steps; call such a job from a step")
        # A cluster at a lower level would lose the order of outcomes, or would send no scope, so
        # that steps of different jobs would share their idempotency keys.
        if not self._task._assignment.accepts_step_sequence:
            fix = 'upgrade all nodes, then run "schedctl cluster finalize"'
            raise RuntimeError(f"steps need a cluster of 0.12.0 or later: {fix}")

    def _save_failure(self, name: str, error: Exception, report: Callable[..., Plan]) -> Plan:
        """Stores the failure of a step's function, and returns what the step raises."""
        if self._task._stop.cause is not None or isinstance(error, InvalidStep):
            return self.flow.stop(error)
        if isinstance(error, Snooze):
            return self.flow.fail_branch(error)
        is_permanent = isinstance(error, NonRetryableError) or self._forbids_retry(error)
        failed = convert_error_to_outcome(error, None).fields["failed"]
        # The server would cut a longer message, and a replay would then see another one.
        cut = failed["message"].encode("utf-16-le", "replace")[:ERROR_UTF16_BYTES_MAX]
        message, error_type = cut.decode("utf-16-le", "ignore"), failed["errorType"]
        raised = (
            StepFailed(name, message, error_type) if is_permanent else self.flow.fail_branch(error)
        )
        failure = {"message": message, "errorType": error_type, "permanent": is_permanent}
        yield from report(is_permanent, failure=failure)
        return raised


def _save_result(name: str, codec: Codec, value: object, report: Callable[..., Plan]) -> Plan:
    """Stores a result, and returns what a later attempt would read (CLIENT-41)."""
    why = "the results of a job's steps hold 256 KiB together"
    try:
        data = codec.dump(value, "")
        text = b"" if data is None else serialize_json(data)
        loaded = codec.load(parse_json(text), "")
    except Exception as error:
        why = str(error)
    else:
        try:
            if len(text) <= RESULT_BYTES_MAX:
                yield from report(True, result=text.decode())
                return loaded
        except SchedulerError as error:
            if error.metadata.get("rule") != "RESULTS_TOO_LARGE":
                raise
    advice = "a redrive goes on without the result, and runs the step only under another name"
    message = f"it has run, but its result cannot be stored: {why}; {advice}"
    failure = {"message": message, "errorType": "InvalidStep", "permanent": True}
    yield from report(True, failure=failure)
    raise InvalidStep(name, message)


def _build_result_codec(name: str, function: Callable[..., object]) -> Codec:
    hint: Any = Any
    # Some callables, such as built-in functions, cannot have annotations.
    with contextlib.suppress(TypeError):
        hint = resolve_annotations(function).get("return", Any)
    return _build_step_codec(name, hint)


def _encode_wait_end(end: WaitEnd, field: str) -> object:
    if isinstance(end, datetime):
        return encode(datetime, end, field)
    # Other bare numbers are refused for their missing unit, but zero is the same in every unit.
    span = timedelta() if end == 0 else parse_duration(end, field)
    return encode(timedelta, max(span, timedelta()), field)


def _build_step_codec(name: str, hint: object) -> Codec:
    try:
        return build_codec(hint, is_result=True)
    except TypeError as error:
        raise InvalidStep(name, f"its result cannot be stored: {error}") from None


def _build_enqueue_request(name: str, job: object, *, awaits_result: bool) -> Request:
    if not isinstance(job, JobCall) or job.name is not None or job.predecessors:
        raise InvalidStep(name, "give what job.prepare(…) returns, without named or after")
    task = encode_new_task(job.fields, "")
    return Request("enqueueStep", {"name": name, "task": task, "awaitsResult": awaits_result})


def _convert_refusal(name: str, error: SchedulerError) -> Exception:
    """Replaces a refusal that no retry would change."""
    return InvalidStep(name, error.message) if _is_never_valid(error) else error


def _is_never_valid(error: SchedulerError) -> bool:
    if "rule" in error.metadata:
        return error.metadata["rule"] not in ("OUTDATED_PAYLOAD", "CANCELLED_ABOVE")
    return any(not _FIXABLE_FIELD.match(one.field) for one in error.violations)
