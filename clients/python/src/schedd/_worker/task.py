"""Defines WorkerTask, the argument of a worker's handler."""

import threading
from collections.abc import Callable, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Any

from schedd import _celery_names
from schedd._content import encode_result, truncate_text
from schedd._durations import Duration, parse_duration
from schedd._outcomes import AbortCause, AttemptAborted, NonRetryableError, Verdict
from schedd._results import Progress
from schedd._worker.output import AttemptLog, AttemptOutput
from schedd._worker.slots import HeldSlot
from schedd.models import InFlightAttempt, JobStep, Task

PROGRESS_BYTES_MAX = 1024


@dataclass(frozen=True)
class RequiredWait:
    """A stored wait for a signal, which the job began before it saw the outcome at `position`."""

    name: str
    position: int = 0


@dataclass(frozen=True)
class Assignment:
    task: Task
    attempt: InFlightAttempt
    idempotency_key: str = ""
    last_attempt: bool = False
    may_lease_next: bool = False
    input_form: str = ""
    may_ignore_fields: bool = False
    lost_worker_count: int = 0
    """The number of attempts in a row, just before this one, that have lost their worker."""
    steps: Sequence[JobStep] = ()
    required_waits: Sequence[RequiredWait] = ()
    step_scope: str = ""
    accepts_step_sequence: bool = False

    @property
    def comparable_form(self) -> str:
        """The input's form, or "" for a step of a chain that another language has created.

        Such a step may use only a part of the previous result, and no worker here has its form.
        """
        is_step = self.task.content_type == "application/vnd.schedd.chained"
        return "" if is_step and "schedd/form-language" in self.task.metadata else self.input_form


class StopSignal:
    """The request to abort an attempt. Handlers read it through WorkerTask, which records that."""

    def __init__(self) -> None:
        self.cause: AbortCause | None = None
        self.event = threading.Event()
        # A handler that has looked at the signal may have returned early because of it (CLIENT-25).
        self.was_read = False
        self._listener: Callable[[AbortCause], None] | None = None

    def set(self, cause: AbortCause) -> None:
        self.cause = cause
        self.event.set()
        if self._listener is not None:
            self._listener(cause)

    def listen(self, listener: Callable[[AbortCause], None]) -> None:
        """Calls `listener` when the signal is set, or at once if it is set already."""
        self._listener = listener
        if self.cause is not None:
            listener(self.cause)

    def raise_if_set(self) -> None:
        if self.cause is not None:
            raise AttemptAborted(self.cause)


