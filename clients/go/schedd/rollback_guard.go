package schedd

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

// rollbackGuard decides whether an abort rolls back the work of a [DedupeHandler]. Every abort does,
// because another attempt may be running. But none follows a cancel, so a handler that has not
// noticed one keeps its writes if it returns before its timeout (CLIENT-77).
type rollbackGuard struct {
	// ctx is the store's context, which ends when the store has to roll back.
	ctx   context.Context
	watch *watchedContext
	// isWatched is false if a wrapper has replaced the worker's context, and so hides who reads it.
	isWatched bool
	hasBegun  atomic.Bool
}

func newRollbackGuard(attempt context.Context) (_ *rollbackGuard, release func()) {
	g := &rollbackGuard{watch: findWatch(attempt)}
	_, g.isWatched = attempt.(*watchedContext)
	if !g.isWatched {
		g.ctx = attempt
		return g, func() {}
	}
	inner := g.watch.inner
	ctx, rollBack := context.WithCancelCause(context.WithoutCancel(inner))
	g.ctx = ctx
	stop := context.AfterFunc(inner, func() {
		if deadline, _ := inner.Deadline(); g.findCause() == nil {
			sleep(ctx, time.Until(deadline))
		}
		rollBack(context.Cause(inner))
	})
	return g, func() {
		stop()
		rollBack(nil)
	}
}

// begin fails if the attempt was aborted before its handler is called.
func (g *rollbackGuard) begin() error {
	g.hasBegun.Store(true)
	return context.Cause(g.watch.inner)
}

// findCause returns why the work must not be committed now, or nil if it may be.
func (g *rollbackGuard) findCause() error {
	cause := context.Cause(g.watch.inner)
	deadline, _ := g.watch.inner.Deadline()
	isUnaware := g.isWatched && g.hasBegun.Load() && !g.watch.wasRead.Load()
	if cause == ErrTaskCancelled && isUnaware && time.Now().Before(deadline) {
		return nil
	}
	return cause
}

// explain makes an error that the rollback has caused match the attempt's own context, so that the
// worker sees a handler that has stopped on request.
func (g *rollbackGuard) explain(err error) error {
	if g.ctx.Err() == nil || !errors.Is(err, g.ctx.Err()) {
		return err
	}
	return g.watch.inner.Err()
}
