// Jobs on the producer's side: their definition, and the tasks that are made of it.

package schedd

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
)

// None is the input of a job that takes none, or the result of one that gives none.
type None struct{}

// Definition is a job: a name, the types of its input and result, and options. It has neither a
// connection nor a handler, so it can be a variable in a package that producers and workers share.
//
// Inputs and results are JSON, and are checked at both ends. A field is required unless it is a
// pointer or has the option omitempty or omitzero; unknown fields are ignored. If the value or a
// part of it has a method Validate() error, that is called too.
type Definition[In, Out any] struct {
	name    string
	options JobOptions
	keyOf   func(In) string
	digest  *Digest[In]
	// when and input are those of the job's own schedule.
	when  *When
	input In
}

// Define returns a job. It panics at a mistake in the program, such as an input type whose fields
// are all unexported.
func Define[In, Out any](name string, options ...JobOptions) *Definition[In, Out] {
	own, err := atMostOne(options)
	if err != nil {
		panic(err)
	}
	if name == "" || name == "*" || strings.HasSuffix(name, failureSuffix) {
		panic(fmt.Sprintf("schedd: a job cannot be named %q, which has a meaning for workers", name))
	}
	for _, goType := range []reflect.Type{reflect.TypeFor[In](), reflect.TypeFor[Out]()} {
		if opaque := strictjson.Opaque(goType); opaque != nil {
			panic(fmt.Sprintf("schedd: the job %s would lose all fields of %v: export them", name, opaque))
		}
	}
	return &Definition[In, Out]{name: name, options: own}
}

// Name is the handler that the job's tasks name as their target.
func (d *Definition[In, Out]) Name() string { return d.name }

// KeyedBy gives each task a concurrency key from its input, and returns d. Call it with Define.
func (d *Definition[In, Out]) KeyedBy(key func(In) string) *Definition[In, Out] {
	d.keyOf = key
	return d
}

// Enqueue returns once the task is durable. An input that does not fit is an ErrInvalidArgument
// that names the field, and nothing is sent.
func (d *Definition[In, Out]) Enqueue(ctx context.Context, client *Client, input In, options ...EnqueueOptions) (*JobHandle[Out], error) {
	own, err := atMostOne(options)
	if err != nil {
		return nil, err
	}
	task, err := d.taskOf(input, "input", own)
	if err != nil {
		return nil, err
	}
	created, err := client.Tasks.Create(ctx, task, WithRequestID(own.RequestID))
	if err != nil {
		return nil, err
	}
	return d.ByID(client, created.ID), nil
}

// EnqueueMany enqueues any number of tasks with few requests, and none if an input does not fit.
// If the cluster refuses some, their handles are nil and the error is as of [Tasks.CreateBatch].
func (d *Definition[In, Out]) EnqueueMany(ctx context.Context, client *Client, inputs []In, options ...EnqueueOptions) ([]*JobHandle[Out], error) {
	own, err := atMostOne(options)
	if err != nil {
		return nil, err
	}
	if own.ID != "" {
		return nil, invalid("ID", "would be that of all tasks: make each with Task, for Tasks.CreateBatch")
	}
	tasks := make([]Task, len(inputs))
	for i, input := range inputs {
		if tasks[i], err = d.taskOf(input, fmt.Sprintf("inputs[%d]", i), own); err != nil {
			return nil, err
		}
	}
	results, err := client.Tasks.CreateBatch(ctx, tasks, WithRequestID(own.RequestID))
	handles := make([]*JobHandle[Out], len(results))
	for i, result := range results {
		if result.Err == nil {
			handles[i] = d.ByID(client, result.ID)
		}
	}
	return handles, err
}

// EnqueueTx writes the task to the default [Outbox], so that it exists only if tx commits. It
// returns the id as [Outbox.Enqueue] does.
func (d *Definition[In, Out]) EnqueueTx(ctx context.Context, tx Execer, input In, options ...EnqueueOptions) (id string, err error) {
	task, err := d.Task(input, options...)
	if err != nil {
		return "", err
	}
	ids, err := Outbox{}.Enqueue(ctx, tx, task)
	if err != nil {
		return "", err
	}
	return ids[0], nil
}

// Task returns what Enqueue would create: to change more of it, or to create tasks of several jobs
// with [Tasks.CreateBatch] or an [Outbox].
func (d *Definition[In, Out]) Task(input In, options ...EnqueueOptions) (Task, error) {
	own, err := atMostOne(options)
	if err != nil {
		return Task{}, err
	}
	return d.taskOf(input, "input", own)
}

func (d *Definition[In, Out]) taskOf(input In, field string, own EnqueueOptions) (Task, error) {
	t, err := d.templateOf(input, field)
	if err != nil {
		return Task{}, err
	}
	task := t.toTask()
	own.applyTo(&task)
	// Labels are the only option that is merged with the job's instead of replacing it.
	if t.Labels != nil {
		task.Labels = t.Labels
		maps.Copy(task.Labels, own.Labels)
	}
	task.Callbacks = d.addFailureCallback(task.Callbacks)
	return d.asEvent(input, task)
}

// failureSuffix makes the name of a job's failure handler.
const failureSuffix = ":failure"

// templateOf returns what the job's tasks and schedules have in common. field names the input.
func (d *Definition[In, Out]) templateOf(input In, field string) (TaskTemplate, error) {
	payload, misfit := strictjson.Marshal(input)
	if misfit != nil {
		path := strings.Replace(strings.TrimSuffix(field+"."+misfit.Field, "."), ".[", "[", 1)
		refusal := invalid(path, misfit.Err.Error())
		refusal.cause = misfit.Err
		return TaskTemplate{}, refusal
	}
	t := TaskTemplate{Target: ToWorker(d.name), Payload: payload, ContentType: contentTypeOf(payload, "")}
	d.options.applyTo(&t)
	// The maps are copied so that a change to one task does not change the job.
	t.Labels, t.Metadata = maps.Clone(t.Labels), maps.Clone(t.Metadata)
	if d.keyOf != nil {
		t.ConcurrencyKey = d.keyOf(input)
	}
	return t, nil
}

// addFailureCallback returns a copy of callbacks that also runs the job's failure handler, if any.
func (d *Definition[In, Out]) addFailureCallback(callbacks []Callback) []Callback {
	callbacks = slices.Clone(callbacks)
	if !d.options.HasFailureHandler {
		return callbacks
	}
	events := []CallbackEvent{OnDeadLetter, OnMissed}
	return append(callbacks, Callback{Events: events, Target: ToWorker(d.name + failureSuffix), IncludePayload: true})
}

// atMostOne reads a last argument that may be left out.
func atMostOne[Options any](options []Options) (one Options, err error) {
	if len(options) > 1 {
		return one, invalid("options", fmt.Sprintf("are given %d times: put them all in one %T", len(options), one))
	}
	if len(options) == 1 {
		one = options[0]
	}
	return one, nil
}
