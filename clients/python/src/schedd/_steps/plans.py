"""Says what each kind of step does, for blocking and for async jobs alike.

A plan is a generator that does no I/O. It yields a request to send or a function to call, and gets
back the result or the exception. `runner.py` carries plans out.
"""

import contextlib
import functools
import hashlib
import re
from collections.abc import Callable, Generator
from datetime import datetime, timedelta
from typing import Any, NamedTuple, Optional, Union

from schedd._batch import encode_new_task
from schedd._clock import monotonic
from schedd._durations import Duration, parse_duration
from schedd._errors import SchedulerError
from schedd._jobs.annotations import resolve_annotations
from schedd._jobs.codecs import Codec, TypeMismatch, build_codec
from schedd._jobs.producer import JobCall
from schedd._outcomes import AttemptAborted, NonRetryableError, Snooze, convert_error_to_outcome
from schedd._steps.errors import InvalidStep, StepFailed, StepPending, find_failed_step
from schedd._steps.journal import StepJournal
from schedd._values.json_text import parse_json, serialize_json
from schedd._wire import Json, encode
from schedd._worker.output import RunningStep
from schedd._worker.task import WorkerTask
from schedd.models import JobStep, TaskResult

# The server stores no more than this.
RESULT_BYTES_MAX = 256 * 1024
ERROR_CHARACTERS_MAX = 512
# An operator can fix these fields, for example by creating a queue, so they are retried.
_FIXABLE_FIELD = re.compile(r"task\.(queue|target|callbacks|payload)\b")


class Request(NamedTuple):
    verb: str
    fields: Json


class Work(NamedTuple):
    function: Callable[[], object]
    step: RunningStep


Plan = Generator[Union[Request, Work], Any, Any]
Act = Callable[[str, Optional[JobStep]], Plan]
"""Plans the part that differs between kinds, for a step with this name and this stored state."""


