"""What a worker's handler is given."""

import threading
from collections.abc import Sequence
from contextvars import ContextVar
from dataclasses import dataclass
from datetime import timedelta
from functools import cached_property
from typing import Any, Optional

from schedd._content import cut_text, encode_result
from schedd._outcomes import AbortCause, AttemptAborted, NonRetryableError
from schedd._results import Progress
from schedd._worker.output import AttemptLog, AttemptOutput
from schedd.models import InFlightAttempt, Task

PROGRESS_BYTES_MAX = 1024


@dataclass(frozen=True)
class Assignment:
    task: Task
    attempt: InFlightAttempt
    idempotency_key: str = ""
    last_attempt: bool = False
    overrun_limit: Optional[timedelta] = None
    """Set if the cluster waits for a handler beyond its timeout, and accepts late successes."""


class StopSignal:
    """The request to stop, as the worker itself uses it. Handlers see it through WorkerTask."""

    def __init__(self) -> None:
        self.cause: Optional[AbortCause] = None
        self.event = threading.Event()
        # A handler that has looked at the signal may have returned early because of it (CLIENT-25).
        self.was_read = False

    def raise_if_set(self) -> None:
        if self.cause is not None:
            raise AttemptAborted(self.cause)


class WorkerTask:
    """One attempt of a task. Its methods may be called from any thread."""

    def __init__(self, assignment: Assignment) -> None:
        self.record: Task = assignment.task
        """The whole task, with its labels, metadata and undecoded payload."""
        self.task_id: str = assignment.task.task_id
        self.idempotency_key: str = assignment.idempotency_key
        """The same in all attempts; use it to deduplicate side effects."""
        self.fencing_token: int = assignment.attempt.lease_token
        """Grows with every attempt. Do not overwrite data written under a higher one."""
        self.attempt_number: int = assignment.attempt.attempt_number
        """From 1."""
        self.last_attempt: bool = assignment.last_attempt
        """A failure ends the task. False promises no other attempt: it may grow too old."""
        self._stop = StopSignal()
        self._may_overrun = bool(assignment.overrun_limit)
        self.progress: Optional[str] = None
        """The latest text of `report_progress`."""
        self._output = AttemptOutput()
        self._starts: list[Any] = []
        self.log: AttemptLog = AttemptLog(self.task_id, self._output)
        """Kept with the attempt, as in `task.log.info("read", rows=3)`."""
        self.transaction: Any = None
        """In a job with `once`: the connection whose transaction records that it is done."""

    @property
    def abort_cause(self) -> Optional[AbortCause]:
        """Why the handler has to stop, once it has to."""
        self._stop.was_read = True
        return self._stop.cause

    @abort_cause.setter
    def abort_cause(self, cause: Optional[AbortCause]) -> None:
        self._stop.cause = cause

    @property
    def aborted(self) -> threading.Event:
        """Set when the handler has to stop. A coroutine is cancelled as well."""
        self._stop.was_read = True
        return self._stop.event

    @aborted.setter
    def aborted(self, event: threading.Event) -> None:
        self._stop.event = event

    @cached_property
    def payload(self) -> Any:
        """JSON as its value, text as a string, anything else as bytes."""
        try:
            return self.record.decoded()
        except ValueError as error:
            message = f"the payload is not the {self.record.content_type} that it says it is"
            raise NonRetryableError(message) from error

    def report_progress(self, text: object = None, *, done: float = 0, total: float = 0) -> None:
        """Shows up to 1 KiB with the attempt, within a second: text, or anything else as JSON.

        `done` and `total` count the work in any unit. Leases are renewed without this call.
        """
        shown = text if isinstance(text, str) else encode_result(text).data.decode(errors="replace")
        self.progress = cut_text(shown, PROGRESS_BYTES_MAX)
        self._output.set_progress(Progress(done, total, self.progress))

    def raise_if_aborted(self) -> None:
        """Raises AttemptAborted if the handler has to stop. Call it between steps of long work."""
        if self.abort_cause is not None:
            raise AttemptAborted(self.abort_cause)

    def sleep(self, duration: timedelta) -> None:
        """Blocks like `time.sleep`, but raises AttemptAborted once the handler has to stop."""
        self.aborted.wait(duration.total_seconds())
        self.raise_if_aborted()


# The task of the handler that is running, or the tasks of its batch.
running_tasks: ContextVar[Sequence[WorkerTask]] = ContextVar("schedd_tasks", default=())


def current_task() -> WorkerTask:
    """The attempt that this code runs in. Raises LookupError outside of one."""
    task, *others = current_batch()
    if others:
        raise LookupError("a batch has several tasks: call current_batch()")
    return task


def current_batch() -> Sequence[WorkerTask]:
    """The attempts of the batch that this code runs in, in the order of its items."""
    tasks = running_tasks.get()
    if not tasks:
        raise LookupError("no task is running here: this code was not called by a worker")
    return tasks
