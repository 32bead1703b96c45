package schedd

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"time"
)

// Tasks creates, reads and changes tasks. The task that a write returns has no payload.
type Tasks struct{ client *Client }

// Create creates a task, and returns once a majority of replicas has it on disk.
func (t Tasks) Create(ctx context.Context, task Task, options ...Option) (*Task, error) {
	task.ContentType = detectContentType(task.Payload, task.ContentType)
	var answer struct {
		Task     Task
		Existing bool
	}
	r := t.client.newRequest(http.MethodPost, "tasks", object{"task": &task}, options...)
	if err := t.client.call(ctx, r, &answer); err != nil {
		return nil, err
	}
	if answer.Task.ID == "" {
		message := "the answer has no task, so it is not a node's: check Endpoints"
		return nil, &Error{Code: ErrInternal, Message: message, TryAgain: TryAgainNo}
	}
	answer.Task.Existing = answer.Existing
	return &answer.Task, nil
}

// Get returns a task. It fails with ErrTaskNotFound if there is none, or its retention has passed.
func (t Tasks) Get(ctx context.Context, id string) (*Task, error) {
	r := t.client.newRequest(http.MethodGet, "tasks", nil).on(id, "")
	return fetch[Task](ctx, t.client, r, "task")
}

// List yields the matching tasks, and fetches pages as they are needed.
func (t Tasks) List(ctx context.Context, filter TaskFilter, options ListOptions) iter.Seq2[*Task, error] {
	r := t.client.newRequest(http.MethodGet, "tasks", options.toRequestFields(filter))
	return list[Task](ctx, t.client, r, "tasks")
}

// Count counts the matching tasks. If isExact is false, the count is a lower bound.
func (t Tasks) Count(ctx context.Context, filter TaskFilter) (count int64, isExact bool, err error) {
	var answer struct {
		Count      int64
		LowerBound bool
	}
	r := t.client.newRequest(http.MethodGet, "tasks:count", object{"filter": filter})
	err = t.client.call(ctx, r, &answer)
	return answer.Count, err == nil && !answer.LowerBound, err
}

// Attempts yields the retained attempts of a task, the newest first.
func (t Tasks) Attempts(ctx context.Context, id string) iter.Seq2[*Attempt, error] {
	r := t.client.newRequest(http.MethodGet, "tasks", object{"view": "VIEW_FULL"})
	return list[Attempt](ctx, t.client, r.on(id, "/attempts"), "attempts")
}

// Steps yields the steps that a job has stored, in the order in which they began.
func (t Tasks) Steps(ctx context.Context, id string) iter.Seq2[*JobStep, error] {
	r := t.client.newRequest(http.MethodGet, "tasks", object{"view": "VIEW_FULL"})
	return list[JobStep](ctx, t.client, r.on(id, "/steps"), "steps")
}

// Update changes the fields that the mask names, such as "priority" or "labels.team", to their
// values in task. With a nil mask, it changes those that are not zero. It takes
// [NewIdempotencyKey].
func (t Tasks) Update(ctx context.Context, task Task, mask []string, options ...Option) (*Task, error) {
	// Clearing the time would make the task due at once. A variable that is zero by mistake must
	// not make a task run early.
	namesTime := slices.Contains(mask, "scheduleTime") || slices.Contains(mask, "schedule_time")
	hasDelay := slices.Contains(mask, "delay") && task.Delay != 0
	if namesTime && task.ScheduleTime.IsZero() && !hasDelay {
		return nil, invalid("ScheduleTime", "is in the mask, but zero: give a time, or call RunNow")
	}
	task.ContentType = detectContentType(task.Payload, task.ContentType)
	fields := object{"task": &task, "updateMask": mask}
	r := t.client.newRequest(http.MethodPatch, "tasks", fields, options...).on(task.ID, "")
	return fetch[Task](ctx, t.client, r, "task")
}

// Reschedule changes when a task is due, also between attempts. It takes [WithEtag].
func (t Tasks) Reschedule(ctx context.Context, id string, due time.Time, options ...Option) (*Task, error) {
	return t.postAction(ctx, id, ":reschedule", object{"scheduleTime": due}, options)
}

// RunNow makes a waiting task due. It takes [WithEtag].
func (t Tasks) RunNow(ctx context.Context, id string, options ...Option) (*Task, error) {
	return t.postAction(ctx, id, ":run", nil, options)
}

// Cancel prevents further attempts, and tells a running one to stop. A dead letter is cancelled
// too, and any other task that has ended stays as it is. It takes [WithReason] and [WithEtag].
func (t Tasks) Cancel(ctx context.Context, id string, options ...Option) (*Task, error) {
	return t.postAction(ctx, id, ":cancel", nil, options)
}

// Rerun runs a finished task again, and returns its copy, which has a new id and idempotency key.
// A failed run, or a failed member of a group or chain, is restarted, and is itself returned.
// If that is known to be harmful, it needs [Force].
func (t Tasks) Rerun(ctx context.Context, id string, options ...Option) (*Task, error) {
	return t.postAction(ctx, id, ":rerun", nil, options)
}

// Delete deletes a task that has ended. It takes [Force], [AllowMissing] and [WithEtag].
func (t Tasks) Delete(ctx context.Context, id string, options ...Option) error {
	r := t.client.newRequest(http.MethodDelete, "tasks", nil, options...).on(id, "")
	return t.client.call(ctx, r, &struct{}{})
}

func (t Tasks) postAction(ctx context.Context, id, verb string, fields object, options []Option) (*Task, error) {
	r := t.client.newRequest(http.MethodPost, "tasks", fields, options...).on(id, verb)
	return fetch[Task](ctx, t.client, r, "task")
}

// waitPoll is the length of one long poll: short, so that a silent node is noticed soon.
const waitPoll = 3 * time.Second

// Wait returns the task once it has ended, in whichever state, or is in one of the given states.
// Only the context limits the wait, but an outage of the cluster ends it as it would any call.
func (t Tasks) Wait(ctx context.Context, id string, states ...TaskState) (*Task, error) {
	return t.wait(ctx, id, states, func(*Task) error { return nil })
}

// wait passes the task to check after each poll, and gives up if that returns an error.
func (t Tasks) wait(ctx context.Context, id string, states []TaskState, check func(*Task) error) (*Task, error) {
	for {
		var answer struct {
			Task     Task
			TimedOut bool
		}
		fields := object{"timeout": waitPoll, "states": states}
		r := t.client.newRequest(http.MethodGet, "tasks", fields).on(id, ":wait")
		r.wait = waitPoll
		err := retryRefusedWait(ctx, func() error { return t.client.call(ctx, r, &answer) })
		if err == nil {
			err = check(&answer.Task)
		}
		if err == nil && !answer.TimedOut {
			return &answer.Task, nil
		}
		if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			message := fmt.Sprintf("the wait for task %s is over", id)
			cause := errors.Join(err, ctx.Err())
			return nil, &Error{Code: ErrDeadlineExceeded, Message: message, TryAgain: TryAgainYes, cause: cause}
		}
		if err != nil {
			return nil, err
		}
	}
}
