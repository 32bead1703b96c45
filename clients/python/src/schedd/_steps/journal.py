"""What one attempt knows about its job's steps: those that are stored, and the names in use."""

import math
from collections.abc import Sequence

from schedd._steps.errors import InvalidStep
from schedd._steps.tickets import Ticket
from schedd.models import JobStep

# The server has these limits too, but would refuse a step only after its work.
STEPS_MAX = 1_000
NAME_BYTES_MAX = 200


class StepJournal:
    """Its callers hold the lock of StepOrder."""

    def __init__(self, steps: Sequence[JobStep]) -> None:
        self.stored_count = self.step_count = len(steps)
        self._list = steps
        self._positions = {one.name: at for at, one in enumerate(steps)}
        # This maps a name to its number of uses, and to the last of them.
        self._uses: dict[str, tuple[int, Ticket]] = {}
        # The job has got past the steps that it asked for in this turn, so their names are free.
        self._passed_turn = -1
        self._failed_turn = -1

    def claim(self, given: str, kind: str, ticket: Ticket) -> tuple[str, JobStep | None]:
        """Gives a step its unique name, and finds what is stored under it."""
        if not isinstance(given, str) or not 0 < len(given.encode()) <= NAME_BYTES_MAX:
            raise InvalidStep(repr(given), f"its name must have 1 to {NAME_BYTES_MAX} bytes")
        if kind == "SIGNAL" and given in self._uses:
            why = "a signal needs a name of its own, which its sender knows; put the round into it"
            raise InvalidStep(given, why)
        name = self._number(given, ticket)
        stored = self._list[self._positions[name]] if name in self._positions else None
        self.step_count += stored is None
        if self.step_count > STEPS_MAX:
            why = f"a job has at most {STEPS_MAX} steps; enqueue a job for the rest"
            raise InvalidStep(name, why)
        if stored is not None and stored.kind != kind:
            why = f"it is stored with the kind {stored.kind.lower()}"
            raise InvalidStep(name, f"{why}; give the new step another name")
        return name, stored

    def has_claimed(self, name: str | None) -> bool:
        return isinstance(name, str) and name in self._uses

    def position_of(self, name: str) -> int:
        return self._positions[name]

    def has_unclaimed_outcome(self, after: float, before: float) -> bool:
        """Returns whether a step between these positions has ended, but has not been asked for."""
        positions = range(math.floor(after) + 1, min(math.ceil(before), self.stored_count))
        steps = (self._list[at] for at in positions)
        return any(has_ended(one) and one.name not in self._uses for one in steps)

    def has_unclaimed_work(self) -> bool:
        """Returns whether the job has not asked for a step that has ended or is due for a retry."""
        return any(one.state != "WAITING" and one.name not in self._uses for one in self._list)

    def free_names(self, asked_turn: int, failed_turn: int | None) -> None:
        """Records that the job has got past a step. A failure ends a whole `asyncio.gather`."""
        if failed_turn is not None:
            self._failed_turn = failed_turn
        self._passed_turn = max(self._passed_turn, asked_turn, self._failed_turn)

    def _number(self, given: str, ticket: Ticket) -> str:
        """Numbers a repeated name, as in `page#2`.

        Branches that run side by side may reach their steps in another order after a deploy, and
        would then get each other's results, so they cannot share a name.
        """
        count, before = self._uses.get(given, (0, ticket))
        self._uses[given] = (count + 1, ticket)
        if count == 0:
            return given
        is_sibling = before.taker is not ticket.taker and before.turn > self._failed_turn
        is_sibling &= ticket.cohort is not None and ticket.cohort == before.cohort
        is_later = before.turn <= self._passed_turn and ticket.branch.follows(before.branch)
        if is_later and not is_sibling:
            return self._number(f"{given}#{count + 1}", ticket)
        raise InvalidStep(given, "parallel steps need names of their own; put an id into each")


def has_ended(step: JobStep) -> bool:
    return step.state in ("COMPLETED", "FAILED")
