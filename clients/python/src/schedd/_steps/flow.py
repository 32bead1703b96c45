"""Decides when the pass of a job with steps is over.

A step that waits, or that will be retried, halts only its own branch (CLIENT-47). The pass ends
once no other branch can take a step, and never while one is running or being stored (CLIENT-40).
"""

import threading
from typing import Optional

from schedd._clock import monotonic
from schedd._steps.effects import Pause, Plan
from schedd._steps.errors import StepPending
from schedd._steps.order import StepOrder
from schedd._steps.tickets import Ticket


class StepFlow:
    def __init__(self, order: StepOrder) -> None:
        self.failure: Optional[BaseException] = None
        """The exception with which a step ends the attempt, whatever the job does."""
        self.is_suspended = False
        """Whether the pass has ended because a step has had no answer."""
        self.is_over = False
        self.busy: set[Ticket] = set()
        self._order = order
        self._idle = threading.Condition(order.lock)
        self._is_stopped = False
        self._change_count = 0
        self._parked: list[Ticket] = []

    def fail_branch(self, error: BaseException) -> StepPending:
        """Ends the attempt with this exception, once the other branches can go no further."""
        if self.failure is None:
            self.failure = error
        return StepPending()

    def stop(self, error: BaseException) -> StepPending:
        """Ends the attempt with this exception, and lets no further step begin."""
        self._is_stopped = True
        self._order.hurry()
        return self.fail_branch(error)

    def begin(self, ticket: Ticket) -> bool:
        with self._order.lock:
            if self.is_over or self._is_stopped or ticket.branch.is_halted:
                return False
            self.busy.add(ticket)
            self._change_count += 1
            return True

    def end(self, ticket: Ticket) -> None:
        with self._order.lock:
            self.busy.remove(ticket)
            self._idle.notify_all()
            self._wake_watcher()

    def halt(self, ticket: Ticket) -> Plan:
        """Holds a step that has no answer until the pass is over.

        An exception would make `asyncio.gather` or a task group give up on the other branches, and
        would win a race. Only `step.gather` knows what to do with one.
        """
        if ticket.branch.parent is not None:
            ticket.branch.is_halted = True
            return
        self._parked.append(ticket)
        try:
            while self._order.may_pause(ticket) and not self.is_over:
                ticket.signal.clear()
                if self.is_over:
                    break
                if self.busy or self._parked[0] is not ticket:
                    yield Pause()
                else:
                    yield from self._suspend_if_idle(ticket)
            self._close(is_suspended=True)
        finally:
            with self._order.lock:
                self._parked.remove(ticket)
                self._wake_watcher()

    def finish(self) -> None:
        """Ends the pass because the job has ended."""
        self._close(is_suspended=False)

    def wait_for_threads(self) -> None:
        with self._idle:
            self._idle.wait_for(lambda: all(one.mode == "task" for one in self.busy))

    def _suspend_if_idle(self, ticket: Ticket) -> Plan:
        order, change_count = self._order, self._change_count
        yield order.settle()
        has_grace = order.may_have_branches and not self._is_stopped
        deadline = monotonic() + (order.grace_seconds if has_grace else 0)
        while True:
            with order.lock:
                ticket.signal.clear()
                if self.is_over or self._change_count != change_count or self.busy:
                    return
                if (seconds := deadline - monotonic()) <= 0:
                    self._close(is_suspended=True)
                    return
            yield Pause(seconds)

    def _close(self, *, is_suspended: bool) -> None:
        with self._order.lock:
            if not self.is_over:
                self.is_over, self.is_suspended = True, is_suspended
                self._order.hurry()
                for ticket in self._parked:
                    ticket.signal.set()

    def _wake_watcher(self) -> None:
        """The first of the parked steps watches for the end of the pass."""
        if self._parked and not self.busy:
            self._parked[0].signal.set()
