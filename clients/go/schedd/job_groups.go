// Jobs in groups: as members, as those that start them, and as those that read their results.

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

// With returns the job as a member of a group. An empty name stands for its position. If the input
// does not fit, the call that sends the member fails.
func (d *Definition[In, Out]) With(name string, input In, options ...EnqueueOptions) Member {
	task, err := d.Task(input, options...)
	if d.digest != nil {
		err = d.digestCannot("be in a group")
	}
	return Member{Name: name, Task: task, err: err}
}

// RunAfter returns the member with these names as its After.
func (m Member) RunAfter(names ...string) Member {
	m.After = names
	return m
}

// EnqueueAfter enqueues the members, and this job for when they are over: see [Groups.Create].
func (d *Definition[In, Out]) EnqueueAfter(ctx context.Context, client *Client, members Members, input In, options ...EnqueueOptions) (*JobHandle[Out], error) {
	last := d.With("", input, options...)
	if last.err != nil {
		return nil, last.err
	}
	if len(options) > 0 && options[0].RequestID != "" {
		return nil, invalid("RequestID", "covers one request: give a group an ID and IfExistsKeep")
	}
	id, err := client.Groups.Create(ctx, last.Task, members)
	if err != nil {
		return nil, err
	}
	return d.ByID(client, id), nil
}

// starts are the calls of Start in one attempt, which succeeds only if all of them have (CLIENT-24).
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

// Start starts other tasks now. After its handler has returned, this one lasts until they are over.
// An error fails the attempt even if the handler ignores it.
func (j *Job) Start(ctx context.Context, members Members) (err error) {
	s := j.starts
	if s == nil {
		return errNoWorker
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
		err = unmendable("InvalidGroup", errors.New("all that a job starts has one Tolerate and one Timeout: "+
			"give each Start the same, or make each a group with Next"))
	default:
		to := parent{id: j.Task.ID, token: j.FencingToken, policy: members.policy(), names: &s.names}
		err = j.worker.client.Groups.fill(ctx, to, members, prefix)
	}
	if err != nil {
		// The attempt fails anyway. A handler that repeats this Start must not make that final.
		s.names.seen.Clear()
	}
	if refusal := (*Error)(nil); errors.As(err, &refusal) && isNeverValid(refusal) {
		err = unmendable("InvalidGroup", err)
	}
	s.Lock()
	defer s.Unlock()
	s.errors[turn] = err
	return err
}

var (
	groupField = regexp.MustCompile(`^(children\[|(policy|Members?|Next)\b)`)
	// An operator can create the queue, secret or connection, or allow a larger payload.
	mendableField = regexp.MustCompile(`\]\.task\.(queue|target|callbacks|payload)\b`)
)

func isNeverValid(refusal *Error) bool {
	return refusal.Metadata["rule"] != "" || slices.ContainsFunc(refusal.Violations, func(one Violation) bool {
		return groupField.MatchString(one.Field) && !mendableField.MatchString(one.Field)
	})
}

// finish is called when the handler has returned.
func (s *starts) finish() error {
	if s == nil {
		return nil
	}
	s.Lock()
	defer s.Unlock()
	s.isOver = true
	return errors.Join(s.errors...)
}

// Awaited counts the members of the job's group, or those that it runs after. Zero if it has none.
func (j *Job) Awaited() GroupProgress {
	if j.Task.Awaited == nil {
		return GroupProgress{}
	}
	return *j.Task.Awaited
}

// AwaitedTasks yields those of them that are in one of the states, or all, in their order.
func (j *Job) AwaitedTasks(ctx context.Context, states ...TaskState) iter.Seq2[*AwaitedTask, error] {
	if j.worker == nil {
		return func(yield func(*AwaitedTask, error) bool) { yield(nil, errNoWorker) }
	}
	return j.worker.client.Groups.awaited(ctx, j.Task.ID, object{"leaseToken": j.FencingToken}, states)
}

// Failures yields those that have failed, expired or been cancelled.
func (j *Job) Failures(ctx context.Context) iter.Seq2[*AwaitedTask, error] {
	return j.AwaitedTasks(ctx, TaskFailed, TaskExpired, TaskCancelled)
}

// MemberResult is a member of a group that has completed.
type MemberResult[In, Out any] struct {
	Name, TaskID string
	Input        In
	Result       Out
}

// Results yields the completed members of this job that waiter has waited for. One whose input or
// result does not fit ends them with a permanent error.
func (d *Definition[In, Out]) Results(ctx context.Context, waiter *Job) iter.Seq2[MemberResult[In, Out], error] {
	return func(yield func(MemberResult[In, Out], error) bool) {
		for task, err := range waiter.AwaitedTasks(ctx, TaskCompleted) {
			var one MemberResult[In, Out]
			if err == nil && task.Handler != d.name {
				continue
			}
			if err == nil {
				one.Name, one.TaskID = task.Name, task.TaskID
				one.Input, err = d.inputIn(task.Payload, fmt.Sprintf("the input of %q", task.Name))
			}
			if err == nil {
				one.Result, err = awaitedResult[Out](task)
			}
			if !yield(one, err) || err != nil {
				return
			}
		}
	}
}

// ResultOf returns that of one member, which has to be completed. It reads through those before it.
func (d *Definition[In, Out]) ResultOf(ctx context.Context, waiter *Job, name string) (result Out, err error) {
	for task, err := range waiter.AwaitedTasks(ctx) {
		if err != nil {
			return result, err
		}
		if task.Name == name && task.Handler == d.name {
			return awaitedResult[Out](task)
		}
	}
	return result, unmendable("InvalidResult", fmt.Errorf("this job has waited for no %s named %q", d.name, name))
}

func awaitedResult[Out any](task *AwaitedTask) (result Out, err error) {
	if task.State != TaskCompleted {
		return result, unmendable("InvalidResult", fmt.Errorf("%q is %s, and has no result", task.Name, task.State))
	}
	return resultIn[Out](&task.Result, func(why string) error {
		return unmendable("InvalidResult", fmt.Errorf("the result of %q %s", task.Name, why))
	})
}
