"""Decides when the pass of a job with steps is over.

A step that waits, or that will be retried, halts only its own branch (CLIENT-47). The pass ends
once no other branch can take a step, and never while one is running or being stored (CLIENT-40).
It lends its worker's slot while it waits for branches that may not exist (CLIENT-60).
"""

import asyncio
import sys
import threading
from datetime import timedelta

from schedd._clock import monotonic
from schedd._outcomes import Snooze
from schedd._steps.effects import Pause, Plan
from schedd._steps.errors import StepDeferred, StepPending
from schedd._steps.order import StepOrder
from schedd._steps.tickets import Ticket
from schedd._worker.task import WorkerTask, running_tasks


class StepFlow:
    def __init__(self, order: StepOrder, task: WorkerTask) -> None:
        self.failure: BaseException | None = None
        """The exception with which a step ends the attempt, whatever the job does."""
        self.is_suspended = False
        """Whether the pass has ended because a step has had no answer."""
        self.is_over = False
        self.job: object = None
        """The asyncio task that runs an async job."""
        self.busy: set[Ticket] = set()
        self._order = order
        self._task = task
        self._idle = threading.Condition(order.lock)
        self._is_stopped = False
        self._change_count = 0
        self._parked: list[Ticket] = []

    def fail_branch(self, error: BaseException) -> StepPending:
        """Ends the attempt with this exception, once the other branches can go no further."""
        if self.failure is None or isinstance(self.failure, StepDeferred):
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
            may_pause = self._order.may_await_thread(ticket) or self._order.may_pause(ticket)
            while may_pause and not self.is_over:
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

    def take_slot_back(self, ticket: Ticket) -> Plan:
        """Waits for a slot, and snoozes the job if none comes within the grace (CLIENT-61)."""
        slot, deadline = self._task._slot, monotonic() + self._order.grace_seconds
        while slot is not None:
            ticket.signal.clear()
            if slot.take_back(ticket.signal.set):
                return
            if (seconds := deadline - monotonic()) <= 0:
                slot.stop_lending()
                raise Snooze(timedelta(seconds=1))
            yield Pause(seconds)

    def finish(self) -> None:
        """Ends the pass because the job has ended."""
        self._close(is_suspended=False)

    def wait_for_threads(self) -> None:
        with self._idle:
            self._idle.wait_for(lambda: all(one.mode == "task" for one in self.busy))

    def _suspend_if_idle(self, ticket: Ticket) -> Plan:
        order, change_count = self._order, self._change_count
        yield order.settle()
        has_grace = order.may_have_branches or order.may_await_thread(ticket)
        has_grace = has_grace and not self._is_stopped and not self._are_all_tasks_parked(ticket)
        deadline = monotonic() + (order.grace_seconds if has_grace else 0)
        while True:
            with order.lock:
                ticket.signal.clear()
                if self.is_over or self._change_count != change_count or self.busy:
                    return
                if (seconds := deadline - monotonic()) <= 0:
                    self._close(is_suspended=True)
                    return
                self._lend_slot()
            yield Pause(seconds)

    def _are_all_tasks_parked(self, ticket: Ticket) -> bool:
        """Returns whether an async job surely has no branch left."""
        if ticket.mode != "task" or self._order.has_threads:
            return False
        parked = {one.taker for one in self._parked}
        return self.job in parked and parked.issuperset(self.list_own_tasks())

    def list_own_tasks(self) -> list[asyncio.Task[object]]:
        """Lists the unfinished asyncio tasks of this attempt in the running event loop."""
        tasks = asyncio.all_tasks()
        return [own for own in tasks if self._task in own.get_context().get(running_tasks, ())]

    def _lend_slot(self) -> None:
        # Django opens a connection for each thread, so more threads could exhaust the database.
        holds_connection = self.job is None and "django.db" in sys.modules
        if self._task._slot is not None and not holds_connection:
            self._task._slot.lend()

    def _close(self, *, is_suspended: bool) -> None:
        with self._order.lock:
            if not self.is_over:
                self.is_over, self.is_suspended = True, is_suspended
                self._order.hurry()
                for ticket in self._parked:
                    ticket.signal.set()
                if self._task._slot is not None:
                    self._task._slot.recall_after(self._order.grace_seconds)

    def _wake_watcher(self) -> None:
        """The first of the parked steps watches for the end of the pass."""
        if self._parked and not self.busy:
            self._parked[0].signal.set()
