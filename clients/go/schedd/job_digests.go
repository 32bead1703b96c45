// This file implements digests: jobs whose inputs, called events, the server collects into one
// task.

package schedd

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"time"

	"schedd.invalid/schedd.git/clients/go/webhook"
)

// Digest says how the events of a job are collected.
type Digest[In any] struct {
	// Key groups the events, and each key gets its own digest. By default the job has a single key.
	Key func(In) string
	// Wait is how long the first event waits for more.
	Wait time.Duration
	// Max is the number of events at which the digest runs without waiting further, up to 1,000.
	Max int
}

// Digested makes the job a digest, and returns d. Chain it to Define. It panics on an invalid
// option.
func (d *Definition[In, Out]) Digested(digest Digest[In]) *Definition[In, Out] {
	if digest.Wait <= 0 || digest.Max < 0 || digest.Max > 1000 {
		panic(fmt.Sprintf("schedd: the digest %s needs a positive Wait, and a Max of up to 1000", d.name))
	}
	d.digest = &digest
	return d
}

// HandleDigest is like Handle, for a digest. The handler receives the events oldest first.
func (d *Definition[In, Out]) HandleDigest(app *Application, handle func(ctx context.Context, job *Job, events []In) (Out, error)) {
	d.expectDigest(true)
	d.register(app, nil, func(ctx context.Context, job *Job, _ *sql.Tx, events []In) (Out, error) {
		return handle(ctx, job, events)
	})
}

// HandleDigestOnce is HandleOnce for a digest.
func (d *Definition[In, Out]) HandleDigestOnce(
	app *Application,
	store webhook.Store,
	handle func(ctx context.Context, job *Job, tx *sql.Tx, events []In) (Out, error),
) {
	d.expectDigest(true)
	d.register(app, wrapOnce(store), handle)
}

func (d *Definition[In, Out]) expectDigest(isDigest bool) {
	if isDigest != (d.digest != nil) {
		panic(fmt.Sprintf("schedd: the job %s needs both Digested and HandleDigest, or neither", d.name))
	}
}

func (d *Definition[In, Out]) refuseForDigest(what string) error {
	return invalid(d.name, "is a digest, whose events share a task: it cannot "+what)
}

// toDigestEvent sets the fields that make the server collect the task. Tasks of other jobs are unchanged.
func (d *Definition[In, Out]) toDigestEvent(input In, task Task) (Task, error) {
	if d.digest == nil {
		return task, nil
	}
	if task.ID != "" || task.Delay != 0 || !task.ScheduleTime.IsZero() || task.Dedupe != (Dedupe{}) {
		return Task{}, d.refuseForDigest("take the options ID, In, At and Dedupe")
	}
	task.Delay, task.ContentType = d.digest.Wait, d.findContentType()
	task.Dedupe = Dedupe{Key: d.name, OnConflict: DedupeCollect, MaxCount: d.digest.Max}
	if d.digest.Key != nil {
		task.Dedupe.Key = d.digest.Key(input)
	}
	if task.Dedupe.Key == "" {
		return Task{}, invalid("Digest.Key", "of the job "+d.name+" must return a non-empty string")
	}
	if len(task.Payload) == 0 {
		task.Payload = []byte("null")
	}
	return task, nil
}

// payloadPart is the JSON of one input, and its name in error messages.
type payloadPart struct {
	name string
	data []byte
}

// splitPayload returns the events of a digest, or the whole payload of any other job.
func (d *Definition[In, Out]) splitPayload(payload []byte) (parts []payloadPart) {
	var events []json.RawMessage
	// A digest's payload that is not a list was enqueued before the job became a digest.
	if d.digest == nil || json.Unmarshal(payload, &events) != nil || events == nil {
		return []payloadPart{{"the payload", payload}}
	}
	for i, event := range events {
		parts = append(parts, payloadPart{fmt.Sprintf("event %d of %d", i+1, len(events)), event})
	}
	return parts
}
