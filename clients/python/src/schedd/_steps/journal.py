"""What one attempt knows about its job's steps: those that are stored, and the names in use."""

import threading
from collections.abc import Sequence
from typing import Optional

from schedd._steps.errors import InvalidStep
from schedd.models import JobStep

# The server has these limits too, but would refuse a step only after its work.
STEPS_MAX = 1_000
NAME_BYTES_MAX = 200


class StepJournal:
    def __init__(self, steps: Sequence[JobStep]) -> None:
        self._lock = threading.Lock()
        self._stored = {one.name: one for one in steps}
        # This maps a name to its number of uses, and to whether the last one ran alone.
        self._uses: dict[str, tuple[int, bool]] = {}
        self._step_count = len(steps)

    def claim(self, given: str, kind: str, is_alone: bool) -> tuple[str, Optional[JobStep]]:
        """Gives a step its unique name, and finds what is stored under it."""
        if not isinstance(given, str) or not 0 < len(given.encode()) <= NAME_BYTES_MAX:
            raise InvalidStep(repr(given), f"its name must have 1 to {NAME_BYTES_MAX} bytes")
        with self._lock:
            name = self._number(given, is_alone)
            stored = self._stored.get(name)
            self._step_count += stored is None
        if self._step_count > STEPS_MAX:
            why = f"a job has at most {STEPS_MAX} steps; enqueue a job for the rest"
            raise InvalidStep(name, why)
        if stored is not None and stored.kind != kind:
            why = f"it is stored with the kind {stored.kind.lower()}"
            raise InvalidStep(name, f"{why}; give the new step another name")
        return name, stored

    def has_claimed(self, name: Optional[str]) -> bool:
        return isinstance(name, str) and name in self._uses

    def _number(self, given: str, is_alone: bool) -> str:
        """Numbers a repeated name, as in `page#2`.

        Parallel steps may be reached in another order next time, and would then get each other's
        results, so they cannot share a name.
        """
        count, was_alone = self._uses.get(given, (0, True))
        self._uses[given] = (count + 1, is_alone)
        if count == 0:
            return given
        if is_alone and was_alone:
            return self._number(f"{given}#{count + 1}", is_alone)
        raise InvalidStep(given, "parallel steps need names of their own; put an id into each")
