// This file is the producer's side of jobs: it defines them and builds their tasks.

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

// None is the input type of a job without input, or the result type of a job without a result.
type None struct{}

// Definition is a job: a name, the types of its input and result, and options. It has neither a
// connection nor a handler, so it can be a variable in a package that producers and workers share.
//
// Inputs and results are JSON, and are checked at both ends. A field is required unless it is a
// pointer or has the option omitempty or omitzero; unknown fields are ignored. If the value or a
// part of it has a method Validate() error, that is called too. An input that JSON would change, such
// as one with a value in an unexported field, is sent with a warning; see JobOptions.Strict.
type Definition[In, Out any] struct {
	name       string
	options    JobOptions
	computeKey func(In) string
	digest     *Digest[In]
	// when and input are set if the job has its own schedule.
	when  *When
	input In
}

// Define returns a job. It panics on a programming error, such as an input type whose fields are
// all unexported.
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

// Name returns the job's name, which its tasks use as the name of their handler.
func (d *Definition[In, Out]) Name() string { return d.name }

// KeyedBy derives each task's concurrency key from its input, and returns d. Chain it to Define.
func (d *Definition[In, Out]) KeyedBy(key func(In) string) *Definition[In, Out] {
	d.computeKey = key
	return d
}

// Enqueue creates a task for the job, and returns once the task is durable. If the input is
// invalid, nothing is sent, and the error is an ErrInvalidArgument that names the field.
func (d *Definition[In, Out]) Enqueue(ctx context.Context, client *Client, input In, options ...EnqueueOptions) (*JobHandle[Out], error) {
	own, err := atMostOne(options)
	if err != nil {
		return nil, err
	}
	task, err := d.buildTask(input, "input", own)
	if err != nil {
		return nil, err
	}
	created, err := client.Tasks.Create(ctx, task, WithRequestID(own.RequestID))
	if err != nil {
		return nil, err
	}
	// A server refuses this itself only if the job has been declared to it.
	if other := findOtherJob(d.name, created); other != "" {
		return nil, &Error{
			Code: ErrTaskExists, TryAgain: TryAgainNo, Metadata: map[string]string{"job": other},
			Message: fmt.Sprintf("the task %s belongs to the job %s, not to %s: choose another id or key", created.ID, other, d.name),
		}
	}
	return d.ByID(client, created.ID), nil
}

// EnqueueMany enqueues any number of tasks in batches. If any input is invalid, nothing is sent. If
// the cluster refuses some tasks, their handles are nil, and the error is that of
// [Tasks.CreateBatch].
func (d *Definition[In, Out]) EnqueueMany(ctx context.Context, client *Client, inputs []In, options ...EnqueueOptions) ([]*JobHandle[Out], error) {
	own, err := atMostOne(options)
	if err != nil {
		return nil, err
	}
	if own.ID != "" {
		return nil, invalid("ID", "cannot be shared by several tasks: build each with Task, and call Tasks.CreateBatch")
	}
	tasks := make([]Task, len(inputs))
	for i, input := range inputs {
		if tasks[i], err = d.buildTask(input, fmt.Sprintf("inputs[%d]", i), own); err != nil {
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

// Task returns the task that Enqueue would create. Use it to set further fields, or to create tasks
// of several jobs with [Tasks.CreateBatch] or an [Outbox].
func (d *Definition[In, Out]) Task(input In, options ...EnqueueOptions) (Task, error) {
	own, err := atMostOne(options)
	if err != nil {
		return Task{}, err
	}
	return d.buildTask(input, "input", own)
}

func (d *Definition[In, Out]) buildTask(input In, field string, own EnqueueOptions) (Task, error) {
	t, err := d.buildTemplate(input, field)
	if err != nil {
		return Task{}, err
	}
	return d.toDigestEvent(input, d.applyCallOptions(t, own))
}

func (d *Definition[In, Out]) applyCallOptions(template TaskTemplate, own EnqueueOptions) Task {
	task := overrideTask(template.toTask(), own)
	task.Callbacks = d.addFailureCallback(task.Callbacks)
	return task
}

// overrideTask applies a call's options. Labels are merged, and all other options replace the task's.
func overrideTask(task Task, own EnqueueOptions) Task {
	labels := maps.Clone(task.Labels)
	own.applyTo(&task)
	if labels != nil {
		maps.Copy(labels, own.Labels)
		task.Labels = labels
	}
	return task
}

// failureSuffix is appended to a job's name to form the name of its failure handler.
const failureSuffix = ":failure"

// buildTemplate builds the fields that the job's tasks and schedules share. field is the name of the
// input in error messages.
func (d *Definition[In, Out]) buildTemplate(input In, field string) (TaskTemplate, error) {
	payload, err := d.encodeInput(input, field)
	if err != nil {
		return TaskTemplate{}, err
	}
	t := d.buildPolicy()
	if t.Payload = payload; len(payload) > 0 {
		t.ContentType = d.findContentType()
	}
	if d.computeKey != nil {
		t.ConcurrencyKey = d.computeKey(input)
	}
	return t, nil
}

func (d *Definition[In, Out]) buildPolicy() TaskTemplate {
	t := TaskTemplate{Target: ToWorker(d.name)}
	d.options.applyTo(&t)
	// The maps are copied so that a change to one task does not change the job.
	t.Labels, t.Metadata = maps.Clone(t.Labels), maps.Clone(t.Metadata)
	return t
}

func (d *Definition[In, Out]) buildInputSchema() string {
	if reflect.TypeFor[In]() == reflect.TypeFor[None]() {
		return ""
	}
	return strictjson.Schema(reflect.TypeFor[In]())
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

// atMostOne returns the value of a variadic parameter that stands for one optional argument.
func atMostOne[Options any](options []Options) (one Options, err error) {
	if len(options) > 1 {
		return one, invalid("options", fmt.Sprintf("are given %d times: put them all in one %T", len(options), one))
	}
	if len(options) == 1 {
		one = options[0]
	}
	return one, nil
}
