"""Lets steps answer one at a time, in the order in which their outcomes were stored (CLIENT-46).

Nor does a new step begin before the job has seen all stored outcomes (CLIENT-48). Whatever has made
the job cancel a branch in the first pass thus does so again, before that branch repeats its work.
"""

import threading

from schedd._clock import monotonic
from schedd._steps.effects import Pause, Plan, Request, Settle
from schedd._steps.errors import StepPending
from schedd._steps.guard import StepGuard
from schedd._steps.journal import StepJournal
from schedd._steps.tickets import Ticket

# Nothing shows when another thread has reacted to an answer, so it gets up to this much time.
SETTLE_SECONDS_MAX = 0.05


class StepOrder:
    def __init__(self, journal: StepJournal, guard: StepGuard, grace_seconds: float) -> None:
        self.lock = threading.RLock()
        self.grace_seconds = grace_seconds
        self.may_have_branches = False
        """Whether some branch may be between two steps, for example because it awaits a file."""
        self.has_threads = False
        self.last_taker: object = None
        self._journal = journal
        self._guard = guard
        self._turn = 0
        self._settled_turn = -1
        self._open_count = 0
        self._last_position = -1.0
        self._next_position = journal.stored_count
        # An outcome waits this long for an earlier one that the job has not asked for yet.
        self._patience_seconds = grace_seconds
        # This is the same while no thread is known. It is shorter, because a thread only has to
        # begin, and because a job without any pays it for each step that a deploy has removed.
        self._start_patience_seconds = grace_seconds / 4
        self._starter: Ticket | None = None
        self._queue: list[Ticket] = []
        # These are new steps that wait until the job has asked for its required waits.
        self._held: set[Ticket] = set()
        self._progressed_at = monotonic()
        self._is_ending = False

    def note_thread(self) -> None:
        """Records that the job takes steps in a thread of its own, which may have siblings."""
        with self.lock:
            self.has_threads = self.may_have_branches = True
            if self._starter is not None:
                self._starter.signal.set()

    def may_await_thread(self, ticket: Ticket) -> bool:
        """Returns whether a thread that has not begun yet may have a step to take (CLIENT-62)."""
        with self.lock:
            return ticket.mode == "thread" and self._journal.has_unclaimed_work()

    def may_pause(self, ticket: Ticket) -> bool:
        return ticket.mode == "task" or (ticket.mode == "thread" and self.has_threads)

    def settle(self) -> Settle:
        """The pauses of a long job are shorter, so that its replay takes about one grace."""
        return Settle(min(SETTLE_SECONDS_MAX, self.grace_seconds / (1 + self._journal.step_count)))

    def open(self, ticket: Ticket) -> None:
        with self.lock:
            ticket.turn, ticket.is_alone = self._turn, self._open_count == 0
            self._open_count += 1

    def close(self) -> None:
        with self.lock:
            self._open_count -= 1

    def enqueue(self, ticket: Ticket, position: float) -> None:
        with self.lock:
            ticket.position = position
            at = len(self._queue)
            while at > 0 and self._queue[at - 1].position > position:
                at -= 1
            self._queue.insert(at, ticket)

    def dequeue(self, ticket: Ticket) -> None:
        with self.lock:
            if ticket in self._queue:
                self._queue.remove(ticket)
                self._progressed_at = monotonic()
                self._wake_first()

    def note_claim(self, name: str) -> None:
        with self.lock:
            if self._guard.note_claim(name):
                self._progressed_at = monotonic()
                self._wake_first()
                self._wake_held()

    def await_required_waits(self, ticket: Ticket, name: str) -> Plan:
        """Holds a new step until the replay has stood still for a grace (CLIENT-63)."""
        began = monotonic()
        try:
            while True:
                with self.lock:
                    ticket.signal.clear()
                    if self._is_ending:
                        raise StepPending
                    if self._guard.is_open:
                        return
                    # A stored outcome that waits for its turn may yet lead to a wait.
                    since = monotonic() if self._queue else max(began, self._progressed_at)
                    if (seconds := since + self.grace_seconds - monotonic()) <= 0:
                        raise self._guard.refuse(name)
                    self._held.add(ticket)
                yield Pause(seconds)
        finally:
            with self.lock:
                self._held.discard(ticket)

    def store(self, ticket: Ticket, request: Request) -> Plan:
        """Sends an outcome with its place in the order, since calls may overtake each other."""
        self._place_last(ticket)
        fields = {**request.fields, "sequence": int(ticket.position) + 1}
        return (yield Request(request.verb, fields))

    def _place_last(self, ticket: Ticket) -> None:
        with self.lock:
            if ticket not in self._queue:
                self.enqueue(ticket, self._next_position)
                self._next_position += 1

    def await_replay(self, ticket: Ticket) -> Plan:
        """Waits until a new step may begin."""
        yield from self._await_threads(ticket, self._journal.stored_count - 0.5)
        if self._journal.stored_count > 0 and self.may_pause(ticket):
            self.enqueue(ticket, self._journal.stored_count - 0.5)
            yield from self.await_turn(ticket, is_answer=False)
            self.dequeue(ticket)

    def await_turn(self, ticket: Ticket, *, is_answer: bool = True) -> Plan:
        if is_answer and ticket.position < self._journal.stored_count:
            yield from self._await_threads(ticket, ticket.position)
        settled_turn, deadline = -1, 0.0
        while self.may_pause(ticket):
            ticket.signal.clear()
            with self.lock:
                turn, is_first = self._turn, self._queue[0] is ticket
                has_gap = is_first and self._has_gap_before(ticket.position)
                # Such a wait shows that there is a branch, even if that has taken no step yet.
                has_branches = self.may_have_branches or self._lacks_wait_before(ticket.position)
                # Whoever comes back for another step has reacted to the last answer.
                is_calm = ticket.taker is self.last_taker
                is_calm |= not is_answer and self._settled_turn == turn
            if not is_first:
                yield Pause()
            elif settled_turn != turn and (has_gap or not is_calm):
                yield self.settle()
                settled_turn = self._settled_turn = turn
                deadline = monotonic() + self._patience_seconds
            elif not has_gap or not has_branches or self._patience_seconds < 0.001:
                return
            elif (seconds := deadline - monotonic()) > 0:
                yield Pause(seconds)
            else:
                # A deploy has removed the missing step, and may have removed many. Halving bounds
                # the total wait.
                self._patience_seconds /= 2
                self._last_position = ticket.position

    def _await_threads(self, ticket: Ticket, position: float) -> Plan:
        """Lets a thread begin if an earlier outcome or wait is unclaimed (CLIENT-62).

        A branch of `step.gather` does not wait, since its later siblings run in the same thread.
        """
        with self.lock:
            is_own = ticket.mode == "thread" and ticket.branch.parent is None
            if not is_own or self.may_have_branches or self._start_patience_seconds < 0.001:
                return
            if not self._has_gap_before(position):
                return
            ticket.signal.clear()
            self._starter = ticket
        yield Pause(self._start_patience_seconds)
        with self.lock:
            self._starter = None
            if not self.may_have_branches:
                # A deploy has removed the missing step. Halving bounds the total wait.
                self._start_patience_seconds /= 2
                self._last_position = position

    def note_answer(self, ticket: Ticket, *, has_failed: bool) -> None:
        with self.lock:
            # Other branches had their grace in the pass that this lone sleep or call has ended.
            was_lone_wait = ticket.is_wait and ticket.is_alone and ticket.turn == self._turn
            # But a thread's wait may only seem alone, because it has come before the job's own.
            was_lone_wait &= ticket.mode == "task" or ticket.taker is ticket.branch.thread
            self.may_have_branches &= not was_lone_wait
            self.may_have_branches |= self._open_count > 1
            self._pass(ticket, self._turn if has_failed else None)
            self.last_taker = ticket.taker
            if ticket.position < self._journal.stored_count:
                self._last_position = ticket.position

    def note_cancel(self, ticket: Ticket) -> None:
        with self.lock:
            self._pass(ticket, None)

    def hurry(self) -> None:
        """Stops waiting for steps that the job has not asked for, because it takes no more."""
        with self.lock:
            self._patience_seconds, self._is_ending = 0, True
            self._wake_first()
            self._wake_held()

    def _pass(self, ticket: Ticket, failed_turn: int | None) -> None:
        self._journal.free_names(ticket.turn, failed_turn)
        self._turn += 1

    def _has_gap_before(self, position: float) -> bool:
        if self._lacks_wait_before(position):
            return True
        return self._journal.has_unclaimed_outcome(self._last_position, position)

    def _lacks_wait_before(self, position: float) -> bool:
        # An inline step may have been let through, and its outcome follows no wait.
        is_stored = position <= self._journal.stored_count - 1
        return is_stored and self._guard.has_unclaimed_wait_before(position)

    def _wake_held(self) -> None:
        for ticket in self._held:
            ticket.signal.set()

    def _wake_first(self) -> None:
        if self._queue:
            self._queue[0].signal.set()
