"""Lets a pass lend its slot to other tasks during its grace (CLIENT-60).

It takes the slot back if one of its branches continues after all (CLIENT-61).
sdk/worker/worker-slots.ts explains the rules.
"""

import asyncio
import contextlib
import threading
from collections.abc import Callable
from typing import Literal

# A pass in its grace still holds memory, a lease and perhaps threads, so each slot has at most this
# many.
LENT_PER_SLOT_MAX = 10

_State = Literal["held", "lent", "returning", "left"]


class SlotLender:
    """Counts the slots that the handlers of one pool hold. Any thread may use those slots."""

    def __init__(self, size: int, on_lent: Callable[[], object]) -> None:
        self.size = size
        self.on_lent = on_lent
        self.lock = threading.RLock()
        self.held_count = 0
        self.lent_count = 0
        self.returning: list[HeldSlot] = []
        self.returned: set[HeldSlot] = set()
        """The passes that have taken their slots back, and still hold them."""
        self.keepers: set[str] = set()
        """The handlers that have once failed to get a slot back."""

    def enter(self, handler: str) -> HeldSlot | None:
        """Returns None if passes have taken back the slot for which the task was leased."""
        with self.lock:
            if self.held_count >= self.size and (self.returned or self.returning):
                return None
            self.held_count += 1
            return HeldSlot(self, handler)


class HeldSlot:
    """One handler's right to run."""

    def __init__(self, lender: SlotLender, handler: str) -> None:
        self._lender = lender
        self._handler = handler
        self._loop = asyncio.get_running_loop()
        self._state: _State = "held"
        self._listeners: list[Callable[[], None]] = []

    def lend(self) -> None:
        lender = self._lender
        with lender.lock:
            has_room = lender.lent_count < LENT_PER_SLOT_MAX * lender.size
            is_in_use = self._state in ("held", "returning")
            if is_in_use and has_room and self._handler not in lender.keepers:
                self._become("lent")
                lender.on_lent()

    def take_back(self, on_returned: Callable[[], None]) -> bool:
        """Returns whether the handler holds a slot now. If not, it gets the next free one."""
        with self._lender.lock:
            if self._state == "lent":
                self._become("returning")
            if self._state == "returning":
                self._listeners.append(on_returned)
            return self._state != "returning"

    def stop_lending(self) -> None:
        """Makes all later passes of this handler keep their slots."""
        self._lender.keepers.add(self._handler)

    def recall_after(self, seconds: float) -> None:
        """Ends the loan unless the handler returns in this time.

        Nothing can stop a thread whose pass is over, so a job that hangs or cleans up slowly would
        otherwise run beside ten others in its slot.
        """
        if self._state == "lent":
            # The loop is closed if the worker has stopped without waiting for this handler.
            with contextlib.suppress(RuntimeError):
                self._loop.call_soon_threadsafe(self._loop.call_later, seconds, self._recall)

    def _recall(self) -> None:
        with self._lender.lock:
            if self._state == "lent":
                self.stop_lending()
                self._become("returning")

    def leave(self) -> None:
        with self._lender.lock:
            self._become("left")

    def _become(self, state: _State) -> None:
        """Updates the counts, and gives a free slot to the pass that has waited longest."""
        lender, before = self._lender, self._state
        self._state = state
        lender.held_count += (state == "held") - (before == "held")
        lender.lent_count += (state == "lent") - (before == "lent")
        if before == "returning":
            lender.returning.remove(self)
        if state == "returning":
            lender.returning.append(self)
        if state == "held":
            lender.returned.add(self)
        else:
            lender.returned.discard(self)
        while self._listeners:
            self._listeners.pop()()
        if lender.returning and lender.held_count < lender.size:
            lender.returning[0]._become("held")
