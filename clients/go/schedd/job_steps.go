// This file has the kinds of steps, other than signals. step_flow.go has what they share.

package schedd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
)

// The server stores no more than this.
const (
	stepResultBytesMax = 256 << 10
	stepErrorBytesMax  = 512
	stepLogLinesMax    = 20
)

// ErrSuspended means that a step has no answer in this attempt, because it waits or will be retried.
// Return it. If the handler goes on instead, its later steps return this error too, and its result
// is ignored.
var ErrSuspended = errors.New("the job continues in a later attempt")

// StepFailed means that a step has failed for good. It is the only error of a step that a handler
// may act on. If the handler returns it, the job becomes a dead letter.
type StepFailed struct {
	Step, Message string
	// Type is the type of the step's last error, or a code such as CANCELLED or TASK_EXISTS.
	Type string
	// Cause is the function's own error at first. Later passes rebuild it from Type and Message, so a
	// handler may choose only by those two. For that reason errors.Is and errors.As do not look at it.
	Cause error
}

func (e *StepFailed) Error() string {
	if e.Type == invalidStepType {
		return fmt.Sprintf("the step %s is invalid: %s", e.Step, e.Message)
	}
	return fmt.Sprintf("the step %s has failed: %s", e.Step, e.Message)
}

// RunStep calls work unless it has succeeded before, and returns its stored result. After a failure,
// a crash or a wait, the handler starts from the top. Everything that has an effect, or that may give
// another answer next time, therefore belongs inside a step.
//
// work gets a copy of the job with the step's own IdempotencyKey, Attempt, LastAttempt and log. Pass
// that key to the service that it calls, because a crash before the result is stored repeats the work.
// If work fails, RunStep returns [ErrSuspended] while the job's policy allows a retry, and then [*StepFailed].
func RunStep[Out any](ctx context.Context, job *Job, name string, work func(ctx context.Context, step *Job) (Out, error)) (result Out, err error) {
	err = job.takeStep(ctx, name, StepKindRun, func(t *ticket, name string, stored JobStep) (err error) {
		if stored.State != StepStateCompleted {
			if stored.Result, err = runAndSave(ctx, job, t, name, stored.AttemptCount+1, work); err != nil {
				return err
			}
		}
		result, err = decodeStepResult[Out](name, stored.Result)
		return err
	})
	return result, err
}

// Sleep is a step that waits. The job holds no worker's slot meanwhile, so Sleep returns
// [ErrSuspended] at first, and nil in the attempt after the wait.
func (j *Job) Sleep(ctx context.Context, name string, duration time.Duration) error {
	duration = max(duration, 0)
	return j.sleep(ctx, name, object{"sleep": &duration})
}

// SleepUntil is like [Job.Sleep], but waits until a time.
func (j *Job) SleepUntil(ctx context.Context, name string, until time.Time) error {
	return j.sleep(ctx, name, object{"sleepUntil": formatWaitEnd(until)})
}

// formatWaitEnd keeps the zero time in a request, so that the server refuses it like any other time
// before 2000. As a time.Time, it would be left out.
func formatWaitEnd(until time.Time) string { return until.UTC().Format(time.RFC3339Nano) }

func (j *Job) sleep(ctx context.Context, name string, fields object) error {
	return j.takeStep(ctx, name, StepKindSleep, func(_ *ticket, name string, stored JobStep) error {
		if stored.State == StepStateCompleted {
			return nil
		}
		return cmp.Or(j.saveStep(name, fields), ErrSuspended)
	})
}

// Call is a step of caller that runs this job as its child. Like [Job.Sleep], it returns
// [ErrSuspended] at first. Later it returns the result, or [*StepFailed] if there is none.
func (d *Definition[In, Out]) Call(ctx context.Context, caller *Job, name string, input In, options ...EnqueueOptions) (result Out, err error) {
	err = caller.takeStep(ctx, name, StepKindCall, func(_ *ticket, name string, stored JobStep) (err error) {
		if stored.State == StepStateCompleted {
			result, err = decodeStepResult[Out](name, stored.Result)
			return err
		}
		_, err = d.createInStep(caller, name, object{"awaitsResult": true}, input, options)
		return cmp.Or(err, ErrSuspended)
	})
	return result, err
}

// EnqueueStep is a step of caller that enqueues this job once, and does not wait for it. It returns
// [*StepFailed] if the job's id or dedupe key is taken.
func (d *Definition[In, Out]) EnqueueStep(ctx context.Context, caller *Job, name string, input In, options ...EnqueueOptions) (handle *JobHandle[Out], err error) {
	err = caller.takeStep(ctx, name, StepKindEnqueue, func(t *ticket, name string, stored JobStep) (err error) {
		if stored.State != StepStateCompleted {
			err = caller.steps.store(t, object{}, func(fields object) (err error) {
				stored.TaskID, err = d.createInStep(caller, name, fields, input, options)
				return err
			})
		}
		// The cluster has stored this refusal as the step's outcome.
		if refusal, ok := errors.AsType[*Error](err); ok && refusal.Metadata["stepError"] != "" {
			return newStepError(name, string(refusal.Code), refusal.Metadata["stepError"])
		}
		if err != nil {
			return err
		}
		handle = d.ByID(caller.worker.client, stored.TaskID)
		return nil
	})
	return handle, err
}

