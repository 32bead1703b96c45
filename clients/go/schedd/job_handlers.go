// This file is the worker's side of jobs. It wraps typed handlers in plain ones that decode the
// payload and encode the result.

package schedd

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
	"schedd.invalid/schedd.git/clients/go/webhook"
)

// Handle registers the job and its handler with app. Errors and ctx work as they do for a
// [Handler]. An invalid payload or result makes the task a dead letter at once, with the error type
// InvalidPayload or InvalidResult. Handle panics if app already has a handler for this name.
func (d *Definition[In, Out]) Handle(app *Application, handle func(ctx context.Context, job *Job, input In) (Out, error)) {
	d.expectDigest(false)
	app.implement(d, func(int, time.Duration) (Handler, error) { return d.wrapHandler(handle), nil })
}

// HandleBatch is like Handle, but passes many tasks to one call. A task with an invalid payload
// fails on its own, without joining a batch.
func (d *Definition[In, Out]) HandleBatch(app *Application, batch BatchHandler[In, Out]) {
	d.expectDigest(false)
	app.implement(d, func(concurrency int, waitMax time.Duration) (Handler, error) {
		batches, err := newCollector(d.name, batch, concurrency)
		if err != nil {
			return nil, err
		}
		batches.Wait = min(batches.Wait, waitMax)
		return d.wrapHandler(batches.run), nil
	})
}

// HandleOnce is like Handle, but the handler succeeds at most once per task: see [DedupeHandler].
// With a [webhook.PostgresStore], what it writes through tx commits together with its result.
func (d *Definition[In, Out]) HandleOnce(
	app *Application,
	store webhook.Store,
	handle func(ctx context.Context, job *Job, tx *sql.Tx, input In) (Out, error),
) {
	d.expectDigest(false)
	d.handleAllOnce(app, store, func(ctx context.Context, job *Job, tx *sql.Tx, inputs []In) (Out, error) {
		return handle(ctx, job, tx, inputs[0])
	})
}

func (d *Definition[In, Out]) handleAllOnce(app *Application, store webhook.Store, handle func(context.Context, *Job, *sql.Tx, []In) (Out, error)) {
	// The result is checked inside the transaction, so that an invalid result rolls it back.
	once := DedupeHandler(store, DedupeOptions{}, func(ctx context.Context, job *Job, tx *sql.Tx) (any, error) {
		return d.wrapListHandler(func(ctx context.Context, job *Job, inputs []In) (Out, error) {
			return handle(ctx, job, tx, inputs)
		})(ctx, job)
	})
	handler := func(ctx context.Context, job *Job) (any, error) {
		result, err := once(ctx, job)
		if text, isText := result.(string); isText {
			data, _ := json.Marshal(text) // The store returns a JSON string as text.
			result = json.RawMessage(data)
		}
		return result, err
	}
	app.implement(d, func(int, time.Duration) (Handler, error) { return handler, nil })
}

// OnFailure registers a handler that runs when the job has failed permanently or missed its start
// deadline. It runs as a separate task, which the cluster creates together with the failure, so a
// crash cannot lose it, and it is retried if it fails. For a digest, the handler is called once for
// each event. OnFailure panics unless the job has the option HasFailureHandler.
func (d *Definition[In, Out]) OnFailure(app *Application, handle func(ctx context.Context, job *Job, input In, failure *JobFailed) error) {
	own := app.add(d)
	if !d.options.HasFailureHandler {
		panic(fmt.Sprintf("schedd: OnFailure would never run: define the job %s with HasFailureHandler", d.name))
	}
	if own.onFailure != nil {
		panic(fmt.Sprintf("schedd: the job %s has two failure handlers", d.name))
	}
	own.onFailure = func(ctx context.Context, job *Job) (any, error) {
		var event struct{ Task *Task }
		if protojson.Unmarshal(job.Task.Payload, &event) != nil || event.Task == nil {
			return nil, d.newMismatchError("InvalidPayload", "the payload", errors.New("its failure handler takes only callbacks"))
		}
		inputs, err := d.decodeInputs(event.Task.Payload)
		for i := 0; err == nil && i < len(inputs); i++ {
			err = handle(ctx, job, inputs[i], newJobFailed(d.name, event.Task))
		}
		return nil, err
	}
}

func (d *Definition[In, Out]) decodeInput(payload []byte, what string) (In, error) {
	input, mismatch := strictjson.Unmarshal[In](payload)
	if mismatch != nil {
		return input, d.newMismatchError("InvalidPayload", what, mismatch)
	}
	return input, nil
}

func (d *Definition[In, Out]) wrapHandler(handle func(context.Context, *Job, In) (Out, error)) Handler {
	return d.wrapListHandler(func(ctx context.Context, job *Job, inputs []In) (Out, error) {
		return handle(ctx, job, inputs[0])
	})
}

func (d *Definition[In, Out]) wrapListHandler(handle func(context.Context, *Job, []In) (Out, error)) Handler {
	return func(ctx context.Context, job *Job) (any, error) {
		inputs, err := d.decodeInputs(job.Task.Payload)
		if err != nil {
			return nil, err
		}
		result, err := handle(ctx, job, inputs)
		if err != nil {
			return nil, err
		}
		data, mismatch := strictjson.Marshal(result)
		if mismatch != nil {
			return nil, d.newMismatchError("InvalidResult", "the result", mismatch)
		}
		if len(data) == 0 {
			return nil, nil
		}
		return json.RawMessage(data), nil
	}
}

func (d *Definition[In, Out]) newMismatchError(errorType, what string, why error) error {
	return newPermanentError(errorType, fmt.Errorf("%s does not fit the job %s: %w", what, d.name, why))
}

// newPermanentError builds an error that a retry would not fix. The error types are the same in the
// clients of all languages.
func newPermanentError(errorType string, err error) error {
	return Permanent(&typedError{err, errorType})
}

type typedError struct {
	error
	errorType string
}

func (e *typedError) ErrorType() string { return e.errorType }

func (e *typedError) Unwrap() error { return e.error }

// warnIfCallbackMissing wraps a handler so that it warns, once, about a task that was enqueued without
// the callback for the job's failure handler.
func warnIfCallbackMissing(name string, handler Handler) Handler {
	var warning sync.Once
	isOurs := func(callback Callback) bool {
		return callback.Target.Worker != nil && callback.Target.Worker.Handler == name+failureSuffix
	}
	return func(ctx context.Context, job *Job) (any, error) {
		if !slices.ContainsFunc(job.Task.Callbacks, isOurs) {
			const message = "schedd: OnFailure will not run for this task: its producer has to declare " +
				"that the job has a failure handler"
			warning.Do(func() { job.processLogger().Warn(message, "job", name, "task", job.Task.ID) })
		}
		return handler(ctx, job)
	}
}
