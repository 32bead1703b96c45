package schedd

import (
	"context"
	"iter"
	"net/http"
)

// TaskUpdate is a task at one moment, with the log lines that are new since the update before.
type TaskUpdate struct {
	// Task has neither payload nor result.
	Task  Task
	Lines []LogLine
	// Ended is true in the last update.
	Ended bool
}

// Progress returns the progress of the running attempt. It is zero if no attempt is running.
func (u *TaskUpdate) Progress() Progress {
	if attempt := u.Task.InFlightAttempt; attempt != nil {
		return Progress{attempt.Done, attempt.Total, attempt.Progress}
	}
	return Progress{}
}

// FollowLog yields the log so far, and then each change of state, progress or log, until the task
// has ended. It keeps trying during an outage. After an error it yields nothing more.
func (t Tasks) FollowLog(ctx context.Context, id string) iter.Seq2[*TaskUpdate, error] {
	return func(yield func(*TaskUpdate, error) bool) {
		for cursor := ""; ; {
			var answer struct {
				Task   Task
				Lines  []LogLine
				Ended  bool
				Cursor string
			}
			fields := object{"cursor": cursor, "wait": waitPoll}
			r := t.client.newRequest(http.MethodGet, "tasks", fields).on(id, "/log")
			r.wait = waitPoll
			if err := retryThroughOutages(ctx, func() error { return t.client.call(ctx, r, &answer) }); err != nil {
				yield(nil, err)
				return
			}
			hasNews := answer.Cursor != cursor || answer.Ended
			if hasNews && !yield(&TaskUpdate{answer.Task, answer.Lines, answer.Ended}, nil) || answer.Ended {
				return
			}
			cursor = answer.Cursor
		}
	}
}