// Parallel runs each branch in a goroutine, so that one may take steps while another waits. A branch
// must pass its own ctx to its steps. Parallel returns [ErrSuspended] until all branches have ended,
// and then the error of the first that has failed.
func (j *Job) Parallel(ctx context.Context, branches ...func(ctx context.Context) error) error {
	if j.steps == nil {
		return errNoWorker
	}
	outer, goroutine := j.steps.locate(ctx)
	if outer.isHalted.Load() {
		return ErrSuspended
	}
	errs := make([]error, len(branches))
	owns := make([]branch, len(branches))
	var running sync.WaitGroup
	for i, run := range branches {
		running.Go(func() {
			own := &owns[i]
			own.parent, own.goroutine = outer, readGoroutineID()
			own.isInStep, own.isNested = outer.isInStep, outer.isNested
			_, errs[i] = callThrough(context.WithValue(ctx, j.steps, own), nil, nil, func(ctx context.Context) (None, error) {
				return None{}, run(ctx)
			})
		})
	}
	running.Wait()
	j.refreshLastAttempt(outer)
	isHalted := slices.Contains(errs, ErrSuspended)
	for i := range owns {
		owns[i].isJoined.Store(true)
		isHalted = isHalted || owns[i].isHalted.Load()
	}
	if isHalted {
		return j.steps.halt(outer, goroutine)
	}
	if at := slices.IndexFunc(errs, func(err error) bool { return err != nil }); at >= 0 {
		return errs[at]
	}
	return nil
}

func (d *Definition[In, Out]) createInStep(caller *Job, name string, fields object, input In, options []EnqueueOptions) (id string, err error) {
	task, err := d.Task(input, options...)
	if err != nil {
		return "", newStepError(name, invalidStepType, err.Error())
	}
	if len(options) > 0 && options[0].RequestID != "" {
		return "", newStepError(name, invalidStepType, "a step has a request id of its own; leave RequestID out")
	}
	fields["task"] = &task
	return caller.sendStep(":enqueueStep", name, fields)
}

// runAndSave runs a step's function, and returns its result as JSON once that is stored (CLIENT-41).
func runAndSave[Out any](ctx context.Context, job *Job, t *ticket, name string, attempt int, work func(context.Context, *Job) (Out, error)) (string, error) {
	s, step, began := job.steps, job.copyForStep(), time.Now()
	key := sha256.Sum256([]byte(s.scope + "\n" + name))
	step.IdempotencyKey, step.Attempt, step.stepLog = fmt.Sprintf("%x", key[:16]), attempt, newOutput()
	result, err := callThrough(context.WithValue(ctx, s, &branch{isInStep: true}), nil, nil, func(ctx context.Context) (Out, error) {
		defer job.output.trackStep(s.watch.inner, name)()
		defer s.markWorking(t.goroutine)()
		return work(ctx, &step)
	})
	save := func(field string, outcome any) error {
		// The client would warn that a short, unrounded time lacks its unit.
		fields := object{field: outcome, "runTime": time.Since(began).Round(time.Millisecond)}
		if logged, _ := step.stepLog.unsent(); logged != nil {
			fields["log"] = logged.Log[max(0, len(logged.Log)-stepLogLinesMax):]
		}
		if failure, isFailure := outcome.(object); isFailure && failure["permanent"] == false {
			return job.saveStep(name, fields)
		}
		return s.store(t, fields, func(fields object) error { return job.saveStep(name, fields) })
	}
	// An errgroup cancels its other goroutines when one of them fails, which says nothing about this step.
	isCancelled := err != nil && s.isOrdered() && s.watch.inner.Err() == nil && ctx.Err() == context.Canceled
	if isCancelled && (errors.Is(err, context.Canceled) || errors.Is(err, context.Cause(ctx))) {
		return "", &cancelledStep{context.Canceled}
	}
	// A function that has seen its context end may have returned early (CLIENT-25).
	if err = cmp.Or(err, s.watch.findSeenStop()); err != nil {
		return "", job.saveStepFailure(name, err, save)
	}
	why := "the results of a job's steps hold 256 KiB together"
	data, err := marshalResult(result)
	if text := string(data); err != nil {
		why = err.Error()
	} else if len(text) <= stepResultBytesMax {
		if err = save("result", &text); findRule(err) != "RESULTS_TOO_LARGE" {
			return text, err
		}
	}
	message := "it has run, but its result cannot be stored: " + why +
		"; a redrive goes on without the result, and runs the step only under another name"
	err = save("failure", object{"message": message, "errorType": invalidStepType, "permanent": true})
	return "", cmp.Or(err, newStepError(name, invalidStepType, message))
}

// saveStepFailure stores the failure of a step's function, and returns the error of the step.
func (j *Job) saveStepFailure(name string, err error, save func(string, any) error) error {
	s := j.steps
	failed, isFailure := buildReport(nil, applyRetryOn(s.watch, j, s.retryOn, err)).fields["failed"].(object)
	if s.watch.inner.Err() != nil || j.hasMadeWay(err) {
		return s.stop(err)
	}
	if !isFailure {
		return s.failBranch(err)
	}
	message := truncate(fmt.Sprint(err), stepErrorBytesMax)
	errorType, _ := failed["errorType"].(string)
	isPermanent, outcome := failed["permanent"] != nil, newStepErrorFrom(name, errorType, message, err)
	if !isPermanent {
		outcome = s.failBranch(err)
	}
	return cmp.Or(save("failure", object{"message": message, "errorType": errorType, "permanent": isPermanent}), outcome)
}

func decodeStepResult[Out any](name, text string) (result Out, err error) {
	if _, isNone := any(&result).(*None); isNone {
		return result, nil
	}
	result, mismatch := strictjson.Unmarshal[Out]([]byte(text))
	if mismatch != nil {
		return result, newStepError(name, invalidStepType, "its result does not fit: "+mismatch.Error()+"; keep the type able to read stored results")
	}
	return result, nil
}
