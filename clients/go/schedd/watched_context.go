package schedd

import (
	"context"
	"sync/atomic"
	"time"
)

// watchedContext records whether a handler has checked its context for cancellation. If it has, and
// returns after the context has ended, it may have skipped work, so the return is not a success
// (CLIENT-25). Deriving a cancellable context counts as a check, and reading a value does not.
type watchedContext struct {
	inner   context.Context
	wasRead atomic.Bool
}

// findWatch returns the watchedContext behind ctx. This package's handler wrappers use its inner
// context, so that their checks are not attributed to the handler.
func findWatch(ctx context.Context) *watchedContext {
	if watched, ok := ctx.(*watchedContext); ok {
		return watched
	}
	return &watchedContext{inner: ctx}
}

func (c *watchedContext) read() context.Context {
	c.wasRead.Store(true)
	return c.inner
}

func (c *watchedContext) Deadline() (time.Time, bool) { return c.read().Deadline() }

func (c *watchedContext) Done() <-chan struct{} { return c.read().Done() }

func (c *watchedContext) Err() error { return c.read().Err() }

func (c *watchedContext) Value(key any) any {
	value := c.inner.Value(key)
	// context.Cause finds the inner context through Value, so this counts as a check.
	if _, isContext := value.(context.Context); isContext {
		c.wasRead.Store(true)
	}
	return value
}

// findSeenStop returns the cause if the context has ended and the handler has checked it, or else
// nil.
func (c *watchedContext) findSeenStop() error {
	if !c.wasRead.Load() {
		return nil
	}
	return context.Cause(c.inner)
}
