package schedd

import (
	"context"
	"net/http"
	"time"
)

// Operations starts and follows changes of many tasks, which continue on the server. An empty
// filter selects every task.
type Operations struct{ client *Client }

// PolicyChange is a new timeout or retry policy for existing tasks. Its zero fields, and those of
// its RetryPolicy, leave each task's own values as they are.
type PolicyChange struct {
	AttemptTimeout time.Duration
	RetryPolicy    RetryPolicy
}

// OperationError says why an operation failed, or why it left a task out.
type OperationError struct {
	// Code is a gRPC status code, or 0 if there is no error.
	Code    int
	Message string
}

// BulkOptions limits an operation.
type BulkOptions struct {
	// DryRun only counts the tasks.
	DryRun bool
	// MaxAffected fails the operation before it changes anything, if more tasks match.
	MaxAffected int64
	// MaxPerSecond is the rate of changes. It defaults to 10 for reruns and redrives.
	MaxPerSecond float64
	// RequestID makes it safe to start the operation again, as [WithRequestID] does.
	RequestID string `api:"requestId"`
	// Force makes a redrive or a rerun include the jobs that may have compensated, and the tasks whose
	// unknown outcome receivers have forgotten. Other operations refuse it.
	Force bool `api:"-"`
	// SkipCompensated keeps Force from including the jobs that may have compensated.
	SkipCompensated bool `api:"-"`
}

// RerunTasks runs the matching finished tasks again, as copies with new ids and idempotency keys.
// It copies completed and failed tasks, unless the filter names other states.
func (o Operations) RerunTasks(ctx context.Context, filter TaskFilter, change PolicyChange, options BulkOptions) (*Operation, error) {
	return o.start(ctx, "tasks:bulkRerun", filter, change.toRequestFields(), options)
}

// UpdateTaskPolicy gives the matching unfinished tasks a new timeout or retry policy.
func (o Operations) UpdateTaskPolicy(ctx context.Context, filter TaskFilter, change PolicyChange, options BulkOptions) (*Operation, error) {
	return o.start(ctx, "tasks:bulkUpdatePolicy", filter, change.toRequestFields(), options)
}

// RedriveDeadLetters runs the matching dead letters again, under their own ids.
func (o Operations) RedriveDeadLetters(ctx context.Context, filter TaskFilter, change PolicyChange, options BulkOptions) (*Operation, error) {
	return o.start(ctx, "deadLetters:redrive", filter, object{"overrides": change}, options)
}

// Get returns an operation with its progress.
func (o Operations) Get(ctx context.Context, id string) (*Operation, error) {
	return fetch[Operation](ctx, o.client, o.newRequest(http.MethodGet, nil).on(id, ""), "operation")
}

// Wait returns the operation once it has ended, in whichever state.
func (o Operations) Wait(ctx context.Context, id string) (*Operation, error) {
	for {
		r := o.newRequest(http.MethodGet, object{"timeout": waitPoll}).on(id, ":wait")
		r.wait = waitPoll
		var operation *Operation
		err := retryRefusedWait(ctx, func() (err error) {
			operation, err = fetch[Operation](ctx, o.client, r, "operation")
			return err
		})
		if err != nil || !operation.EndTime.IsZero() {
			return operation, err
		}
	}
}

// Cancel stops an operation, without undoing its changes.
func (o Operations) Cancel(ctx context.Context, id string) (*Operation, error) {
	return fetch[Operation](ctx, o.client, o.newRequest(http.MethodPost, nil).on(id, ":cancel"), "operation")
}

func (o Operations) newRequest(method string, fields object) *request {
	r := o.client.newRequest(method, "", fields)
	r.path = "/v1/operations"
	return r
}

func (o Operations) start(ctx context.Context, path string, filter TaskFilter, fields object, options BulkOptions) (*Operation, error) {
	r := o.client.newRequest(http.MethodPost, path, fields, WithRequestID(options.RequestID))
	// A bulk request has its id among its options.
	delete(r.fields, "requestId")
	options.RequestID = r.requestID
	r.fields["filter"], r.fields["options"] = &filter, options
	if options.Force {
		r.fields["force"] = true
	}
	if options.SkipCompensated {
		r.fields["skipCompensated"] = true
	}
	return fetch[Operation](ctx, o.client, r, "operation")
}

func (c PolicyChange) toRequestFields() object {
	return object{"attemptTimeout": c.AttemptTimeout, "retryPolicy": c.RetryPolicy}
}
