// Digests: jobs whose inputs the server collects, so that they arrive as one task.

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
	// Key tells which events are collected together. Default: all of the job.
	Key func(In) string
	// Wait is how long the first event waits for more.
	Wait time.Duration
	// Max events, up to 1,000, make the digest run at once.
	Max int
}

// Digested makes the job a digest, and returns d. Call it with Define. It panics at a wrong option.
func (d *Definition[In, Out]) Digested(digest Digest[In]) *Definition[In, Out] {
	if digest.Wait <= 0 || digest.Max < 0 || digest.Max > 1000 {
		panic(fmt.Sprintf("schedd: the digest %s needs a positive Wait, and a Max of up to 1000", d.name))
	}
	d.digest = &digest
	return d
}

// HandleDigest is Handle for a digest, whose events come oldest first.
func (d *Definition[In, Out]) HandleDigest(app *Application, handle func(ctx context.Context, job *Job, events []In) (Out, error)) {
	d.expectDigest(true)
	app.implement(d, func(int, time.Duration) (Handler, error) { return d.checkedAll(handle), nil })
}

// HandleDigestOnce is HandleOnce for a digest.
func (d *Definition[In, Out]) HandleDigestOnce(
	app *Application,
	store webhook.Store,
	handle func(ctx context.Context, job *Job, tx *sql.Tx, events []In) (Out, error),
) {
	d.expectDigest(true)
	d.handleAllOnce(app, store, handle)
}

func (d *Definition[In, Out]) expectDigest(isDigest bool) {
	if isDigest != (d.digest != nil) {
		panic(fmt.Sprintf("schedd: the job %s needs both Digested and HandleDigest, or neither", d.name))
	}
}

func (d *Definition[In, Out]) digestCannot(what string) error {
	return invalid(d.name, "is a digest, whose events share a task: it cannot "+what)
}

// asEvent leaves the task as it is unless the job is a digest.
func (d *Definition[In, Out]) asEvent(input In, task Task) (Task, error) {
	if d.digest == nil {
		return task, nil
	}
	if task.ID != "" || task.Delay != 0 || !task.ScheduleTime.IsZero() || task.Dedupe != (Dedupe{}) {
		return Task{}, d.digestCannot("take the options ID, In, At and Dedupe")
	}
	task.Delay, task.ContentType = d.digest.Wait, "application/json"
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

// inputsIn returns the events of a digest, or the one input of another job. An event that does not
// fit fails all: after a redrive, none has run twice.
func (d *Definition[In, Out]) inputsIn(payload []byte) (inputs []In, err error) {
	var events []json.RawMessage
	// What is no list was enqueued before the job became a digest.
	if d.digest == nil || json.Unmarshal(payload, &events) != nil || events == nil {
		input, err := d.inputIn(payload, "the payload")
		return []In{input}, err
	}
	inputs = make([]In, len(events))
	for i := 0; err == nil && i < len(events); i++ {
		inputs[i], err = d.inputIn(events[i], fmt.Sprintf("event %d of %d", i+1, len(events)))
	}
	return inputs, err
}
