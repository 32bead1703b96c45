// This file lets jobs be members of groups, start other jobs, and read the results of members.

package schedd

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"sync"
)

// With returns the job as a member of a group. If name is empty, the member is named by its
// position. If the input is invalid, the call that sends the member fails.
func (d *Definition[In, Out]) With(name string, input In, options ...EnqueueOptions) Member {
	task, err := d.Task(input, options...)
	if d.digest != nil {
		err = d.refuseForDigest("be in a group")
	}
	return Member{Name: name, Task: task, err: err}
}

// RunAfter returns a copy of the member that waits for the earlier members with these names.
func (m Member) RunAfter(names ...string) Member {
	m.After = names
	return m
}

// EnqueueAfter enqueues the members, and this job to run after they have ended. See
// [Groups.Create].
func (d *Definition[In, Out]) EnqueueAfter(ctx context.Context, client *Client, members Members, input In, options ...EnqueueOptions) (*JobHandle[Out], error) {
	last := d.With("", input, options...)
	if last.err != nil {
		return nil, last.err
	}
	if len(options) > 0 && options[0].RequestID != "" {
		return nil, errGroupRequestID()
	}
	id, err := client.Groups.Create(ctx, last.Task, members)
	if err != nil {
		return nil, err
	}
	return d.ByID(client, id), nil
}

func errGroupRequestID() error {
	return invalid("RequestID", "covers one request: give a group an ID and IfExistsKeep")
}

// starts tracks the Start calls of one attempt. The attempt succeeds only if all of them have, or
// the job would complete with only some of its children (CLIENT-24).
type starts struct {
	sync.Mutex
	first  Members
	names  siblingNames
	errors []error
	isOver bool
}

var (
	errNoWorker        = errors.New("schedd: no worker is running this Job")
	errStartUnfinished = errors.New("the handler has returned before its Start: wait for that")
)

// Start starts other tasks from inside a handler. The handler's own task then completes only after
// they have ended. An error fails the attempt even if the handler ignores it.
func (j *Job) Start(ctx context.Context, members Members) (err error) {
	s := j.starts
	if s == nil {
		return errNoWorker
	}
	// Starts are numbered. A later attempt skips a stored step, so the next start would get this one's
	// number, and its children would be mistaken for those that exist.
	if j.stepLog != nil || j.steps.findBranch(ctx).isInStep {
		return newPermanentError("InvalidGroup", errors.New("a step cannot start children: call Start outside the step"))
	}
	s.Lock()
	turn, prefix := len(s.errors), positionMark
	if turn == 0 {
		s.first = members
	} else {
		prefix = fmt.Sprint(positionMark, turn, ".")
	}
	s.errors = append(s.errors, errStartUnfinished)
	first, isOver := s.first, s.isOver
	s.Unlock()

	switch {
	case isOver:
		err = errStartUnfinished
	case members.Tolerate != first.Tolerate || members.Timeout != first.Timeout:
		err = newPermanentError("InvalidGroup", errors.New("all that a job starts has one Tolerate and one Timeout: "+
			"use the same values in each Start, or make each a group with Next"))
	default:
		to := parent{id: j.Task.ID, token: j.FencingToken, policy: members.policy(), names: &s.names}
		err = j.worker.client.Groups.sendMembers(ctx, to, members, prefix)
	}
	if err != nil {
		// The attempt will fail and be retried. Forget the names, or a handler that repeats this
		// Start would get a duplicate-name error, which would make the failure permanent.
		s.names.seen.Clear()
	}
	if refusal, ok := errors.AsType[*Error](err); ok && isNeverValid(refusal) {
		err = newPermanentError("InvalidGroup", err)
	}
	s.Lock()
	defer s.Unlock()
	s.errors[turn] = err
	return err
}

var (
	groupField = regexp.MustCompile(`^(children\[|(policy|Members?|Next)\b)`)
	// Errors in these fields are retried, because an operator can fix them by creating the queue,
	// secret or connection, or by allowing larger payloads.
	fixableField = regexp.MustCompile(`\]\.task\.(queue|target|callbacks|payload)\b`)
)

// isNeverValid reports whether a request to start jobs would be refused on every retry. That is so
// if it breaks a rule of groups, which the server names in the metadata entry "rule", or if it has
// an invalid member or policy that no operator can fix.
func isNeverValid(refusal *Error) bool {
	return refusal.Metadata["rule"] != "" || slices.ContainsFunc(refusal.Violations, func(one Violation) bool {
		return groupField.MatchString(one.Field) && !fixableField.MatchString(one.Field)
	})
}

