package schedd

import (
	"context"
	"iter"
	"net/http"
)

// Queues creates, reads and changes queues. Every namespace has the queue "default".
type Queues struct{ client *Client }

// Create creates a queue. It fails with ErrResourceExists if the id is taken.
func (q Queues) Create(ctx context.Context, queue Queue, options ...Option) (*Queue, error) {
	r := q.client.newRequest(http.MethodPost, "queues", object{"queue": &queue}, options...)
	return fetch[Queue](ctx, q.client, r, "queue")
}

// Apply creates the queue, or replaces its settings. A paused queue stays paused.
func (q Queues) Apply(ctx context.Context, queue Queue, options ...Option) (*Queue, error) {
	return q.Update(ctx, queue, queueFields, append([]Option{AllowMissing()}, options...)...)
}

// Update changes the fields that the mask names, such as "rateLimit", to their values in queue.
// With a nil mask, it changes those that are not zero, also inside limits and policies.
func (q Queues) Update(ctx context.Context, queue Queue, mask []string, options ...Option) (*Queue, error) {
	fields := object{"queue": &queue, "updateMask": mask}
	r := q.client.newRequest(http.MethodPatch, "queues", fields, options...).on(queue.ID, "")
	return fetch[Queue](ctx, q.client, r, "queue")
}

// Get returns a queue with its Stats, or fails with ErrResourceNotFound.
func (q Queues) Get(ctx context.Context, id string) (*Queue, error) {
	r := q.client.newRequest(http.MethodGet, "queues", nil).on(id, "")
	return fetch[Queue](ctx, q.client, r, "queue")
}

// List yields the matching queues in the order of their ids.
func (q Queues) List(ctx context.Context, filter QueueFilter, options ListOptions) iter.Seq2[*Queue, error] {
	r := q.client.newRequest(http.MethodGet, "queues", options.toRequestFields(filter))
	return list[Queue](ctx, q.client, r, "queues")
}

// Pause keeps tasks from starting; new ones are still accepted. It takes [WithReason], [Until] and
// [WithEtag].
func (q Queues) Pause(ctx context.Context, id string, options ...Option) (*Queue, error) {
	r := q.client.newRequest(http.MethodPost, "queues", nil, options...).on(id, ":pause")
	return fetch[Queue](ctx, q.client, r, "queue")
}

// Resume ends a pause. It takes [WithEtag].
func (q Queues) Resume(ctx context.Context, id string, options ...Option) (*Queue, error) {
	r := q.client.newRequest(http.MethodPost, "queues", nil, options...).on(id, ":resume")
	return fetch[Queue](ctx, q.client, r, "queue")
}

// Delete fails with ErrResourceBusy while the queue has tasks that have not ended. It takes
// [AllowMissing] and [WithEtag].
func (q Queues) Delete(ctx context.Context, id string, options ...Option) error {
	r := q.client.newRequest(http.MethodDelete, "queues", nil, options...).on(id, "")
	return q.client.call(ctx, r, &struct{}{})
}
