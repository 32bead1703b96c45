// This file lets steps answer one at a time, in the order in which their outcomes were stored
// (CLIENT-46), and begins no new step before the handler has seen all stored outcomes (CLIENT-48).
// That matters only once the handler takes steps in goroutines of its own. Job.Parallel waits for all
// its branches, so their order decides nothing.
//
// While a stored outcome is unclaimed, a replay also waits for a goroutine that has not begun yet
// (CLIENT-62). A handler that starts a goroutine and then replays a sleep would otherwise overtake that
// goroutine's signal, or end the pass without it.

package schedd

import (
	"slices"
	"time"
)

// Nothing shows when a goroutine has reacted to an answer, so it gets up to this much time.
const settleMax = 50 * time.Millisecond

// ticket is a step that the handler has asked for.
type ticket struct {
	branch    *branch
	goroutine uint64
	// turn is the number of steps that had answered by then.
	turn            int
	isAlone, isWait bool
	// position is the place of its outcome in the order, while it waits for its turn.
	position float64
	wake     chan struct{}
}

// stepOrder is guarded by the mutex of its steps.
type stepOrder struct {
	queue                      []*ticket
	turn, openCount, liveCount int
	// The handler has got past the steps that it asked for in earlier turns, so their names are free.
	firstOpenTurn int
	// nextPosition follows that of the last stored outcome that has answered.
	nextPosition  int
	lastGoroutine uint64
	isSettled     bool
	// patience is how long an outcome waits for an earlier one that the handler has not asked for yet.
	patience time.Duration
	// startPatience is the same while no goroutine is known. It is shorter, because a goroutine only has
	// to begin, and because a handler without any pays it for each step that a deploy has removed.
	startPatience  time.Duration
	firstUnclaimed int
	// hasGoroutines means that the handler has taken a step in a goroutine that it has started itself.
	hasGoroutines bool
	// mayHaveBranches means that such a goroutine may be between two steps.
	mayHaveBranches bool
}

func (o *stepOrder) enqueue(t *ticket, position float64) {
	at := len(o.queue)
	for at > 0 && o.queue[at-1].position > position {
		at--
	}
	t.position, o.queue = position, slices.Insert(o.queue, at, t)
}

func (o *stepOrder) dequeue(t *ticket) {
	if at := slices.Index(o.queue, t); at >= 0 {
		o.queue = slices.Delete(o.queue, at, at+1)
		o.wakeFirst()
	}
}

func (o *stepOrder) wakeFirst() {
	if len(o.queue) > 0 {
		o.wakeUntil(o.queue[0].position)
	}
}

// wakeUntil wakes the steps up to and including this position.
func (o *stepOrder) wakeUntil(position float64) {
	for at := 0; at < len(o.queue) && o.queue[at].position <= position; at++ {
		select {
		case o.queue[at].wake <- struct{}{}:
		default:
		}
	}
}

// store gives an outcome its place in the order, and calls send with the fields. It adds that place to
// them, since concurrent calls may overtake each other.
func (s *steps) store(t *ticket, fields object, send func(object) error) error {
	// Every outcome gets a number, because a goroutine may take its first step during the call.
	fields["sequence"] = s.placeLast(t) + 1
	return send(fields)
}

// placeLast puts the step behind all other outcomes, unless it has a position, and returns that.
func (s *steps) placeLast(t *ticket) int {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if !slices.Contains(s.order.queue, t) {
		s.order.enqueue(t, float64(len(s.assigned)+s.order.liveCount))
		s.order.liveCount++
	}
	return int(t.position)
}

func (s *steps) isOrdered() bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.order.hasGoroutines
}

// awaitReplay waits until a new step may begin.
func (s *steps) awaitReplay(t *ticket) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if len(s.assigned) > 0 {
		s.order.enqueue(t, float64(len(s.assigned))-0.5)
		s.awaitTurn(t, false)
		s.order.dequeue(t)
	}
}

