// This file defines JobHandle, which follows an enqueued job, and the error JobFailed.

package schedd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
)

const (
	// ErrInvalidResult means that a job has completed, but its result was left out, is truncated or
	// has the wrong type.
	ErrInvalidResult Code = "INVALID_RESULT"
	// ErrFailedPrecondition means that a handle's id belongs to a task of another job.
	ErrFailedPrecondition Code = "FAILED_PRECONDITION"
)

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

// findOtherJob returns the job that a task belongs to, or "" if that is the expected one. A task
// without a handler may be run by any job that is alone in its worker.
func findOtherJob(expected string, task *Task) string {
	if worker := task.Target.Worker; worker != nil && worker.Handler != expected {
		return worker.Handler
	}
	return ""
}

func (h *JobHandle[Out]) checkJob(task *Task) error {
	other := findOtherJob(h.job, task)
	if other == "" {
		return nil
	}
	message := fmt.Sprintf("the task %s belongs to the job %s, not to %s", h.ID, other, h.job)
	return &Error{Code: ErrFailedPrecondition, Message: message, TryAgain: TryAgainNo}
}

func (h *JobHandle[Out]) fetchTask(ctx context.Context) (*Task, error) {
	task, err := h.client.Tasks.Get(ctx, h.ID)
	if err != nil {
		return nil, err
	}
	return task, h.checkJob(task)
}

// Result waits for the end of the job for as long as ctx lasts, also through outages. If the job
// did not complete, the error is a [*JobFailed].
func (h *JobHandle[Out]) Result(ctx context.Context) (result Out, err error) {
	var task *Task
	err = retryThroughOutages(ctx, func() (err error) {
		task, err = h.client.Tasks.wait(ctx, h.ID, nil, h.checkJob)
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
			return result, newResultError(explainTruncation(stored))
		}
		data = stored.Data
	}
	result, mismatch := strictjson.Unmarshal[Out](data)
	if mismatch != nil {
		return result, newResultError("does not fit: " + mismatch.Error())
	}
	return result, nil
}

func explainTruncation(stored *Result) string {
	if why, isLeftOut := strings.CutPrefix(string(stored.Data), leftOutPrefix); isLeftOut {
		return "was left out: " + why
	}
	return "is truncated: a result holds 64 KiB, so store a larger one elsewhere"
}

func (h *JobHandle[Out]) newResultError(why string) error {
	message := fmt.Sprintf("the job %s (%s) has completed, but its result %s", h.job, h.ID, why)
	return &Error{Code: ErrInvalidResult, Message: message, TryAgain: TryAgainNo}
}

var endStates = []TaskState{TaskCompleted, TaskFailed, TaskCancelled, TaskExpired, TaskSkipped}

// Cancel prevents further attempts, and tells a running one to stop. A failed job is cancelled too,
// so that no redrive runs it. It returns false if the job had ended in another way or is gone.
func (h *JobHandle[Out]) Cancel(ctx context.Context) (bool, error) {
	// The response to a cancellation does not say whether the task was already cancelled, so read
	// the task first.
	task, err := h.fetchTask(ctx)
	if err == nil && task.State != TaskFailed && slices.Contains(endStates, task.State) {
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
// counts are zero if it has neither. For the handler's own report, see
// [JobHandle.ReportedProgress].
func (h *JobHandle[Out]) Progress(ctx context.Context) (GroupProgress, error) {
	task, err := h.fetchTask(ctx)
	if err != nil {
		return GroupProgress{}, err
	}
	return *cmp.Or(task.Started, task.Awaited, &GroupProgress{}), nil
}

// ReportedProgress returns what the running attempt has reported with [Job.ReportProgress]. It is
// zero if no attempt is running.
func (h *JobHandle[Out]) ReportedProgress(ctx context.Context) (Progress, error) {
	task, err := h.fetchTask(ctx)
	if err != nil {
		return Progress{}, err
	}
	return (&TaskUpdate{Task: *task}).Progress(), nil
}

// Children yields the members of this job's group and the jobs that it has started. Each task's
// Parent.Name is its name within the group.
func (h *JobHandle[Out]) Children(ctx context.Context, states ...TaskState) iter.Seq2[*Task, error] {
	return h.client.Tasks.List(ctx, TaskFilter{ParentID: h.ID, States: states}, ListOptions{})
}

// Watch yields states, progress and log lines until the end, as [Tasks.FollowLog] does.
func (h *JobHandle[Out]) Watch(ctx context.Context) iter.Seq2[*TaskUpdate, error] {
	return func(yield func(*TaskUpdate, error) bool) {
		for update, err := range h.client.Tasks.FollowLog(ctx, h.ID) {
			if err == nil {
				err = h.checkJob(&update.Task)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if !yield(update, nil) {
				return
			}
		}
	}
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
	// Stack is set only for [Definition.OnFailure], and only if the last error had one, as a panic does.
	Stack string
	// HasValidInput is set only for [Definition.OnFailure]. If it is false there, the payload did not
	// fit the job, and the input has only those fields that could be decoded.
	HasValidInput bool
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