class StepPlans:
    """Plans the steps of one attempt."""

    def __init__(
        self, task: WorkerTask, forbids_retry: Callable[[BaseException], bool], has_once: bool
    ) -> None:
        self.stop: Optional[BaseException] = None
        """The exception with which a step has ended the attempt, whatever the job does."""
        self._task = task
        self._forbids_retry = forbids_retry
        self._has_once = has_once
        self._journal = StepJournal(task._assignment.steps)

    def fail(self, error: BaseException) -> StepPending:
        """Ends the attempt with this exception, and lets no further step begin."""
        if self.stop is None:
            self.stop = error
        return StepPending()

    def take(self, given: str, kind: str, is_alone: bool, act: Act) -> Plan:
        """Plans a whole step. Only its own StepFailed reaches the job as an Exception."""
        try:
            self._check_job(given)
            name, stored = self._journal.claim(given, kind, is_alone)
            if stored is None or stored.state == "RETRYING":
                self._task._stop.raise_if_set()
                self._task.raise_if_stopping()
            elif stored.state == "WAITING":
                raise StepPending
            elif stored.state == "FAILED" and stored.error_type == "InvalidStep":
                raise InvalidStep(name, stored.error)
            elif stored.state == "FAILED":
                raise StepFailed(name, stored.error, stored.error_type)
            return (yield from act(name, stored))
        except StepFailed:
            raise
        except TypeMismatch as error:
            raise self.fail(InvalidStep(given, f"its result does not fit: {error}")) from None
        except SchedulerError as error:
            is_final = _is_never_valid(error)
            raise self.fail(InvalidStep(given, error.message) if is_final else error) from None
        except (Exception, AttemptAborted) as error:
            raise self.fail(error) from None

    def blame(self, error: BaseException) -> Plan:
        """Tells the cluster which step's failure ends the job, so that a redrive retries it."""
        name = find_failed_step(error)
        if self._journal.has_claimed(name):
            yield Request("saveStep", {"name": name, "uncaught": True})

    def run(self, work: "functools.partial[Any]", name: str, stored: Optional[JobStep]) -> Plan:
        codec = _build_result_codec(name, work.func)
        if stored is not None and stored.state == "COMPLETED":
            return codec.load(parse_json(stored.result.encode()), "")
        key = hashlib.sha256(f"{self._task._assignment.step_scope}\n{name}".encode()).hexdigest()
        step = RunningStep(name, key[:32], stored.attempt_count + 1 if stored else 1)
        began = monotonic()

        def report(**outcome: object) -> Request:
            took = encode(timedelta, timedelta(seconds=monotonic() - began), "run_time")
            facts = {"name": name, "runTime": took, "log": list(step._lines)}
            return Request("saveStep", {**facts, **outcome})

        try:
            with self._task._output.steps.track(name, lambda: self._task._stop.cause is not None):
                value = yield Work(work, step)
        except Exception as error:
            raise (yield from self._save_failure(name, error, report)) from error
        # A function that has read the stop signal may have returned early (CLIENT-25).
        if self._task._stop.was_read:
            self._task._stop.raise_if_set()
        return (yield from _save_result(name, codec, value, report))

    def sleep(self, until: Union[Duration, datetime], name: str, stored: Optional[JobStep]) -> Plan:
        if stored is not None:
            return
        if isinstance(until, datetime):
            time = {"sleepUntil": encode(datetime, until, "until")}
        else:
            span = max(until, timedelta()) if isinstance(until, timedelta) else until
            time = {"sleep": encode(timedelta, parse_duration(span, "until"), "until")}
        yield Request("saveStep", {"name": name, **time})
        raise StepPending

    def call(self, job: JobCall[object], name: str, stored: Optional[JobStep]) -> Plan:
        if stored is not None:
            return job.signature.decode_result(TaskResult(data=stored.result.encode()))
        yield _build_enqueue_request(name, job, awaits_result=True)
        raise StepPending

    def enqueue(self, job: JobCall[object], name: str, stored: Optional[JobStep]) -> Plan:
        if stored is not None:
            return stored.task_id
        return (yield _build_enqueue_request(name, job, awaits_result=False))["taskId"]

    def _check_job(self, name: str) -> None:
        if self._has_once:
            raise InvalidStep(name, "a job with once has no steps; call such a job from a step")
        if self._task.record.delivery_guarantee == "AT_MOST_ONCE":
            raise InvalidStep(name, "an at-most-once job has no steps; call such a job from a step")
        if not self._task._assignment.step_scope:
            when = 'after "schedctl cluster finalize"'
            raise RuntimeError(f"steps need a cluster of 0.10.0 or later, {when}")

    def _save_failure(self, name: str, error: Exception, report: Callable[..., Request]) -> Plan:
        """Stores the failure of a step's function, and returns what the step raises."""
        if self._task._stop.cause is not None or isinstance(error, (Snooze, InvalidStep)):
            return self.fail(error)
        is_permanent = isinstance(error, NonRetryableError) or self._forbids_retry(error)
        failed = convert_error_to_outcome(error, None).fields["failed"]
        message, error_type = failed["message"][:ERROR_CHARACTERS_MAX], failed["errorType"]
        raised = StepFailed(name, message, error_type) if is_permanent else self.fail(error)
        failure = {"message": message, "errorType": error_type, "permanent": is_permanent}
        yield report(failure=failure)
        return raised


def _save_result(name: str, codec: Codec, value: object, report: Callable[..., Request]) -> Plan:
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
                yield report(result=text.decode())
                return loaded
        except SchedulerError as error:
            if error.metadata.get("rule") != "RESULTS_TOO_LARGE":
                raise
    message = f"it has run, but its result cannot be stored: {why}"
    yield report(failure={"message": message, "errorType": "InvalidStep", "permanent": True})
    raise InvalidStep(name, message)


def _build_result_codec(name: str, function: Callable[..., object]) -> Codec:
    hint: Any = Any
    # Some callables, such as built-in functions, cannot have annotations.
    with contextlib.suppress(TypeError):
        hint = resolve_annotations(function).get("return", Any)
    try:
        return build_codec(hint, is_result=True)
    except TypeError as error:
        raise InvalidStep(name, f"its result cannot be stored: {error}") from None


def _build_enqueue_request(name: str, job: object, *, awaits_result: bool) -> Request:
    if not isinstance(job, JobCall) or job.name is not None or job.predecessors:
        raise InvalidStep(name, "give what job.prepare(…) returns, without named or after")
    task = encode_new_task(job.fields, "")
    return Request("enqueueStep", {"name": name, "task": task, "awaitsResult": awaits_result})


def _is_never_valid(error: SchedulerError) -> bool:
    if "rule" in error.metadata:
        return error.metadata["rule"] not in ("OUTDATED_PAYLOAD", "CANCELLED_ABOVE")
    return any(not _FIXABLE_FIELD.match(one.field) for one in error.violations)
