"""What a worker's handler may raise, and how the end of an attempt is reported."""

import traceback
from datetime import datetime, timedelta, timezone
from typing import Literal, NamedTuple, Optional, Union

from schedd._content import Content, cut_text
from schedd._wire import Json, encode

# The server stores no more than this.
MESSAGE_BYTES_MAX = 4 * 1024
STACK_BYTES_MAX = 8 * 1024
ERROR_TYPE_BYTES_MAX = 128

AbortCause = Literal[
    "CANCELLED", "TIMED_OUT", "LEASE_LOST", "TERMINATED", "REPLACED", "WORKER_STOPPED"
]

_SENTENCES: dict[AbortCause, str] = {
    "CANCELLED": "the task was cancelled",
    "TIMED_OUT": "the attempt took longer than the task allows",
    "LEASE_LOST": "the lease was lost, or could not be renewed in time",
    "TERMINATED": "the overlap policy of the schedule ended the run",
    "REPLACED": "a later occurrence of the schedule waits for the end of this run",
    "WORKER_STOPPED": "the worker stopped before the handler had ended",
}


class NonRetryableError(Exception):
    """Fails the task for good: it becomes a dead letter."""


class RetryAfter(Exception):
    """Fails the attempt; the retry waits at least `delay`, up to 366 days."""

    def __init__(self, delay: timedelta, message: str = "try again later") -> None:
        super().__init__(message)
        encode(timedelta, delay, "delay")
        self.delay = delay


class Snooze(Exception):
    """Postpones the task by 1 second to 366 days. This attempt does not count."""

    def __init__(self, until: Union[timedelta, datetime], *, reset_attempts: bool = False) -> None:
        super().__init__("the task is put off")
        encode(datetime if isinstance(until, datetime) else timedelta, until, "until")
        self.until = until
        self.reset_attempts = reset_attempts


class AttemptAborted(BaseException):
    """The handler has to stop. Like `asyncio.CancelledError`, it passes `except Exception`."""

    def __init__(self, cause: AbortCause) -> None:
        super().__init__(_SENTENCES[cause])
        self.cause = cause


class Outcome(NamedTuple):
    """The method that reports an attempt's end, and the fields of its request."""

    verb: Literal["complete", "fail", "snooze", "release"]
    fields: Json
    wait: Optional[timedelta] = None
    """The wait that the fields ask for."""

    @property
    def counts_late(self) -> bool:
        """Whether it is worth a report even after the lease has ended."""
        return "acceptLate" in self.fields.get("completed", ())


def completed(result: Content, *, accept_late: bool = False) -> Outcome:
    data = encode(bytes, result.data, "result")
    fields = {"data": data, "contentType": result.content_type, "truncated": result.truncated}
    if accept_late:
        fields["acceptLate"] = True
    return Outcome("complete", {"completed": fields})


def snoozed(until: Union[timedelta, datetime], reset_attempts: bool) -> Outcome:
    name, hint = ("until", datetime) if isinstance(until, datetime) else ("delay", timedelta)
    fields = {name: encode(hint, until, "until"), "resetAttempts": reset_attempts}
    wait = until - datetime.now(timezone.utc) if isinstance(until, datetime) else until
    return Outcome("snooze", {"snoozed": fields}, wait)


def outcome_of_error(error: BaseException, cause: Optional[AbortCause]) -> Outcome:
    """`cause` is why the handler was told to stop, if it was."""
    if isinstance(error, Snooze):
        return snoozed(error.until, error.reset_attempts)
    # An abort surfaces as any error, but these two are the handler's own verdict.
    if isinstance(error, (NonRetryableError, RetryAfter)):
        cause = None
    stack = "".join(traceback.format_exception(type(error), error, error.__traceback__))
    delay = error.delay if isinstance(error, RetryAfter) else None
    failed = {
        "message": cut_text(_message_of(error), MESSAGE_BYTES_MAX),
        "errorType": cut_text(type(error).__name__, ERROR_TYPE_BYTES_MAX),
        # A traceback has its most telling lines last, so its beginning is cut.
        "stack": cut_text(stack[::-1], STACK_BYTES_MAX)[::-1],
        "permanent": isinstance(error, NonRetryableError),
        # Unset rather than false: nodes before 0.6.0 refuse these fields.
        "interrupted": cause == "WORKER_STOPPED" or None,
        "timedOut": cause == "TIMED_OUT" or None,
    }
    return failed_with(failed, delay)


def timed_out() -> Outcome:
    """For a handler that runs on beyond the attempt timeout."""
    return Outcome("fail", {"failed": {"message": _SENTENCES["TIMED_OUT"], "timedOut": True}})


def abandoned(lease_ttl: timedelta) -> Outcome:
    """For a handler that ignores the stop of its worker.

    Its task waits as long as its lease would have lasted, in which the process usually ends.
    """
    message = "the worker stopped, and its handler did not end when it was told to"
    return failed_with({"message": message, "interrupted": True}, lease_ttl)


def failed_with(failed: Json, wait: Optional[timedelta]) -> Outcome:
    retry_after = encode(timedelta, wait, "delay")
    return Outcome("fail", {"failed": {**failed, "retryAfter": retry_after}}, wait)


def _message_of(error: BaseException) -> str:
    try:
        return str(error) or type(error).__name__
    except Exception:
        return type(error).__name__
