// Jobs on the worker's side: plain handlers that check the payload and the result.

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

// Handle adds the job to app, with its handler. Errors and the end of ctx mean what they do for a
// [Handler]. A payload or result that does not fit makes a dead letter at once, of the error type
// InvalidPayload or InvalidResult. Handle panics if app has a handler for this name.
func (d *Definition[In, Out]) Handle(app *Application, handle func(ctx context.Context, job *Job, input In) (Out, error)) {
	d.expectDigest(false)
	app.implement(d, func(int, time.Duration) (Handler, error) { return d.checked(handle), nil })
}

// HandleBatch is like Handle, for many tasks in one call. One that does not fit joins no batch.
func (d *Definition[In, Out]) HandleBatch(app *Application, batch BatchHandler[In, Out]) {
	d.expectDigest(false)
	app.implement(d, func(concurrency int, waitMax time.Duration) (Handler, error) {
		batches, err := newCollector(d.name, batch, concurrency)
		if err != nil {
			return nil, err
		}
		batches.Wait = min(batches.Wait, waitMax)
		return d.checked(batches.run), nil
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
	// The result is checked inside, so that one that does not fit rolls the transaction back.
	once := DedupeHandler(store, DedupeOptions{}, func(ctx context.Context, job *Job, tx *sql.Tx) (any, error) {
		return d.checkedAll(func(ctx context.Context, job *Job, inputs []In) (Out, error) {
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

// OnFailure attaches a handler for when the job has failed for good or started too late. That is a
// task of its own, which the cluster makes with the failure, so no crash loses it; it is retried if
// it fails. OnFailure panics unless the job has the option HasFailureHandler.
// For a digest, the handler is called with each event.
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
			return nil, d.misfit("InvalidPayload", "the payload", errors.New("its failure handler takes only callbacks"))
		}
		inputs, err := d.inputsIn(event.Task.Payload)
		for i := 0; err == nil && i < len(inputs); i++ {
			err = handle(ctx, job, inputs[i], failureOf(d.name, event.Task))
		}
		return nil, err
	}
}

func (d *Definition[In, Out]) inputIn(payload []byte, what string) (In, error) {
	input, misfit := strictjson.Unmarshal[In](payload)
	if misfit != nil {
		return input, d.misfit("InvalidPayload", what, misfit)
	}
	return input, nil
}

func (d *Definition[In, Out]) checked(handle func(context.Context, *Job, In) (Out, error)) Handler {
	return d.checkedAll(func(ctx context.Context, job *Job, inputs []In) (Out, error) {
		return handle(ctx, job, inputs[0])
	})
}

func (d *Definition[In, Out]) checkedAll(handle func(context.Context, *Job, []In) (Out, error)) Handler {
	return func(ctx context.Context, job *Job) (any, error) {
		inputs, err := d.inputsIn(job.Task.Payload)
		if err != nil {
			return nil, err
		}
		result, err := handle(ctx, job, inputs)
		if err != nil {
			return nil, err
		}
		data, misfit := strictjson.Marshal(result)
		if misfit != nil {
			return nil, d.misfit("InvalidResult", "the result", misfit)
		}
		if len(data) == 0 {
			return nil, nil
		}
		return json.RawMessage(data), nil
	}
}

func (d *Definition[In, Out]) misfit(errorType, what string, why error) error {
	return unmendable(errorType, fmt.Errorf("%s does not fit the job %s: %w", what, d.name, why))
}

// unmendable is an error that no retry would mend. Its types are the same in all languages.
func unmendable(errorType string, err error) error { return Permanent(&typedError{err, errorType}) }

type typedError struct {
	error
	errorType string
}

func (e *typedError) ErrorType() string { return e.errorType }

func (e *typedError) Unwrap() error { return e.error }

// expectingCallback warns once of a task whose producer knew nothing of the failure handler.
func expectingCallback(name string, handler Handler) Handler {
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
