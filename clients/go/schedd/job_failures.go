// This file implements the failure handlers of jobs. Each runs as a callback: a task of its own,
// whose payload contains the task that has failed.

package schedd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
)

// OnFailure registers a handler that runs when the job has failed permanently or missed its start
// deadline. It runs as a separate task, which the cluster creates together with the failure, so a
// crash cannot lose it, and it is retried if it fails. OnFailure panics unless the job has the
// option HasFailureHandler.
//
// The handler also runs when a schedule skips a run, except for a pause, and then gets the zero
// value of In. So check the failure's state before you act on it.
//
// The handler is not called once the job has been redriven, or is known to have succeeded.
//
// The handler also runs if the payload does not fit In: see [JobFailed.HasValidInput]. For a digest,
// it is called for every event, even if some calls fail. [Job.Awaited] and [Job.Failures] describe
// the members of the task that has failed.
func (d *Definition[In, Out]) OnFailure(app *Application, handle func(ctx context.Context, job *Job, input In, failure *JobFailed) error) {
	own := app.add(d)
	if !d.options.HasFailureHandler {
		panic(fmt.Sprintf("schedd: OnFailure would never run: define the job %s with HasFailureHandler", d.name))
	}
	if own.newFailureHandler != nil {
		panic(fmt.Sprintf("schedd: the job %s has two failure handlers", d.name))
	}
	own.newFailureHandler = func(setup jobSetup) Handler {
		return func(ctx context.Context, job *Job) (any, error) {
			var event struct {
				Task    *Task
				Attempt *Attempt
			}
			if protojson.Unmarshal(job.Task.Payload, &event) != nil || event.Task == nil {
				return nil, d.newMismatchError("InvalidPayload", "the payload", errors.New("its failure handler takes only callbacks"))
			}
			payload, err := d.readFailedPayload(ctx, job, event.Task)
			if refusal, ok := errors.AsType[*Error](err); ok && refusal.TryAgain != TryAgainNo {
				return nil, err
			}
			hasPayload := err == nil
			var firstError error
			for _, part := range d.splitPayload(payload) {
				failure := newJobFailed(d.name, event.Task)
				// If the task has failed while it waited, the error of an earlier attempt is not the cause.
				if event.Attempt != nil && event.Attempt.Error != nil && !hasFailedWaiting(event.Task) {
					failure.Stack = event.Attempt.Error.Stack
				}
				input, fits := decodeLeniently[In](part.data)
				failure.HasValidInput = hasPayload && fits
				_, err := callThrough(ctx, setup.middleware, &JobCall{d.name, CallFailure, input, job}, func(ctx context.Context) (None, error) {
					return None{}, handle(ctx, job, input, failure)
				})
				firstError = cmp.Or(firstError, err)
			}
			return nil, firstError
		}
	}
}

// decodeLeniently returns the input, or else those of its fields that fit. A method of In that
// panics may be why the job has failed, and must not keep the failure handler from running.
func decodeLeniently[In any](data []byte) (input In, fits bool) {
	defer func() { _ = recover() }()
	input, mismatch := strictjson.Unmarshal[In](data)
	if mismatch != nil {
		_ = strictjson.UnmarshalKeepingIntegers(data, &input)
	}
	return input, mismatch == nil
}

func hasFailedWaiting(task *Task) bool {
	return task.EndReason == EndReasonDependencyFailed || task.EndReason == EndReasonWaitTimeout
}

// readFailedPayload returns the payload of the task that a callback reports.
func (d *Definition[In, Out]) readFailedPayload(ctx context.Context, callback *Job, failed *Task) ([]byte, error) {
	members := callback.AwaitedTasks(findWatch(ctx).inner)
	// If a step of a chain has started jobs, the callback lists those instead of the step before.
	// A step that has failed while it waited had no input, even if the step before was redriven since.
	if failed.Started != nil || hasFailedWaiting(failed) {
		members = func(func(*AwaitedTask, error) bool) {}
	}
	return d.resolvePayload(failed, members)
}

// warnIfCallbackMissing wraps a handler so that it warns, once, about a task without the callback
// for the job's failure handler. The server adds it only to the tasks of jobs that it knows.
func warnIfCallbackMissing(name string, handler Handler) Handler {
	var warning sync.Once
	isOurs := func(callback Callback) bool {
		return callback.Target.Worker != nil && callback.Target.Worker.Handler == name+failureSuffix
	}
	return func(ctx context.Context, job *Job) (any, error) {
		if !slices.ContainsFunc(job.Task.Callbacks, isOurs) {
			const message = "schedd: OnFailure will not run for this task: it was created before the job " +
				"was declared, by a producer that does not know of the failure handler"
			warning.Do(func() { job.processLogger().Warn(message, "job", name, "task", job.Task.ID) })
		}
		return handler(ctx, job)
	}
}
