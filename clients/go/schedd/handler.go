package schedd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
)

// Handler runs one attempt of a task.
//
// The result is stored with the task, up to 64 KiB. Bytes and strings are stored as they are, and
// other values as JSON. An error or a panic fails the attempt; see also [Permanent], [RetryAfter]
// and [Snooze].
//
// The handler has to stop when ctx ends. [context.Cause] is then [ErrTaskCancelled],
// [ErrAttemptTimedOut], [ErrLeaseLost], [ErrRunReplaced], [ErrRunTerminated] or [ErrWorkerStopped].
// A handler that checks ctx and returns after ctx has ended may have skipped work. Its attempt
// therefore fails even if it returns no error, unless the cause is [ErrRunReplaced].
type Handler func(ctx context.Context, job *Job) (result any, err error)

// The causes with which the context of a [Handler] ends.
var (
	ErrTaskCancelled   = errors.New("the task was cancelled")
	ErrAttemptTimedOut = errors.New("the attempt took longer than the task allows")
	ErrLeaseLost       = errors.New("the lease was lost, or could not be renewed in time")
	ErrWorkerStopped   = errors.New("the worker stopped before the handler had ended")
	// ErrRunReplaced only asks the handler to end soon; its outcome still counts.
	ErrRunReplaced = errors.New("a later occurrence of the schedule waits for the end of this run")
	// ErrRunTerminated is also an ErrTaskCancelled for [errors.Is].
	ErrRunTerminated = fmt.Errorf("%w by the overlap policy of its schedule", ErrTaskCancelled)
)

// Job is one attempt of a task.
type Job struct {
	Task Task
	// Attempt counts from 1.
	Attempt int
	// LastAttempt means that a failure ends the task. False does not guarantee another attempt,
	// because the task may reach its maximum age first. A stored step renews the attempts, and
	// updates this field. Inside [Job.Parallel], read it from the step's own Job.
	LastAttempt bool
	// IdempotencyKey is the same for all attempts of a task. Deduplicate side effects by it.
	IdempotencyKey string
	// FencingToken rises with every attempt. A store that remembers the highest one can refuse late
	// writes of an attempt that was presumed dead.
	FencingToken int64

	// These fields are nil if the Job was not created by a worker, as in a user's unit test.
	worker *Worker
	output *output
	starts *starts
	steps  *steps
	// stepLog is set in the copy of a Job that a step's function gets.
	stepLog *output
	// These fields say whether a job has to give back an input that it cannot read whole.
	inputForm       string
	mayIgnoreFields bool
}

// Stopping returns a channel that is closed as soon as the worker begins to shut down. The handler
// may still run until the stop timeout. A long one can save its place and return
// [ErrWorkerStopped], which hands the task to another worker without using up an attempt.
func (j *Job) Stopping() <-chan struct{} {
	if j.worker == nil {
		return nil
	}
	return j.worker.leasing.Done()
}

// hasMadeWay returns whether a handler's error hands its task back after [Job.Stopping].
func (j *Job) hasMadeWay(err error) bool {
	return j.worker != nil && j.worker.leasing.Err() != nil && errors.Is(err, ErrWorkerStopped)
}

// JSONHandler decodes the payload for a handler. If it cannot be decoded, the task fails
// permanently. In an interface, an integer that a float64 would print with other digits becomes a
// json.Number.
func JSONHandler[Payload any](handle func(context.Context, *Job, Payload) (any, error)) Handler {
	return func(ctx context.Context, job *Job) (any, error) {
		var payload Payload
		if len(job.Task.Payload) > 0 {
			if err := strictjson.UnmarshalKeepingIntegers(job.Task.Payload, &payload); err != nil {
				return nil, Permanent(fmt.Errorf("the payload is not the JSON of a %T: %w", payload, err))
			}
		}
		return handle(ctx, job, payload)
	}
}

// Permanent marks an error so that the task is not retried, and becomes a dead letter.
// It returns nil for nil.
func Permanent(err error) error {
	if err == nil {
		return nil
	}
	return &permanentError{tameError(err)}
}

// RetryAfter marks an error so that the next attempt waits at least delay, up to 366 days. It
// returns nil if err is nil.
func RetryAfter(delay time.Duration, err error) error {
	if err == nil {
		return nil
	}
	return &retryAfterError{tameError(err), delay}
}

// Snooze returns an error that postpones the task by 1 second to 366 days, without using up an
// attempt.
func Snooze(delay time.Duration) error { return &snoozeError{delay} }

type permanentError struct{ error }

func (e *permanentError) Unwrap() error { return e.error }

type retryAfterError struct {
	error
	delay time.Duration
}

func (e *retryAfterError) Unwrap() error { return e.error }

type snoozeError struct{ delay time.Duration }

func (e *snoozeError) Error() string { return "the task is postponed by " + e.delay.String() }

type panicError struct {
	value any
	stack []byte
}

func (e *panicError) Error() string { return "panic: " + describePanic(e.value) }

func (e *panicError) ErrorType() string { return "panic" }

func (e *panicError) Stack() []byte { return e.stack }

// These are the server's limits for a progress text and for the parts of an error.
const (
	progressBytesMax = 1 << 10
	messageBytesMax  = 4 << 10
	stackBytesMax    = 8 << 10
)

// buildReport converts a handler's return values to a report. If the error has a method ErrorType()
// string, that type is reported, so that retry rules can match it.
func buildReport(result any, err error) report {
	if err == nil {
		return report{":complete", object{"completed": encodeResult(result)}}
	}
	if errors.Is(err, ErrSuspended) {
		return report{":snooze", object{"snoozed": object{"awaitsSteps": true}}}
	}
	if snooze, ok := errors.AsType[*snoozeError](err); ok {
		return buildSnoozeReport(snooze.delay)
	}
	// Unlike err.Error(), Sprint survives an error that is a nil pointer.
	failed := object{"message": truncate(fmt.Sprint(err), messageBytesMax)}
	if _, ok := errors.AsType[*permanentError](err); ok {
		failed["permanent"] = true
	}
	if _, ok := errors.AsType[*unreadableError](err); ok {
		failed["unreadable"] = true
	}
	if later, ok := errors.AsType[*retryAfterError](err); ok {
		failed["retryAfter"] = max(later.delay, 0)
	}
	if panicked, ok := errors.AsType[*panicError](err); ok {
		failed["stack"] = truncate(string(panicked.stack), stackBytesMax)
	}
	if step, ok := errors.AsType[*StepFailed](err); ok {
		if panicked, ok := errors.AsType[*panicError](step.Cause); ok {
			failed["stack"] = truncate(string(panicked.stack), stackBytesMax)
		}
	}
	if typed := interface{ ErrorType() string }(nil); errors.As(err, &typed) {
		failed["errorType"] = typed.ErrorType()
	}
	return buildFailureReport(failed)
}

func buildSnoozeReport(delay time.Duration) report {
	return report{":snooze", object{"snoozed": object{"delay": delay}}}
}

func buildFailureReport(failed object) report { return report{":fail", object{"failed": failed}} }

// truncate shortens text to bytesMax without splitting a character.
func truncate(text string, bytesMax int) string {
	if len(text) <= bytesMax {
		return text
	}
	return strings.ToValidUTF8(text[:bytesMax], "")
}
