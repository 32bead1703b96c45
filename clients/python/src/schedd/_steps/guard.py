"""Knows the stored waits for signals that a job has yet to ask for (CLIENT-63).

No step begins while there is one. After a rollback, code that does not know an approval would
otherwise pay a payout that was refused.
"""

from collections.abc import Callable, Sequence

from schedd._outcomes import UnknownWait
from schedd._worker.task import WorkerTask


class StepGuard:
    """Its callers hold the lock of StepOrder."""

    def __init__(
        self, task: WorkerTask, exempt: Sequence[str], warn: Callable[[WorkerTask, str], None]
    ) -> None:
        self._task = task
        self._warn = warn
        # This maps a name to the position of the first outcome that the job saw after that wait.
        self._unclaimed = {
            wait.name: wait.position
            for wait in task._assignment.required_waits
            if not any(_matches(wait.name, one) for one in exempt)
        }

    @property
    def is_open(self) -> bool:
        return not self._unclaimed

    def has_unclaimed_wait_before(self, position: float) -> bool:
        return any(own <= position for own in self._unclaimed.values())

    def note_claim(self, name: str) -> bool:
        """Returns whether the step is one of the required waits."""
        return self._unclaimed.pop(name, None) is not None

    def refuse(self, step: str) -> UnknownWait:
        why = (
            f"this code would begin the step {step} without the job's wait for the signal "
            f"{next(iter(self._unclaimed))}; run code that has that wait, or name it in "
            "exempt_waits if it is meant to be passed"
        )
        self._warn(self._task, why)
        return UnknownWait(why)


def _matches(name: str, pattern: str) -> bool:
    return name.startswith(pattern[:-1]) if pattern.endswith("*") else name == pattern
