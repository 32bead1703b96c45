// This file implements batch handlers. Each task of a batch remains a separate attempt, with its
// own lease, timeout and context. Only the call of the handler is shared.

package schedd

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// BatchHandler runs many tasks in one call.
type BatchHandler[In, Out any] struct {
	// Size is the maximum number of tasks in a call. The worker's Concurrency must be at least
	// this.
	Size int
	// Wait is how long a task waits for the batch to fill. The wait counts towards the task's
	// timeout, and is limited to half of it. A worker that is stopping does not wait.
	Wait time.Duration
	// Handle returns an outcome for each item, in order, or nil if all have succeeded without a
	// result. An error or a panic fails all items. Any other number of outcomes makes them dead
	// letters, because a retry could repeat their work. ctx ends when the contexts of all items have
	// ended.
	Handle func(ctx context.Context, items []BatchItem[In]) ([]Outcome[Out], error)
}

// BatchItem is one task of a batch.
type BatchItem[In any] struct {
	// Context is this task's own context. It ends for the same reasons as that of a [Handler].
	Context context.Context
	Job     *Job
	Input   In
}

// Outcome is what a [Handler] would return for one item of a batch.
type Outcome[Out any] struct {
	Result Out
	Err    error
}

// errNoResult is the outcome of an item whose handler has returned no outcomes. It is a success.
var errNoResult = errors.New("the batch has no results")

// collector gathers the tasks of one handler in one worker.
type collector[In, Out any] struct {
	BatchHandler[In, Out]
	mutex   sync.Mutex
	waiting []*member[In, Out]
}

type member[In, Out any] struct {
	item    BatchItem[In]
	outcome chan Outcome[Out]
}

func newCollector[In, Out any](name string, batch BatchHandler[In, Out], concurrency int) (*collector[In, Out], error) {
	switch {
	case batch.Handle == nil:
		return nil, invalid("Handle", fmt.Sprintf("is nil for the batches of %s", name))
	case batch.Size < 1:
		return nil, invalid("Size", fmt.Sprintf("must be at least 1 for the batches of %s", name))
	case batch.Wait < time.Millisecond:
		return nil, invalid("Wait", fmt.Sprintf("must be at least time.Millisecond for the batches of %s", name))
	case batch.Size > concurrency:
		const format = "of %d leaves no room for a batch of %s: give at least %d"
		return nil, invalid("Concurrency", fmt.Sprintf(format, concurrency, name, batch.Size))
	}
	return &collector[In, Out]{BatchHandler: batch}, nil
}

// run makes a task part of the next batch, and returns its outcome.
func (c *collector[In, Out]) run(ctx context.Context, job *Job, input In) (Out, error) {
	own := &member[In, Out]{BatchItem[In]{ctx, job, input}, make(chan Outcome[Out], 1)}
	ctx = findWatch(ctx).inner
	c.mutex.Lock()
	if c.waiting = append(c.waiting, own); len(c.waiting) == c.Size {
		c.start()
	}
	c.mutex.Unlock()

	// Wait for at most half of the remaining time. Otherwise every attempt could time out before it
	// runs.
	deadline, _ := ctx.Deadline()
	select {
	case outcome := <-own.outcome:
		return outcome.Result, outcome.Err
	case <-time.After(min(c.Wait, time.Until(deadline)/2)):
	case <-job.worker.leasing.Done():
	case <-ctx.Done():
	}
	c.mutex.Lock()
	if at := slices.Index(c.waiting, own); at >= 0 && ctx.Err() != nil {
		c.waiting = slices.Delete(c.waiting, at, at+1)
		own.outcome <- Outcome[Out]{Err: ctx.Err()}
	} else if at >= 0 {
		c.start()
	}
	c.mutex.Unlock()
	outcome := <-own.outcome
	return outcome.Result, outcome.Err
}

// start runs the waiting tasks as a batch. The caller must hold the mutex.
func (c *collector[In, Out]) start() {
	go c.call(c.waiting)
	c.waiting = nil
}

func (c *collector[In, Out]) call(members []*member[In, Out]) {
	ctx, abort := context.WithCancelCause(context.WithoutCancel(members[0].item.Context))
	defer abort(nil)
	items := make([]BatchItem[In], len(members))
	var stoppedCount atomic.Int64
	for i, member := range members {
		items[i] = member.item
		own := findWatch(member.item.Context).inner
		defer context.AfterFunc(own, func() {
			if stoppedCount.Add(1) == int64(len(members)) {
				abort(context.Cause(own))
			}
		})()
	}

	var outcomes []Outcome[Out]
	var err error
	hasReturned := false
	// The outcomes are sent in a deferred call, so that this also happens after a panic or Goexit.
	defer func() {
		if !hasReturned {
			err = &panicError{recover(), debug.Stack()}
		} else if err == nil && outcomes == nil {
			err = errNoResult
		} else if err == nil && len(outcomes) != len(members) {
			const format = "the handler returned %d outcomes for a batch of %d: it has to return one for each item"
			err = newPermanentError("InvalidResult", fmt.Errorf(format, len(outcomes), len(members)))
		}
		for i, member := range members {
			if err != nil {
				member.outcome <- Outcome[Out]{Err: err}
			} else {
				member.outcome <- Outcome[Out]{outcomes[i].Result, tameError(outcomes[i].Err)}
			}
		}
	}()
	watched := &watchedContext{inner: ctx}
	outcomes, err = c.Handle(watched, items)
	hasReturned = true
	// If the handler has checked any of the contexts, it may have returned early for all items.
	// Mark them all, so that an aborted item is not reported as a success (CLIENT-25).
	wasRead := func(one *member[In, Out]) bool { return findWatch(one.item.Context).wasRead.Load() }
	if watched.wasRead.Load() || slices.ContainsFunc(members, wasRead) {
		for _, member := range members {
			findWatch(member.item.Context).wasRead.Store(true)
		}
	}
}
