"""Describes who has asked for a step: in which branch, and from which thread or asyncio task."""

import threading
from dataclasses import dataclass, field
from typing import Literal

from schedd._steps.effects import Signal


@dataclass(eq=False)
class Branch:
    """The job itself, or a branch of `gather`, which takes no more steps after StepPending."""

    parent: Branch | None = None
    thread: threading.Thread = field(default_factory=threading.current_thread)
    is_halted: bool = False
    is_joined: bool = False
    """Whether its `gather` has returned."""
    has_successors: bool = False
    """Whether later branches, of its `gather` or of one around it, begin only after this one."""

    def follows(self, earlier: Branch) -> bool:
        """Returns whether this branch always comes to its steps after those of the earlier one."""
        while earlier.is_joined and earlier.parent is not None:
            earlier = earlier.parent
        return self is earlier or (self.parent is not None and self.parent.follows(earlier))


@dataclass(eq=False)
class Ticket:
    """A step that the job has asked for."""

    branch: Branch
    taker: object
    """The thread or the asyncio task that waits for the answer."""
    signal: Signal
    mode: Literal["task", "thread", "inline"]
    """An inline step blocks an event loop, so it must not wait for other steps."""
    cohort: int | None = None
    """This is the same for asyncio tasks that were started together."""
    is_wait: bool = False
    turn: int = 0
    """How many steps had answered when the job asked for this one."""
    is_alone: bool = False
    position: float = 0
    """The place of its outcome in the order, while it waits for its turn."""
