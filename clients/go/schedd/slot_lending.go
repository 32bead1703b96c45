// This file lets a pass lend its slot to other tasks during its grace (CLIENT-60), and take it back if
// one of its goroutines continues after all (CLIENT-61). sdk/worker/worker-slots.ts explains the rules.

package schedd

import (
	"context"
	"slices"
	"sync"
	"time"
)

// A pass in its grace still holds memory and a lease, so each slot has at most this many.
const lentPerSlotMax = 10

// slotLender counts the slots that handlers hold. That differs from the worker's tokens, which a
// poll takes before any task has arrived.
type slotLender struct {
	tokens chan struct{}

	mutex                sync.Mutex
	heldCount, lentCount int
	// owedCount is the number of attempts that count as having a token, although none was free when they
	// stopped lending. The next tokens that are freed go to them instead of to a poll.
	owedCount int
	returning []*heldSlot
	// keepers has the names of the handlers that have once failed to get a slot back.
	keepers map[string]bool
}

type slotState int

const (
	slotHeld slotState = iota
	slotLent
	slotReturning
	slotLeft
)

// heldSlot is one handler's right to run. The mutex of its lender guards it.
type heldSlot struct {
	lender  *slotLender
	handler string
	state   slotState
	// returned is closed when the state changes from slotReturning to slotHeld.
	returned chan struct{}
}

// enter returns nil if passes have taken back the slot for which the task was leased.
func (l *slotLender) enter(handler string) *heldSlot {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.heldCount >= cap(l.tokens) {
		return nil
	}
	l.heldCount++
	return &heldSlot{lender: l, handler: handler}
}

func (l *slotLender) freeToken() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.freeTokenLocked()
}

func (l *slotLender) freeTokenLocked() {
	if l.owedCount > 0 {
		l.owedCount--
	} else {
		<-l.tokens
	}
}

func (l *slotLender) owesTokens() bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.owedCount > 0
}

func (s *heldSlot) lend() {
	l := s.lender
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if s.state == slotHeld && !l.keepers[s.handler] && l.lentCount < lentPerSlotMax*cap(l.tokens) {
		s.become(slotLent)
	}
}

// takeBack returns whether the handler holds a slot within this time.
func (s *heldSlot) takeBack(ctx context.Context, patience time.Duration) bool {
	l := s.lender
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if s.state == slotLent {
		s.returned = make(chan struct{})
		s.become(slotReturning)
	}
	if s.state == slotReturning {
		returned := s.returned
		l.mutex.Unlock()
		select {
		case <-returned:
		case <-ctx.Done():
		case <-time.After(patience):
		}
		l.mutex.Lock()
	}
	if s.state == slotReturning && ctx.Err() == nil {
		l.keepers[s.handler] = true
	}
	return s.state == slotHeld
}

// recallAfter ends the loan unless the handler returns in this time. Nothing can stop a handler whose
// pass is over, so one that hangs or cleans up slowly would otherwise run beside ten others in its slot.
func (s *heldSlot) recallAfter(patience time.Duration) {
	l := s.lender
	time.AfterFunc(patience, func() {
		l.mutex.Lock()
		defer l.mutex.Unlock()
		if s.state == slotLent {
			l.keepers[s.handler] = true
			s.returned = make(chan struct{})
			s.become(slotReturning)
		}
	})
}

func (s *heldSlot) leave() {
	s.lender.mutex.Lock()
	defer s.lender.mutex.Unlock()
	s.become(slotLeft)
}

// become updates the counts, and gives a free slot to the pass that has waited longest. It needs the mutex.
func (s *heldSlot) become(next slotState) {
	l := s.lender
	switch s.state {
	case slotHeld:
		l.heldCount--
	case slotLent:
		l.lentCount--
		select {
		case l.tokens <- struct{}{}:
		default:
			l.owedCount++
		}
	case slotReturning:
		l.returning = slices.DeleteFunc(l.returning, func(other *heldSlot) bool { return other == s })
	}
	switch s.state = next; next {
	case slotHeld:
		l.heldCount++
		close(s.returned)
	case slotLent:
		l.lentCount++
		l.freeTokenLocked()
	case slotReturning:
		l.returning = append(l.returning, s)
	}
	if len(l.returning) > 0 && l.heldCount < cap(l.tokens) {
		l.returning[0].become(slotHeld)
	}
}
