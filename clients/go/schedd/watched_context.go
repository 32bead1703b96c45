package schedd

import (
	"context"
	"sync/atomic"
	"time"
)

// watchedContext notes whether a handler has looked at the end of its context. If it has, a return
// after that end may be an early one, and is no success (CLIENT-25). Deriving a context that can
// be cancelled counts as a look, and reading a value does not.
type watchedContext struct {
	inner   context.Context
	wasRead atomic.Bool
}

// findWatch gives this package's wrappers of handlers access to a context without a look.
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
	// This is how context.Cause reaches the inner context.
	if _, isContext := value.(context.Context); isContext {
		c.wasRead.Store(true)
	}
	return value
}

// findSeenStop returns why the context has ended, if it has and the handler may know of it.
func (c *watchedContext) findSeenStop() error {
	if !c.wasRead.Load() {
		return nil
	}
	return context.Cause(c.inner)
}