class WorkerTask:
    """One attempt of a task. Its methods may be called from any thread."""

    if not TYPE_CHECKING:
        __getattr__ = _celery_names.build_getattr(_celery_names.TASK)

    def __init__(
        self,
        assignment: Assignment,
        output: AttemptOutput | None = None,
        stopping: threading.Event | None = None,
    ) -> None:
        self._assignment = assignment
        self.record: Task = assignment.task
        """The whole task, with its labels, metadata and undecoded payload."""
        self.task_id: str = assignment.task.task_id
        self.idempotency_key: str = assignment.idempotency_key
        """A key that is the same in all attempts. Use it to deduplicate side effects."""
        self.fencing_token: int = assignment.attempt.lease_token
        """A number that grows with every attempt. Never overwrite data that has a higher one."""
        self.attempt_number: int = assignment.attempt.attempt_number
        """The number of this attempt, starting at 1."""
        self.last_attempt: bool = assignment.last_attempt
        """True if a failure ends the task. If False, the task may still get too old to retry."""
        self.stopping: threading.Event = stopping or threading.Event()
        """An event that is set as soon as the worker begins to shut down.

        The handler may still run until the stop timeout. A long one can save its place and call
        `raise_if_stopping`. If it returns instead, the task is completed.
        """
        self._stop = StopSignal()
        self.progress: str | None = None
        """The latest text of `report_progress`."""
        self._output = output or AttemptOutput()
        # This is the job's payload. For a step of a chain, it is replaced by the previous result.
        self._input = assignment.task.payload
        self._has_input = True
        # The job layer records here how an exception is to be reported, should it end the attempt.
        # It does not wrap the exception, so that the report has its own type and traceback.
        self._verdict: tuple[BaseException, Verdict] | None = None
        self._starts: list[Any] = []
        # A job that may take steps has its StepRunner here. Each stored step restarts the timeout.
        self._steps: Any = None
        self._renew_timeout: Callable[[], None] = lambda: None
        # A job process has none, because it cannot run another task meanwhile.
        self._slot: HeldSlot | None = None
        policy = assignment.task.retry_policy
        self._has_one_attempt = policy is not None and policy.max_attempts == 1
        # A job whose arguments `RetryAfter` can change sets this blocking function.
        self._store_arguments: Callable[[WorkerTask, Mapping[str, object]], None] | None = None
        self.log: AttemptLog = AttemptLog(self.task_id, self._output)
        """The log that is stored with the attempt, as in `task.log.info("read", rows=3)`."""
        self.transaction: Any = None
        """For a job with `once`, the connection whose transaction marks the job as done."""

    @property
    def abort_cause(self) -> AbortCause | None:
        """Why the handler has to stop, or None if it may continue."""
        self._stop.was_read = True
        return self._stop.cause

    @abort_cause.setter
    def abort_cause(self, cause: AbortCause | None) -> None:
        self._stop.cause = cause

    @property
    def aborted(self) -> threading.Event:
        """An event that is set when the handler has to stop. A coroutine is also cancelled."""
        self._stop.was_read = True
        return self._stop.event

    @aborted.setter
    def aborted(self, event: threading.Event) -> None:
        self._stop.event = event

    @cached_property
    def payload(self) -> Any:
        """The payload, decoded by its content type to a JSON value, a string or bytes."""
        try:
            return self.record.decoded()
        except ValueError as error:
            message = f"the payload is not the {self.record.content_type} that it says it is"
            raise NonRetryableError(message) from error

    def report_progress(self, text: object = None, *, done: float = 0, total: float = 0) -> None:
        """Reports progress, which appears with the attempt within a second.

        `text` is a string or a value to encode as JSON, and is cut to 1 KiB. `done` and `total`
        count the work in any unit. Leases are renewed whether or not you call this.
        """
        shown = text if isinstance(text, str) else encode_result(text).data.decode(errors="replace")
        self.progress = truncate_text(shown, PROGRESS_BYTES_MAX)
        self._output.set_progress(Progress(done, total, self.progress))

    def raise_if_aborted(self) -> None:
        """Raises AttemptAborted if the handler has to stop. Call it between steps of long work."""
        if self.abort_cause is not None:
            raise AttemptAborted(self.abort_cause)

    def raise_if_stopping(self) -> None:
        """Hands the task to another worker if this one is stopping. That uses up no attempt."""
        if self.stopping.is_set():
            raise AttemptAborted("WORKER_STOPPED")

    def sleep(self, duration: Duration) -> None:
        """Blocks like `time.sleep`, but raises AttemptAborted once the handler has to stop."""
        self.aborted.wait(parse_duration(duration, "duration").total_seconds())
        self.raise_if_aborted()


# The task of the handler that is running, or the tasks of its batch.
running_tasks: ContextVar[Sequence[WorkerTask]] = ContextVar("schedd_tasks", default=())


def in_job() -> bool:
    """Returns whether a worker has called this code, as part of a job or of a plain handler."""
    return bool(running_tasks.get())


def current_task() -> WorkerTask:
    """Returns the attempt that the calling code runs in. Raises LookupError outside a handler."""
    task, *others = current_batch()
    if others:
        raise LookupError("a batch has several tasks: call current_batch()")
    return task


def current_batch() -> Sequence[WorkerTask]:
    """Returns the attempts of the running batch, in the order of its items."""
    tasks = running_tasks.get()
    if not tasks:
        why = "this code was not called by a worker, which in_job() tells you"
        raise LookupError(f"no task is running here: {why}")
    return tasks