// awaitGoroutines waits until all earlier outcomes and waits are claimed, or a goroutine shows itself
// (CLIENT-62). It needs the mutex, and releases it while it waits.
func (s *steps) awaitGoroutines(t *ticket) {
	o := &s.order
	for !o.mayHaveBranches && !s.isOver && o.startPatience >= time.Millisecond && slices.Contains(o.queue, t) {
		gap := s.findFirstUnclaimed()
		if (gap >= len(s.assigned) || float64(gap) > t.position) && !s.guard.hasUnclaimedWaitBefore(t.position) {
			return
		}
		deadline := time.Now().Add(o.startPatience)
		s.pause(t.wake, time.After(o.startPatience))
		if !o.mayHaveBranches && !time.Now().Before(deadline) && gap == s.findFirstUnclaimed() {
			// A deploy has removed the missing step. Halving bounds the total wait for many such steps.
			o.startPatience, o.firstUnclaimed = o.startPatience/2, int(t.position+0.5)
			o.wakeUntil(float64(s.findFirstUnclaimed()))
		}
	}
}

// awaitTurn needs the mutex, and releases it while it waits.
func (s *steps) awaitTurn(t *ticket, isAnswer bool) {
	s.awaitGoroutines(t)
	o, settledTurn, deadline := &s.order, -1, time.Time{}
	for o.hasGoroutines && slices.Contains(o.queue, t) {
		if o.queue[0] != t {
			s.pause(t.wake, nil)
			continue
		}
		turn, hasGap := o.turn, s.hasUnclaimedOutcome(o.nextPosition, t.position) || s.guard.hasUnclaimedWaitBefore(t.position)
		// A goroutine that comes back for another step has reacted to the last answer.
		isCalm := t.goroutine == o.lastGoroutine || !isAnswer && o.isSettled
		switch {
		case settledTurn != turn && (hasGap || !isCalm):
			// The pauses of a long job are shorter, so that its replay takes about one grace.
			s.pause(nil, time.After(min(settleMax, s.grace/time.Duration(1+len(s.assigned)+s.newCount))))
			settledTurn, deadline, o.isSettled = turn, time.Now().Add(o.patience), turn == o.turn
		case !hasGap || !o.mayHaveBranches || o.patience < time.Millisecond:
			return
		case time.Now().Before(deadline):
			s.pause(t.wake, time.After(time.Until(deadline)))
		default:
			// A deploy has removed the missing step, and may have removed many. Halving bounds the total wait.
			o.patience, o.nextPosition = o.patience/2, int(t.position+0.5)
		}
	}
}

func (s *steps) pause(wake <-chan struct{}, timeout <-chan time.Time) {
	s.mutex.Unlock()
	defer s.mutex.Lock()
	select {
	case <-wake:
	case <-timeout:
	}
}

// answer waits for the step's turn, and records that the handler gets its outcome.
func (s *steps) answer(t *ticket, hasFailed bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.awaitTurn(t, true)
	o := &s.order
	// Other branches had their grace in the pass that this lone sleep or call has ended. But a goroutine's
	// wait may only seem alone, because it has come before the handler's own.
	wasLoneWait := t.isWait && t.isAlone && t.turn == o.turn && t.goroutine == t.branch.goroutine
	o.mayHaveBranches = o.hasGoroutines && (o.openCount > 1 || o.mayHaveBranches && !wasLoneWait)
	o.firstOpenTurn = max(o.firstOpenTurn, t.turn+1)
	if hasFailed {
		// A failure ends an errgroup, whatever its other goroutines have asked for since.
		o.firstOpenTurn = o.turn + 1
	}
	if slices.Contains(o.queue, t) && t.position < float64(len(s.assigned)) {
		o.nextPosition, s.guard.progressedAt = int(t.position)+1, time.Now()
	}
	o.turn, o.lastGoroutine, o.isSettled = o.turn+1, t.goroutine, false
}
