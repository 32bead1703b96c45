"""Defines SchedulerError, and builds it from a node's error response."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import timedelta
from typing import Any, Literal

TryAgain = Literal["yes", "no", "sameRequestId"]


@dataclass(frozen=True)
class FieldViolation:
    """An invalid field of a request, and how to fix it."""

    field: str
    description: str
    reason: str = ""
    """A code for programs. It is `QUEUE_NOT_FOUND` for a missing queue, and otherwise empty."""


@dataclass(eq=False)
class SchedulerError(Exception):
    """The exception that every failed call raises."""

    code: str
    """The server's error code, such as `TASK_NOT_FOUND`, or one of the client's own codes.

    Those are `UNAVAILABLE` (no node answered), `DEADLINE_EXCEEDED` (a read took too long),
    `OUTCOME_UNKNOWN` (a write was sent, but no response arrived) and `CLOSED`.
    """
    message: str
    try_again: TryAgain = "no"
    """Whether to retry the call.

    `yes` means that nothing was changed, and `no` that a retry will not help. `sameRequestId` means
    that the write may have been applied, so repeat it with `request_id` to find out.
    """
    violations: Sequence[FieldViolation] = ()
    """The invalid fields, if the code is `INVALID_ARGUMENT`."""
    metadata: Mapping[str, str] = field(default_factory=dict)
    """Details from the server, such as the current etag or the name of a limit."""
    request_id: str | None = None
    """The request id, if the call was a write."""
    endpoint: str | None = None
    """The last node that was tried."""
    retry_after: timedelta = timedelta()
    """The minimum wait that the server asks for."""
    answered: bool = False
    """True if a node returned the error, false if the client raised it."""

    def __post_init__(self) -> None:
        # Pickle rebuilds an exception from `args`, for example when it leaves a process pool.
        self.args = (self.code, self.message)

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"


def invalid_argument(name: str, description: str) -> SchedulerError:
    """Builds the error for an argument that the client refuses before it sends anything."""
    violations = [FieldViolation(name, description)]
    return SchedulerError("INVALID_ARGUMENT", f"{name}: {description}", violations=violations)


def build_cancellation(request_id: str | None, try_again: TryAgain) -> SchedulerError:
    """Builds the `__cause__` for a CancelledError or KeyboardInterrupt that interrupts a call."""
    message = "the call was cancelled by its caller"
    if request_id is not None:
        message += f"; its request id is {request_id}"
    return SchedulerError("CANCELLED", message, try_again, request_id=request_id)


def parse_status(status: Mapping[str, Any]) -> SchedulerError:
    """Parses a google.rpc.Status, which is the error of a call, a batch item or an operation."""
    code = str(status.get("status", "UNKNOWN"))
    error = SchedulerError(code, str(status.get("message", "")), answered=True)
    for detail in status.get("details", ()):
        kind = detail.get("@type", "").rpartition(".")[2]
        if kind == "ErrorInfo":
            metadata = dict(detail.get("metadata", {}))
            advice = metadata.pop("try_again", "no")
            try_again: Any = advice if advice in ("yes", "sameRequestId") else "no"
            error = replace(error, code=detail["reason"], metadata=metadata, try_again=try_again)
        elif kind == "RetryInfo" and re.fullmatch(r"[\d.]+s", detail.get("retryDelay", "")):
            error.retry_after = timedelta(seconds=float(detail["retryDelay"][:-1]))
        elif kind == "BadRequest":
            error.violations = [
                FieldViolation(
                    one.get("field", ""), one.get("description", ""), one.get("reason", "")
                )
                for one in detail.get("fieldViolations", ())
            ]
    return error


def choose_final_error(last: SchedulerError, maybe_done: SchedulerError | None) -> SchedulerError:
    """Chooses the error to raise when the client stops retrying.

    `maybe_done` is the error of an earlier try that may have applied the write. In that case the
    outcome stays unknown, because a later transient error proves nothing about that try (CLIENT-2).
    """
    if maybe_done is None or last.try_again == "no":
        return last
    message = f"the write was sent, but nobody confirmed it: {maybe_done.message}"
    if last.message != maybe_done.message:
        message += f"; then: {last.message}"
    return replace(last, code="OUTCOME_UNKNOWN", message=message, try_again="sameRequestId")
