// This file makes every call of a job's function: it applies the application's middleware, and then
// the job's RetryOn.

package schedd

import (
	"context"
	"errors"
	"runtime/debug"
	"sync/atomic"
)

// Middleware wraps each call of a job's function, for example to measure it, to report its error
// or to add a value to its context. It must call next exactly once. next returns the function's
// error, and also turns a panic into an error that has a method Stack() []byte.
//
// An error that the middleware returns replaces the outcome, so it can apply [RetryAfter], [Snooze]
// or [Permanent]. It cannot hide a failure: if it returns nil, the function's error still counts.
type Middleware func(ctx context.Context, call *JobCall, next func(context.Context) error) error

// JobCall describes the call that a [Middleware] wraps.
type JobCall struct {
	// Name is the job's name.
	Name string
	Kind CallKind
	// Input has the job's input type, or is a slice of that type for a batch or a digest.
	Input any
	// Job is the running attempt. For a batch, it is that of the first item.
	Job *Job
}

// CallKind says which function of a job is called.
type CallKind string

// The kinds of call. CallRun is for both Handle and HandleOnce.
const (
	CallRun     CallKind = "run"
	CallBatch   CallKind = "batch"
	CallDigest  CallKind = "digest"
	CallFailure CallKind = "failure"
)

var (
	errNextNotCalled   = errors.New("a middleware has returned before the job's function ended: it must call next, and wait for it")
	errNextCalledTwice = errors.New("a middleware has called next twice: to run the job again, return an error")
)

// callThrough calls run inside the middleware, of which the first is the outermost.
func callThrough[Out any](ctx context.Context, middleware []Middleware, call *JobCall, run func(context.Context) (Out, error)) (result Out, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = &panicError{cause, debug.Stack()}
		}
		err = tameError(err)
	}()
	if len(middleware) == 0 {
		return run(ctx)
	}
	// A middleware may call next on another goroutine, so the outcome travels through a channel.
	ended := make(chan Outcome[Out], 1)
	var callCount atomic.Int32
	err = middleware[0](ctx, call, func(ctx context.Context) error {
		if callCount.Add(1) > 1 {
			return errNextCalledTwice
		}
		result, err := callThrough(ctx, middleware[1:], call, run)
		ended <- Outcome[Out]{result, err}
		return err
	})
	switch {
	case err != nil:
		return result, err
	case callCount.Load() > 1:
		return result, errNextCalledTwice
	case len(ended) == 0:
		return result, errNextNotCalled
	}
	outcome := <-ended
	return outcome.Result, outcome.Err
}

// applyRetryOn makes an error permanent unless retryOn accepts it. It leaves alone the errors that
// say nothing about the job's own work: those that ask for a later attempt, those of an attempt
// that was told to stop, and those that the client itself has caused.
func applyRetryOn(ctx context.Context, job *Job, retryOn func(error) bool, err error) error {
	if err == nil || retryOn == nil || findWatch(ctx).inner.Err() != nil || job.starts.hasFailed() {
		return err
	}
	_, isLater := errors.AsType[*retryAfterError](err)
	_, isSnooze := errors.AsType[*snoozeError](err)
	isMisuse := errors.Is(err, errNextNotCalled) || errors.Is(err, errNextCalledTwice)
	if isMisuse || job.hasMadeWay(err) || isLater || isSnooze {
		return err
	}
	// If retryOn panics, the job is retried, and its record keeps the job's own error.
	isRetried := true
	callHook(job.processLogger(), "RetryOn", err, func() { isRetried = retryOn(err) })
	if isRetried {
		return err
	}
	return Permanent(err)
}
