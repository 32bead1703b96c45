// This file is the worker's side of jobs. It wraps typed handlers in plain ones, which take these
// steps: decode the payload, begin the transaction of HandleOnce, call the job's function through
// the middleware, and encode the result.

package schedd

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/postgres"
	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
	"schedd.invalid/schedd.git/clients/go/webhook"
)

// jobSetup is what an application tells a job when it builds the job's handlers for one pool.
type jobSetup struct {
	concurrency  int
	batchWaitMax time.Duration
	middleware   []Middleware
	retryOn      func(error) bool
	// leftOutWarning lets the worker say only once that the job's results cannot be stored.
	leftOutWarning *sync.Once
}

// listFunction is a job's function in its most general form. inputs has one item unless the job is
// a digest, and tx is nil unless the job is handled once.
type listFunction[In, Out any] func(ctx context.Context, job *Job, tx *sql.Tx, inputs []In) (Out, error)

// Handle registers the job and its handler with app. Errors and ctx work as they do for a
// [Handler]. Handle panics if app already has a handler for this name.
//
// A payload that does not fit In is left to workers of other versions. If there are none, the task
// becomes a dead letter with the error type InvalidPayload. A result that JSON cannot hold, or that
// its own Validate method refuses, is left out, and the task completes.
func (d *Definition[In, Out]) Handle(app *Application, handle func(ctx context.Context, job *Job, input In) (Out, error)) {
	d.expectDigest(false)
	d.register(app, nil, func(ctx context.Context, job *Job, _ *sql.Tx, inputs []In) (Out, error) {
		return handle(ctx, job, inputs[0])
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
	d.register(app, wrapOnce(store), func(ctx context.Context, job *Job, tx *sql.Tx, inputs []In) (Out, error) {
		return handle(ctx, job, tx, inputs[0])
	})
}

// HandleBatch is like Handle, but passes many tasks to one call. A task whose payload does not fit
// never joins a batch.
func (d *Definition[In, Out]) HandleBatch(app *Application, batch BatchHandler[In, Out]) {
	d.expectDigest(false)
	app.implement(d, batch.Size, func(setup jobSetup) (Handler, error) {
		batches, err := newCollector(d.name, batch, setup.concurrency)
		if err != nil {
			return nil, err
		}
		batches.Wait = min(batches.Wait, setup.batchWaitMax)
		batches.Handle = func(ctx context.Context, items []BatchItem[In]) ([]Outcome[Out], error) {
			inputs := make([]In, len(items))
			for i, item := range items {
				inputs[i] = item.Input
			}
			call := &JobCall{d.name, CallBatch, inputs, items[0].Job}
			return callThrough(ctx, setup.middleware, call, func(ctx context.Context) ([]Outcome[Out], error) {
				return batch.Handle(ctx, items)
			})
		}
		return func(ctx context.Context, job *Job) (any, error) {
			inputs, err := d.readInputs(ctx, job)
			if err != nil {
				return nil, err
			}
			result, err := batches.run(ctx, job, inputs[0])
			if err == errNoResult {
				return nil, nil
			}
			if err != nil {
				return nil, applyRetryOn(ctx, job, setup.retryOn, err)
			}
			return d.encodeResult(job, setup, result), nil
		}, nil
	})
}

// transactor runs work in a transaction, or returns the result of an earlier attempt.
type transactor func(ctx context.Context, job *Job, work func(*sql.Tx) (any, error)) (any, error)

func wrapOnce(store webhook.Store) transactor {
	return func(ctx context.Context, job *Job, work func(*sql.Tx) (any, error)) (any, error) {
		once := DedupeHandler(store, DedupeOptions{}, func(_ context.Context, _ *Job, tx *sql.Tx) (any, error) {
			return work(tx)
		})
		result, err := once(ctx, job)
		// The store returns a JSON string as text, and also the note about a result that was left out.
		text, isText := result.(string)
		if !isText {
			return result, err
		}
		if why, isLeftOut := strings.CutPrefix(text, leftOutPrefix); isLeftOut {
			return leftOutResult(why), nil
		}
		data, _ := json.Marshal(text)
		return json.RawMessage(data), nil
	}
}

// register registers a handler that takes one task at a time. transact may be nil.
func (d *Definition[In, Out]) register(app *Application, transact transactor, handle listFunction[In, Out]) {
	app.implement(d, 1, func(setup jobSetup) (Handler, error) {
		return func(ctx context.Context, job *Job) (any, error) {
			// The payload is read inside the transaction, so that an attempt which only repeats
			// a stored result does not depend on it.
			work := func(tx *sql.Tx) (any, error) {
				inputs, err := d.readInputs(ctx, job)
				if err != nil {
					return nil, err
				}
				call := &JobCall{d.name, CallDigest, inputs, job}
				if d.digest == nil {
					call.Kind, call.Input = CallRun, inputs[0]
				}
				result, err := callThrough(ctx, setup.middleware, call, func(ctx context.Context) (Out, error) {
					return driveSteps(ctx, job, func(ctx context.Context) (Out, error) { return handle(ctx, job, tx, inputs) })
				})
				// The transaction has lost against a concurrent one, which is no fault of the job.
				if tx != nil && postgres.IsSerializationFailure(err) {
					return nil, err
				}
				// A step has already decided whether its own failure is worth a retry.
				if err != nil && job.steps.findFailure() != nil {
					return nil, err
				}
				if err != nil {
					return nil, applyRetryOn(ctx, job, setup.retryOn, err)
				}
				return d.encodeResult(job, setup, result), nil
			}
			job.steps.allow(setup.retryOn, transact != nil)
			job.steps.guard.exempt(d.options.ExemptWaits)
			if transact == nil {
				return work(nil)
			}
			return transact(ctx, job, work)
		}, nil
	})
}

// readInputs returns the events of a digest, or the single input of any other job.
func (d *Definition[In, Out]) readInputs(ctx context.Context, job *Job) ([]In, error) {
	payload, err := d.resolvePayload(&job.Task, job.AwaitedTasks(findWatch(ctx).inner))
	if err != nil {
		return nil, err
	}
	// One invalid event holds back the whole digest, so that a redrive does not run any event twice.
	parts := d.splitPayload(payload)
	inputs := make([]In, len(parts))
	for i, part := range parts {
		if inputs[i], err = d.decodeInput(part.data, part.name); err != nil {
			return nil, &unreadableError{err}
		}
		if err = d.checkForm(job, part.data); err != nil {
			return nil, err
		}
	}
	return inputs, nil
}

// unreadableError means that the job has done no work, because its payload or its stored waits do
// not fit this version of it. The server then offers the task to workers of other versions.
type unreadableError struct{ error }

func (e *unreadableError) Unwrap() error { return e.error }

func (d *Definition[In, Out]) decodeInput(payload []byte, what string) (In, error) {
	input, mismatch := strictjson.Unmarshal[In](payload)
	if mismatch != nil {
		return input, d.newMismatchError("InvalidPayload", what, mismatch)
	}
	return input, nil
}

// encodeResult converts the result of finished work for a plain handler. A result that is invalid
// or that JSON cannot hold is left out, because failing the task would invite a second run.
func (d *Definition[In, Out]) encodeResult(job *Job, setup jobSetup, result Out) any {
	data, err := marshalResult(result)
	if err != nil {
		setup.leftOutWarning.Do(func() {
			const message = "schedd: the job completes without its result, which cannot be stored"
			job.processLogger().Warn(message, "job", d.name, "task", job.Task.ID, "why", err.Error())
		})
		return leftOutResult(err.Error())
	}
	if len(data) == 0 {
		return nil
	}
	return json.RawMessage(data)
}

// marshalResult also returns an error if one of the result's methods panics.
func marshalResult[Out any](result Out) (_ []byte, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v", cause)
		}
	}()
	data, mismatch := strictjson.Marshal(result)
	if mismatch != nil {
		return nil, mismatch
	}
	return data, nil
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
