package schedd

import (
	"context"
	"iter"
	"net/http"
)

// DeadLetters reads failed tasks and runs them again. [Tasks.Delete] discards one.
type DeadLetters struct{ client *Client }

// List yields the matching dead letters, the newest first. The filter must have no States.
func (d DeadLetters) List(ctx context.Context, filter TaskFilter, options ListOptions) iter.Seq2[*DeadLetter, error] {
	r := d.client.newRequest(http.MethodGet, "deadLetters", options.toRequestFields(filter))
	return list[DeadLetter](ctx, d.client, r, "deadLetters")
}

// Get returns a dead letter with its last attempts.
func (d DeadLetters) Get(ctx context.Context, taskID string) (*DeadLetter, error) {
	r := d.client.newRequest(http.MethodGet, "deadLetters", nil).on(taskID, "")
	return fetch[DeadLetter](ctx, d.client, r, "deadLetter")
}

// Redrive runs a dead letter again, under its id and with fresh retry limits. It takes [WithEtag],
// [WithPolicy] and [NewIdempotencyKey]. If it is known to be harmful, it needs [Force].
func (d DeadLetters) Redrive(ctx context.Context, taskID string, options ...Option) (*Task, error) {
	r := d.client.newRequest(http.MethodPost, "deadLetters", nil, options...).on(taskID, ":redrive")
	// The request has these two options among its overrides.
	overrides := object{}
	if change, ok := r.fields[policyField].(PolicyChange); ok {
		overrides = change.toRequestFields()
	}
	if renews, ok := r.fields[newKeyField]; ok {
		overrides[newKeyField] = renews
	}
	delete(r.fields, policyField)
	delete(r.fields, newKeyField)
	if len(overrides) > 0 {
		r.fields["overrides"] = overrides
	}
	return fetch[Task](ctx, d.client, r, "task")
}
