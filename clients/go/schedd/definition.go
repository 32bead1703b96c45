// Jobs on the producer's side: their definition, and the tasks that are made of it.

package schedd

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"strings"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
)

// None is the input of a job that takes none, or the result of one that gives none.
type None struct{}

// JobOptions hold for all tasks of a job. For those that are zero, the queue's settings do.
type JobOptions struct {
	// Queue is "default" if empty.
	Queue string
	// Retry gives attempts and backoff, or a list of Waits. Default: retries for 3 days.
	Retry RetryPolicy
	// Timeout bounds each attempt. Default 30 s.
	Timeout  time.Duration
	Priority int
	// StartDeadline is how late a task may start; later it expires.
	StartDeadline time.Duration
	// AtMostOnce does not repeat an attempt whose outcome is unknown.
	AtMostOnce bool
	// ConcurrencyKey is the same for all tasks; see also [Definition.KeyedBy].
	ConcurrencyKey string
	// HasFailureHandler tells producers to ask for a call of [Definition.OnFailure].
	HasFailureHandler bool
}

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

// EnqueueOptions are the fields of a [Task] that differ within a job. [Definition.Task] reaches all.
type EnqueueOptions struct {
	// ID is a natural id, such as "trial-42". Default: a new one.
	ID string
	// IfExists says what happens if the id is taken. Default: ErrTaskExists.
	IfExists IfExists
	// In or At says when the task is due. Default: now.
	In time.Duration
	At time.Time
	// Priority and ConcurrencyKey replace the job's, unless they are zero.
	Priority       int
	ConcurrencyKey string
	OrderingKey    string
	Labels         map[string]string
	Metadata       map[string]string
	Dedupe         Dedupe
	Jitter         Jitter
	Fairness       Fairness
	Retention      time.Duration
	TraceContext   TraceContext
	// RequestID is as in [WithRequestID]. Only Enqueue and EnqueueMany use it.
	RequestID string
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
	return d.asEvent(input, Task{
		Queue: t.Queue, Target: t.Target, Payload: t.Payload, ContentType: t.ContentType,
		RetryPolicy: t.RetryPolicy, AttemptTimeout: t.AttemptTimeout, StartDeadline: t.StartDeadline,
		DeliveryGuarantee: t.DeliveryGuarantee, Callbacks: t.Callbacks,

		Priority:       cmp.Or(own.Priority, t.Priority),
		ConcurrencyKey: cmp.Or(own.ConcurrencyKey, t.ConcurrencyKey),

		ID: own.ID, IfExists: own.IfExists, Delay: own.In, ScheduleTime: own.At,
		OrderingKey: own.OrderingKey, Labels: own.Labels, Metadata: own.Metadata, Dedupe: own.Dedupe,
		Jitter: own.Jitter, Fairness: own.Fairness, Retention: own.Retention, TraceContext: own.TraceContext,
	})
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
	o := d.options
	t := TaskTemplate{
		Queue: o.Queue, Target: ToWorker(d.name), Payload: payload, ContentType: contentTypeOf(payload, ""),
		RetryPolicy: o.Retry, AttemptTimeout: o.Timeout, StartDeadline: o.StartDeadline,
		Priority: o.Priority, ConcurrencyKey: o.ConcurrencyKey,
	}
	if d.keyOf != nil {
		t.ConcurrencyKey = d.keyOf(input)
	}
	if o.AtMostOnce {
		t.DeliveryGuarantee = DeliverAtMostOnce
	}
	if o.HasFailureHandler {
		events := []CallbackEvent{OnDeadLetter, OnMissed}
		t.Callbacks = []Callback{{Events: events, Target: ToWorker(d.name + failureSuffix), IncludePayload: true}}
	}
	return t, nil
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
