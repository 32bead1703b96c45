"""The exceptions of a job's steps."""

from datetime import timedelta

from schedd._outcomes import NonRetryableError, Snooze
from schedd._raised import list_grouped

# An exception's causes and members are searched to this depth, since they may be circular.
DEPTH_MAX = 5


class StepFailed(NonRetryableError):
    """A step has failed for good. If the job does not catch this, it becomes a dead letter.

    Its `__cause__` is the real exception at first. Later passes rebuild that from `error_type` and
    `message`, so a job may choose only by those two.
    """

    def __init__(self, step: str, message: str, error_type: str = "") -> None:
        super().__init__(step, message, error_type)
        self.step = step
        self.message = message
        self.error_type = error_type
        """The class name of the last exception, or a code such as CANCELLED or TASK_EXISTS."""

    def __str__(self) -> str:
        return f"the step {self.step} has failed: {self.message}"


class InvalidStep(NonRetryableError):
    """A mistake in the use of steps. It makes the job a dead letter, and cannot be caught."""

    def __init__(self, step: str, why: str) -> None:
        super().__init__(step, why)
        self.step = step

    def __str__(self) -> str:
        return f"the step {self.step} is invalid: {self.args[1]}"


class StepPending(BaseException):
    """A step has no answer in this attempt. `except Exception` does not catch this."""


class StepDeferred(Snooze):
    """Ends a pass in which a branch of `gather` had a new step while a stored wait was unclaimed.

    The worker usually catches this, and begins the next pass at once, in the same attempt.
    """

    def __init__(self, step: str) -> None:
        super().__init__(timedelta(seconds=1))
        self.step = step


def find_failed_step(error: BaseException | None, depth: int = DEPTH_MAX) -> str | None:
    """Returns the name of the step whose failure has led to the exception, if one has."""
    if isinstance(error, (StepFailed, InvalidStep)):
        return error.step
    if error is None or depth == 0:
        return None
    inner = (error.__cause__ or error.__context__, *list_grouped(error))
    return next(filter(None, (find_failed_step(one, depth - 1) for one in inner)), None)
