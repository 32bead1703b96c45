// An enqueued job, and the one error that says that it has ended without a result.

package schedd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
)

// ErrInvalidResult means that a job has completed, but its result is truncated or does not fit.
const ErrInvalidResult Code = "INVALID_RESULT"

// JobHandle stands for an enqueued job. Keep its ID, and [Definition.ByID] gives it again.
type JobHandle[Out any] struct {
	ID     string
	job    string
	client *Client
}

// ByID returns the handle of a task of this job, without asking the cluster.
func (d *Definition[In, Out]) ByID(client *Client, id string) *JobHandle[Out] {
	return &JobHandle[Out]{ID: id, job: d.name, client: client}
}

// Result waits for the end of the job for as long as ctx lasts, also through outages. If the job
// did not complete, the error is a [*JobFailed].
func (h *JobHandle[Out]) Result(ctx context.Context) (result Out, err error) {
	var task *Task
	err = outlast(ctx, func() (err error) {
		task, err = h.client.Tasks.Wait(ctx, h.ID)
		return err
	})
	if err != nil {
		return result, err
	}
	if task.State != TaskCompleted {
		return result, failureOf(h.job, task)
	}
	return resultIn[Out](task.Result, h.unusable)
}

func resultIn[Out any](stored *Result, unusable func(why string) error) (result Out, err error) {
	// Who expects no result can do with any.
	if _, isNone := any(&result).(*None); isNone {
		return result, nil
	}
	var data []byte
	if stored != nil {
		if stored.Truncated {
			return result, unusable("is truncated: a result holds 64 KiB, so store a larger one elsewhere")
		}
		data = stored.Data
	}
	result, misfit := strictjson.Unmarshal[Out](data)
	if misfit != nil {
		return result, unusable("does not fit: " + misfit.Error())
	}
	return result, nil
}

func (h *JobHandle[Out]) unusable(why string) error {
	message := fmt.Sprintf("the job %s (%s) has completed, but its result %s", h.job, h.ID, why)
	return &Error{Code: ErrInvalidResult, Message: message, TryAgain: TryAgainNo}
}

var endStates = []TaskState{TaskCompleted, TaskFailed, TaskCancelled, TaskExpired, TaskSkipped}

// Cancel prevents further attempts, and tells a running one to stop. It returns false if the job
// had ended or is gone.
func (h *JobHandle[Out]) Cancel(ctx context.Context) (bool, error) {
	// The server answers a repeated cancellation like the first.
	task, err := h.client.Tasks.Get(ctx, h.ID)
	if err == nil && slices.Contains(endStates, task.State) {
		return false, nil
	}
	if err == nil {
		task, err = h.client.Tasks.Cancel(ctx, h.ID)
	}
	if errors.Is(err, ErrTaskNotFound) {
		return false, nil
	}
	return err == nil && task.State == TaskCancelled, err
}

// Progress counts the jobs that it has started, or else those that it runs after. Zero if it has none.
func (h *JobHandle[Out]) Progress(ctx context.Context) (GroupProgress, error) {
	task, err := h.client.Tasks.Get(ctx, h.ID)
	if err != nil {
		return GroupProgress{}, err
	}
	return *cmp.Or(task.Started, task.Awaited, &GroupProgress{}), nil
}

// Children yields the members of its group and the jobs that it has started. Parent.Name tells which.
func (h *JobHandle[Out]) Children(ctx context.Context, states ...TaskState) iter.Seq2[*Task, error] {
	return h.client.Tasks.List(ctx, TaskFilter{ParentID: h.ID, States: states}, ListOptions{})
}

// Watch yields states, progress and log lines until the end, as [Tasks.FollowLog] does.
func (h *JobHandle[Out]) Watch(ctx context.Context) iter.Seq2[*TaskUpdate, error] {
	return h.client.Tasks.FollowLog(ctx, h.ID)
}

// JobFailed says that a job has failed for good, was cancelled, started too late or was skipped.
type JobFailed struct {
	Job    string
	TaskID string
	State  TaskState
	// EndReason is like [EndReasonMaxAttempts].
	EndReason string
	// Message and ErrorType are those of the last attempt that failed, if one did.
	Message      string
	ErrorType    string
	AttemptCount int
}

func (f *JobFailed) Error() string {
	if f.State == TaskFailed && f.Message != "" {
		return fmt.Sprintf("the job %s (%s) has failed: %s", f.Job, f.TaskID, f.Message)
	}
	return fmt.Sprintf("the job %s (%s) has ended as %s: %s", f.Job, f.TaskID, f.State, f.EndReason)
}

func failureOf(job string, task *Task) *JobFailed {
	failure := &JobFailed{
		Job: job, TaskID: task.ID, State: task.State, EndReason: task.EndReason, AttemptCount: task.AttemptCount,
	}
	if task.LastError != nil {
		failure.Message, failure.ErrorType = task.LastError.Message, task.LastError.ErrorType
	}
	return failure
}
