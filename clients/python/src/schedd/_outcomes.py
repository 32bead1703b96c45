"""Defines the exceptions that a handler may raise, and builds the reports that end an attempt."""

from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from typing import Literal, NamedTuple

from schedd._content import Content, truncate_text
from schedd._durations import Duration, parse_duration
from schedd._errors import invalid_argument
from schedd._raised import format_message, format_stack
from schedd._wire import Json, encode

# These are the server's limits for the parts of a stored error.
MESSAGE_BYTES_MAX = 4 * 1024
STACK_BYTES_MAX = 8 * 1024
ERROR_TYPE_BYTES_MAX = 128

AbortCause = Literal[
    "CANCELLED", "TIMED_OUT", "LEASE_LOST", "TERMINATED", "REPLACED", "WORKER_STOPPED"
]

# "permanent" marks an error that the job's `retry_on` does not name. "unreadable" marks a payload
# that this worker cannot decode, and that a worker of another version may be able to.
Verdict = Literal["permanent", "unreadable"]

_ABORT_MESSAGES: dict[AbortCause, str] = {
    "CANCELLED": "the task was cancelled",
    "TIMED_OUT": "the attempt took longer than the task allows",
    "LEASE_LOST": "the lease was lost, or could not be renewed in time",
    "TERMINATED": "the overlap policy of the schedule ended the run",
    "REPLACED": "a later occurrence of the schedule waits for the end of this run",
    "WORKER_STOPPED": "the worker stopped before the handler had ended",
}

_RETRY_MESSAGE = "try again later"


class NonRetryableError(Exception):
    """Fails the task without retries, which makes it a dead letter."""


class UnknownField(NonRetryableError):
    """The worker could run a job only by ignoring an argument, and gives the task back."""


class UnknownWait(NonRetryableError):
    """A job would begin a step without having asked for a stored wait, and so goes back."""


class RetryAfter(Exception):
    """Fails the attempt; the retry waits at least `delay`, up to 366 days.

    In a job, `arguments` changes the named arguments for all later attempts, and keeps the others.
    """

    def __init__(
        self,
        delay: Duration,
        message: str = _RETRY_MESSAGE,
        *,
        arguments: Mapping[str, object] | None = None,
    ) -> None:
        super().__init__(message)
        if arguments is not None and not isinstance(arguments, Mapping):
            raise invalid_argument("arguments", 'give them by name, as in {"start": 7}')
        self.arguments = arguments
        self.delay = parse_duration(delay, "delay") if isinstance(delay, str) else delay
        encode(timedelta, self.delay, "delay")


class Snooze(Exception):
    """Postpones the task by 1 second to 366 days, without using up an attempt."""

    def __init__(self, until: Duration | datetime, *, reset_attempts: bool = False) -> None:
        super().__init__("the task is put off")
        self.until = parse_duration(until, "until") if isinstance(until, str) else until
        encode(datetime if isinstance(until, datetime) else timedelta, self.until, "until")
        self.reset_attempts = reset_attempts


class Suspension(Snooze):
    """Ends the attempt of a job that waits for a sleep or a call. The server sets the time."""

    def __init__(self) -> None:
        super().__init__(timedelta())


class AttemptAborted(BaseException):
    """The handler has to stop. Like CancelledError, it is not caught by `except Exception`."""

    def __init__(self, cause: AbortCause) -> None:
        super().__init__(_ABORT_MESSAGES[cause])
        self.cause = cause


class Outcome(NamedTuple):
    """The method that reports an attempt's end, and the fields of its request."""

    verb: Literal["complete", "fail", "snooze", "release"]
    fields: Json
    wait: timedelta | None = None
    """The retry or snooze delay that `fields` requests."""

    @property
    def is_accepted_late(self) -> bool:
        """Whether the server accepts this outcome even after the lease has ended."""
        return "acceptLate" in self.fields.get("completed", ())


def build_success(result: Content, *, accept_late: bool = False) -> Outcome:
    data = encode(bytes, result.data, "result")
    fields = {"data": data, "contentType": result.content_type, "truncated": result.truncated}
    if accept_late:
        fields["acceptLate"] = True
    return Outcome("complete", {"completed": fields})


def build_snooze(until: timedelta | datetime, reset_attempts: bool) -> Outcome:
    name, hint = ("until", datetime) if isinstance(until, datetime) else ("delay", timedelta)
    fields = {name: encode(hint, until, "until"), "resetAttempts": reset_attempts}
    wait = until - datetime.now(UTC) if isinstance(until, datetime) else until
    return Outcome("snooze", {"snoozed": fields}, wait)


def convert_error_to_outcome(
    error: BaseException, cause: AbortCause | None, verdict: Verdict | None = None
) -> Outcome:
    """Builds the report for an exception. `cause` is set if the attempt was aborted."""
    if isinstance(error, Suspension):
        return Outcome("snooze", {"snoozed": {"awaitsSteps": True}})
    if isinstance(error, Snooze):
        return build_snooze(error.until, error.reset_attempts)
    # After an abort, any exception is assumed to result from the abort, except for these two, which
    # the handler raises deliberately.
    if isinstance(error, (NonRetryableError, RetryAfter)):
        cause = None
    stack = format_stack(error)
    delay = error.delay if isinstance(error, RetryAfter) else None
    # `raise RetryAfter(delay) from error` says only when to retry. What went wrong is its cause.
    is_bare = isinstance(error, RetryAfter) and error.args == (_RETRY_MESSAGE,)
    named = error.__cause__ if is_bare and error.__cause__ is not None else error
    failed = {
        "message": truncate_text(format_message(named), MESSAGE_BYTES_MAX),
        "errorType": truncate_text(type(named).__name__, ERROR_TYPE_BYTES_MAX),
        # The most useful lines of a traceback come last, so its beginning is cut off.
        "stack": truncate_text(stack[::-1], STACK_BYTES_MAX)[::-1],
        "permanent": isinstance(error, NonRetryableError) or (verdict is not None and not cause),
        "unreadable": verdict == "unreadable" or isinstance(error, UnknownWait) or None,
        "interrupted": cause == "WORKER_STOPPED" or None,
        "leaseLost": cause == "LEASE_LOST" or None,
        "timedOut": cause == "TIMED_OUT" or None,
    }
    return build_failure(failed, delay)


def build_abandoned_outcome(lease_ttl: timedelta) -> Outcome:
    """Builds the report for a handler that keeps running although its worker has stopped.

    The retry is delayed by the length of a lease, by which time the process has usually exited.
    """
    message = "the worker stopped, and its handler did not end when it was told to"
    return build_failure({"message": message, "interrupted": True}, lease_ttl)


def build_failure(failed: Json, wait: timedelta | None) -> Outcome:
    retry_after = encode(timedelta, wait, "delay")
    return Outcome("fail", {"failed": {**failed, "retryAfter": retry_after}}, wait)
