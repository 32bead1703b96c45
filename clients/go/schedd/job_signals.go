// This file lets a job wait for a signal, and lets any program send one.

package schedd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"reflect"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
)

// WaitFor is a step that returns the value of [JobHandle.Signal], even if that came first. After the
// timeout, arrived is false. Like [Job.Sleep], it returns [ErrSuspended] at first. A job can wait for
// each name only once, and a value that does not fit Value makes it a dead letter.
func WaitFor[Value any](ctx context.Context, job *Job, name string, timeout time.Duration) (value Value, arrived bool, err error) {
	timeout = max(timeout, 0)
	return waitForSignal[Value](ctx, job, name, object{"signalTimeout": &timeout})
}

// WaitForUntil is like [WaitFor], but times out at the given time.
func WaitForUntil[Value any](ctx context.Context, job *Job, name string, until time.Time) (value Value, arrived bool, err error) {
	return waitForSignal[Value](ctx, job, name, object{"signalUntil": formatWaitEnd(until)})
}

func waitForSignal[Value any](ctx context.Context, job *Job, name string, timeout object) (value Value, arrived bool, err error) {
	err = job.takeStep(ctx, name, StepKindSignal, func(_ *ticket, name string, stored JobStep) (err error) {
		if stored.State == StepStateCompleted {
			// A wait that has timed out is stored without a result.
			if arrived = stored.Result != ""; arrived {
				value, err = decodeStepResult[Value](name, stored.Result)
			}
			return err
		}
		return cmp.Or(job.saveStep(name, timeout), ErrSuspended)
	})
	return value, arrived && err == nil, err
}

// Signal gives a value to the job's [WaitFor] of this name, even if the job has yet to reach that.
// The value must not be nil. The first signal of a name stays, so it is safe to send one again.
// A job that has died of the wait's timeout may still accept it, with the warning REDRIVE_NEEDED.
func (h *JobHandle[Out]) Signal(ctx context.Context, name string, value any) (SignalOutcome, error) {
	if _, isNone := value.(None); isNone {
		value = true
	}
	if value == nil {
		return "", invalid("value", "is nil: send true if the signal has nothing to say")
	}
	if opaque := strictjson.Opaque(reflect.TypeOf(value)); opaque != nil {
		return "", invalid("value", fmt.Sprintf("would lose all fields of %v: export them", opaque))
	}
	data, mismatch := strictjson.MarshalDynamic(value)
	if mismatch != nil {
		return "", invalid("value", "does not fit: "+mismatch.Error())
	}
	if _, err := h.fetchTask(ctx); err != nil {
		return "", err
	}
	return h.client.Tasks.Signal(ctx, h.ID, name, string(data))
}

// Signal gives a job's step its result, which is JSON text. [JobHandle.Signal] takes a value.
func (t Tasks) Signal(ctx context.Context, id, name, json string, options ...Option) (SignalOutcome, error) {
	r := t.client.newRequest(http.MethodPost, "tasks", object{"name": name, "value": json}, options...)
	outcome, err := fetch[SignalOutcome](ctx, t.client, r.on(id, ":signal"), "outcome")
	if err != nil {
		return "", err
	}
	return *outcome, nil
}
