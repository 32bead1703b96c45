// This file finds out where a step is taken: in the handler's own goroutine, in a branch of
// Job.Parallel, in a goroutine that the handler has started, or inside another step. The context
// cannot tell, because a closure easily passes on that of the handler.

package schedd

import (
	"bytes"
	"context"
	"math"
	"runtime"
	"strconv"
	"sync/atomic"
	"time"
)

// branch is the handler itself, a branch of Job.Parallel, or a step's function. After ErrSuspended it
// takes no more steps, so that a handler which ignores that error neither skips a sleep nor mistakes
// a retry for a failure.
type branch struct {
	parent    *branch
	goroutine uint64
	isHalted  atomic.Bool
	// isJoined means that its call of Job.Parallel has returned.
	isJoined atomic.Bool
	isInStep bool
	// isNested means that it runs inside a step's function, but with the handler's context.
	isNested bool

	// The mutex of the steps guards the remaining fields.
	hasGoroutines bool
	// busyCount counts its steps that are running or being stored, and changedAt is its last change.
	busyCount int
	changedAt time.Time
}

// countBusy adds to the busy steps of this branch and of those around it. It needs the mutex.
func (b *branch) countBusy(count int) {
	for now := time.Now(); b != nil; b = b.parent {
		b.busyCount, b.changedAt = b.busyCount+count, now
	}
}

// follows returns whether this branch always comes to its steps after those of the earlier one.
func (b *branch) follows(earlier *branch) bool {
	for earlier.isJoined.Load() {
		earlier = earlier.parent
	}
	return b == earlier || b.parent != nil && b.parent.follows(earlier)
}

func (s *steps) findBranch(ctx context.Context) *branch {
	if own, ok := ctx.Value(s).(*branch); ok {
		return own
	}
	return &s.root
}

// locate returns the branch of the calling goroutine, and that goroutine's id.
func (s *steps) locate(ctx context.Context) (*branch, uint64) {
	own, id := s.findBranch(ctx), readGoroutineID()
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.working[id] > 0 {
		return &branch{parent: own, goroutine: id, isInStep: own.isInStep, isNested: true}, id
	}
	if id != own.goroutine && !own.isInStep {
		if !s.order.mayHaveBranches {
			s.order.wakeUntil(math.Inf(1))
		}
		s.order.hasGoroutines, s.order.mayHaveBranches = true, true
		own.hasGoroutines = true
	}
	return own, id
}

// markWorking notes that the goroutine runs a step's function, until the returned function is called.
func (s *steps) markWorking(id uint64) func() {
	add := func(count int) {
		s.mutex.Lock()
		defer s.mutex.Unlock()
		if s.working == nil {
			s.working = map[uint64]int{}
		}
		if s.working[id] += count; s.working[id] == 0 {
			delete(s.working, id)
		}
	}
	add(1)
	return func() { add(-1) }
}

// readGoroutineID parses the first line of the stack trace, which is the only place that has the id.
func readGoroutineID() uint64 {
	var head [40]byte
	text := bytes.TrimPrefix(head[:runtime.Stack(head[:], false)], []byte("goroutine "))
	digits, _, _ := bytes.Cut(text, []byte(" "))
	id, _ := strconv.ParseUint(string(digits), 10, 64)
	return id
}