// finish refuses further starts and returns the errors so far. Call it when the handler has
// returned.
func (s *starts) finish() error {
	if s == nil {
		return nil
	}
	s.Lock()
	defer s.Unlock()
	s.isOver = true
	return errors.Join(s.errors...)
}

// hasFailed reports whether a Start has returned an error.
func (s *starts) hasFailed() bool {
	s.Lock()
	defer s.Unlock()
	return errors.Join(s.errors...) != nil
}

// Awaited counts the tasks that the job has waited for: the members of its group, or those in its
// After. All counts are zero if it did not wait.
func (j *Job) Awaited() GroupProgress {
	if j.Task.Awaited == nil {
		return GroupProgress{}
	}
	return *j.Task.Awaited
}

// AwaitedTasks yields the tasks that the job has waited for, in order. If states are given, it
// yields only tasks in those states.
func (j *Job) AwaitedTasks(ctx context.Context, states ...TaskState) iter.Seq2[*AwaitedTask, error] {
	if j.worker == nil {
		return func(yield func(*AwaitedTask, error) bool) { yield(nil, errNoWorker) }
	}
	return j.worker.client.Groups.awaited(ctx, j.Task.ID, object{"leaseToken": j.FencingToken}, states)
}

// Failures yields the awaited tasks that have failed, expired or been cancelled.
func (j *Job) Failures(ctx context.Context) iter.Seq2[*AwaitedTask, error] {
	return j.AwaitedTasks(ctx, TaskFailed, TaskExpired, TaskCancelled)
}

// MemberResult is a member of a group that has completed.
type MemberResult[In, Out any] struct {
	Name, TaskID string
	// Input is zero for a later step of a chain.
	Input  In
	Result Out
}

// Results yields the completed tasks of this job that waiter has waited for. If an input or a
// result cannot be decoded, it yields a permanent error and stops.
func (d *Definition[In, Out]) Results(ctx context.Context, waiter *Job) iter.Seq2[MemberResult[In, Out], error] {
	return func(yield func(MemberResult[In, Out], error) bool) {
		for task, err := range waiter.AwaitedTasks(ctx, TaskCompleted) {
			var one MemberResult[In, Out]
			if err == nil && task.Handler != d.name {
				continue
			}
			if err == nil {
				one.Name, one.TaskID = task.Name, task.TaskID
			}
			if err == nil && task.ContentType != chainedContentType {
				one.Input, err = d.decodeInput(task.Payload, fmt.Sprintf("the input of %q", task.Name))
			}
			if err == nil {
				one.Result, err = decodeAwaitedResult[Out](task)
			}
			if !yield(one, err) || err != nil {
				return
			}
		}
	}
}

// ResultOf returns the result of the named member, which must have completed. It scans the members
// in order, so use Results to read many of them.
func (d *Definition[In, Out]) ResultOf(ctx context.Context, waiter *Job, name string) (result Out, err error) {
	for task, err := range waiter.AwaitedTasks(ctx) {
		if err != nil {
			return result, err
		}
		if task.Name == name && task.Handler == d.name {
			return decodeAwaitedResult[Out](task)
		}
	}
	return result, newPermanentError("InvalidResult", fmt.Errorf("this job has waited for no %s named %q", d.name, name))
}

func decodeAwaitedResult[Out any](task *AwaitedTask) (result Out, err error) {
	if task.State != TaskCompleted {
		return result, newNoResultError(task)
	}
	return decodeResult[Out](&task.Result, func(why string) error { return newBadResultError(task, why) })
}

// readAwaitedResult returns the JSON of a member's result.
func readAwaitedResult(task *AwaitedTask) ([]byte, error) {
	if task.State != TaskCompleted {
		return nil, newNoResultError(task)
	}
	if task.Result.Truncated {
		return nil, newBadResultError(task, explainTruncation(&task.Result))
	}
	return task.Result.Data, nil
}

func newNoResultError(task *AwaitedTask) error {
	return newPermanentError("InvalidResult", fmt.Errorf("%q is %s, and has no result", task.Name, task.State))
}

func newBadResultError(task *AwaitedTask, why string) error {
	return newPermanentError("InvalidResult", fmt.Errorf("the result of %q %s", task.Name, why))
}
