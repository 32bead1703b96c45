// This file defines JobHandle, which follows an enqueued job, and the error JobFailed.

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

// ErrInvalidResult means that a job has completed, but its result is truncated or has the wrong
// type.
const ErrInvalidResult Code = "INVALID_RESULT"

// JobHandle refers to an enqueued job. [Definition.ByID] recreates a handle from its ID.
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
	err = retryThroughOutages(ctx, func() (err error) {
		task, err = h.client.Tasks.Wait(ctx, h.ID)
		return err
	})
	if err != nil {
		return result, err
	}
	if task.State != TaskCompleted {
		return result, newJobFailed(h.job, task)
	}
	return decodeResult[Out](task.Result, h.newResultError)
}

func decodeResult[Out any](stored *Result, newResultError func(why string) error) (result Out, err error) {
	// If the job is defined without a result, any stored result is ignored.
	if _, isNone := any(&result).(*None); isNone {
		return result, nil
	}
	var data []byte
	if stored != nil {
		if stored.Truncated {
			return result, newResultError("is truncated: a result holds 64 KiB, so store a larger one elsewhere")
		}
		data = stored.Data
	}
	result, mismatch := strictjson.Unmarshal[Out](data)
	if mismatch != nil {
		return result, newResultError("does not fit: " + mismatch.Error())
	}
	return result, nil
}

func (h *JobHandle[Out]) newResultError(why string) error {
	message := fmt.Sprintf("the job %s (%s) has completed, but its result %s", h.job, h.ID, why)
	return &Error{Code: ErrInvalidResult, Message: message, TryAgain: TryAgainNo}
}

var endStates = []TaskState{TaskCompleted, TaskFailed, TaskCancelled, TaskExpired, TaskSkipped}

// Cancel prevents further attempts, and tells a running one to stop. It returns false if the job
// had ended or is gone.
func (h *JobHandle[Out]) Cancel(ctx context.Context) (bool, error) {
	// The response to a cancellation does not say whether the task was already cancelled, so read
	// the task first.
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

// Progress counts the jobs that this job has started or, if there are none, that it waits for. All
// counts are zero if it has neither.
func (h *JobHandle[Out]) Progress(ctx context.Context) (GroupProgress, error) {
	task, err := h.client.Tasks.Get(ctx, h.ID)
	if err != nil {
		return GroupProgress{}, err
	}
	return *cmp.Or(task.Started, task.Awaited, &GroupProgress{}), nil
}

// Children yields the members of this job's group and the jobs that it has started. Each task's
// Parent.Name is its name within the group.
func (h *JobHandle[Out]) Children(ctx context.Context, states ...TaskState) iter.Seq2[*Task, error] {
	return h.client.Tasks.List(ctx, TaskFilter{ParentID: h.ID, States: states}, ListOptions{})
}

// Watch yields states, progress and log lines until the end, as [Tasks.FollowLog] does.
func (h *JobHandle[Out]) Watch(ctx context.Context) iter.Seq2[*TaskUpdate, error] {
	return h.client.Tasks.FollowLog(ctx, h.ID)
}

// JobFailed is the error for a job that has failed permanently, was cancelled, missed its start
// deadline or was skipped.
type JobFailed struct {
	Job    string
	TaskID string
	State  TaskState
	// EndReason is a constant such as [EndReasonMaxAttempts].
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

func newJobFailed(job string, task *Task) *JobFailed {
	failure := &JobFailed{
		Job: job, TaskID: task.ID, State: task.State, EndReason: task.EndReason, AttemptCount: task.AttemptCount,
	}
	if task.LastError != nil {
		failure.Message, failure.ErrorType = task.LastError.Message, task.LastError.ErrorType
	}
	return failure
}
