package schedd

import (
	"context"
	"sync/atomic"
	"time"
)

// withAttemptTimeout is like context.WithTimeoutCause with [ErrAttemptTimedOut], except that restart
// moves the deadline. Each stored step of a job does that.
func withAttemptTimeout(parent context.Context, timeout time.Duration) (_ context.Context, restart, cancel func()) {
	inner, end := context.WithCancelCause(parent)
	timer := time.AfterFunc(timeout, func() { end(ErrAttemptTimedOut) })
	twin, cancelTwin := context.WithCancel(inner)
	timed := &timedContext{Context: inner, done: twin.Done()}
	restart = func() {
		deadline := time.Now().Add(timeout)
		timed.deadline.Store(&deadline)
		timer.Reset(timeout)
	}
	restart()
	// Handlers derive their contexts from an ordinary one, which needs no goroutine for each of them.
	outer, cancelOuter := context.WithCancel(timed)
	return outer, restart, func() {
		timer.Stop()
		cancelOuter()
		end(nil)
		cancelTwin()
	}
}

// timedContext makes a context that a timer has cancelled report context.DeadlineExceeded.
type timedContext struct {
	context.Context
	// done must differ from the inner context's channel. Otherwise the context package would link
	// children directly to the inner context, and they would report context.Canceled.
	done     <-chan struct{}
	deadline atomic.Pointer[time.Time]
}

func (c *timedContext) Deadline() (time.Time, bool) { return *c.deadline.Load(), true }

func (c *timedContext) Done() <-chan struct{} { return c.done }

func (c *timedContext) Err() error {
	err := c.Context.Err()
	if err != nil && context.Cause(c.Context) == ErrAttemptTimedOut {
		return context.DeadlineExceeded
	}
	return err
}

// AfterFunc lets the context package watch this context without a goroutine.
func (c *timedContext) AfterFunc(f func()) (stop func() bool) { return context.AfterFunc(c.Context, f) }
