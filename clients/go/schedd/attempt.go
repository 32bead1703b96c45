package schedd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"
)

const (
	heartbeatsPerLease = 4
	// A tenth of the lease time is reserved for a handler to stop.
	leaseMarginParts = 10
	// Only the answer to a heartbeat tells of a cancellation, so they come this often for long leases.
	heartbeatIntervalMax = 5 * time.Second
	// New progress and log lines bring the next heartbeat forward, to this long after the last.
	notesInterval = time.Second
	// A node before 0.6.0 does not time an attempt out by itself. It hears of a handler that goes on
	// this long after its timeout.
	timeoutGrace = 250 * time.Millisecond
	// A handler that still runs this long after it was told to stop is overdue.
	overdueAfter = 5 * time.Second
)

// assignment is a leased task, as a node sends it.
type assignment struct {
	Task    Task
	Attempt struct {
		AttemptNumber int
		LeaseToken    int64
	}
	IdempotencyKey string
	LastAttempt    bool
	OverrunLimit   time.Duration
}

// attempt runs one handler, keeps its lease alive and reports its outcome.
type attempt struct {
	worker *Worker
	job    *Job
	taskID string
	// name identifies the attempt in reports.
	name object
	// askedAt is when the lease was asked for; it cannot have begun earlier.
	askedAt time.Time
	// mayOverrun means that the cluster waits for the handler beyond its timeout, and accepts a late
	// success.
	mayOverrun bool
	// isRevoked means that a node has ended the attempt, so only a success is still worth a report.
	isRevoked atomic.Bool
	// isCancelled means that the outcome does not count, but its report frees the task's place in
	// the queue's limits.
	isCancelled atomic.Bool
}

func (w *Worker) newAttempt(leased assignment, askedAt time.Time) *attempt {
	return &attempt{
		worker:     w,
		taskID:     leased.Task.ID,
		name:       object{"leaseToken": leased.Attempt.LeaseToken},
		askedAt:    askedAt,
		mayOverrun: leased.OverrunLimit > 0,
		job: &Job{
			Task:           leased.Task,
			Attempt:        leased.Attempt.AttemptNumber,
			LastAttempt:    leased.LastAttempt,
			IdempotencyKey: leased.IdempotencyKey,
			FencingToken:   leased.Attempt.LeaseToken,
			worker:         w,
			notes:          newNotes(),
			starts:         &starts{},
		},
	}
}

func (a *attempt) run(values context.Context) {
	w := a.worker
	if w.leasing.Err() != nil || a.leaseLeft(a.askedAt) <= 0 {
		a.release()
		return
	}
	ctx, abort := context.WithCancelCause(values)
	defer abort(nil)
	defer context.AfterFunc(w.handling, func() { abort(ErrWorkerStopped) })()
	ctx, cancel := context.WithTimeoutCause(ctx, a.job.Task.AttemptTimeout, ErrAttemptTimedOut)
	defer cancel()

	// Heartbeats go on until the outcome has been accepted, which can take a while.
	held, letGo := context.WithCancel(w.reporting)
	defer letGo()
	go a.keepLease(held, abort)

	var outcome report
	ended := make(chan struct{})
	defer context.AfterFunc(ctx, func() { a.watchOverdue(context.Cause(ctx), ended) })()
	go func() {
		defer close(ended)
		outcome = a.handle(ctx)
	}()

	// A cluster that waits for the handler ends the attempt by itself if that takes too long.
	var timedOut <-chan time.Time
	if !a.mayOverrun {
		timedOut = time.After(a.job.Task.AttemptTimeout + timeoutGrace)
	}
	select {
	case <-ended:
		a.deliver(ctx, outcome)
		return
	case <-timedOut:
		a.giveUp(ctx, object{"message": ErrAttemptTimedOut.Error(), "timedOut": true})
	case <-w.waiting.Done():
		// Left to expire, the lease would use up an attempt. The task waits as long as the lease would
		// have lasted, in which the process usually ends.
		const message = "the worker stopped, and its handler did not end when it was told to"
		a.giveUp(ctx, object{"message": message, "interrupted": true, "retryAfter": w.config.LeaseTTL})
	}
	letGo()
	// A handler that outlives its attempt keeps its slot.
	select {
	case <-ended:
	case <-w.waiting.Done():
	}
}

// giveUp ends the attempt while its handler runs. A cancelled task has to keep its place instead.
func (a *attempt) giveUp(handling context.Context, failed object) {
	if !a.isCancelled.Load() {
		a.deliver(handling, failedWith(failed))
	}
}

// watchOverdue counts a handler that was told to stop for as long as it is overdue.
func (a *attempt) watchOverdue(cause error, ended <-chan struct{}) {
	select {
	case <-ended:
		return
	case <-time.After(overdueAfter):
	}
	w := a.worker
	w.overdueCount.Add(1)
	defer w.overdueCount.Add(-1)
	const format = "the handler of task %s still runs %v after it was told to stop (%w), and takes up " +
		"one of %d slots until it ends: pass its context on to whatever it waits for"
	if w.reporting.Err() == nil {
		w.config.OnError(fmt.Errorf(format, a.taskID, overdueAfter, cause, w.config.Concurrency))
	}
	<-ended
}

// release gives the task back unstarted, which does not count as an attempt.
func (a *attempt) release() {
	a.deliver(context.Background(), report{verb: ":release"})
}

// handle calls the handler in a goroutine of its own, so that even runtime.Goexit has an outcome.
func (a *attempt) handle(ctx context.Context) report {
	done := make(chan report)
	var failure error
	go func() {
		var outcome report
		defer func() {
			if outcome.verb == "" {
				failure = &panicError{recover(), debug.Stack()}
				outcome = outcomeOf(nil, failure)
			}
			done <- outcome
		}()
		watched := &watchedContext{inner: ctx}
		result, err := a.worker.handlerFor(a.job.Task.Target)(watched, a.job)
		seenStop := watched.findSeenStop()
		err = cmp.Or(err, a.job.starts.finish())
		// It may have returned early (CLIENT-25). A run that is replaced is allowed to.
		if err == nil && seenStop != ErrRunReplaced {
			err = seenStop
		}
		failure = err
		if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
			// "context canceled" alone would tell the task's history nothing.
			failure = fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
		outcome = outcomeOf(result, failure)
		if completed, ok := outcome.fields["completed"].(object); ok && a.mayOverrun && seenStop == nil {
			completed["acceptLate"] = true
		}
	}()
	outcome := <-done
	// A handler that stops when it is told to has not failed, unless it has taken too long.
	cause := context.Cause(ctx)
	hasObeyed := cause != nil && cause != ErrAttemptTimedOut && errors.Is(failure, cause)
	if outcome.verb == ":fail" && !hasObeyed {
		a.worker.config.OnHandlerError(a.job, failure)
	}
	// An abort surfaces as any error, but Permanent and RetryAfter are the handler's own verdict.
	if failed, ok := outcome.fields["failed"].(object); ok && failed["permanent"] == nil && failed["retryAfter"] == nil {
		failed["interrupted"], failed["timedOut"] = cause == ErrWorkerStopped, cause == ErrAttemptTimedOut
	}
	return outcome
}

func logFailure(job *Job, err error) {
	fields := []any{"task", job.Task.ID, "attempt", job.Attempt}
	if target := job.Task.Target.Worker; target != nil {
		fields = append(fields, "handler", target.Handler)
	}
	// Unlike err.Error(), Sprint survives an error that is a nil pointer.
	fields = append(fields, "error", fmt.Sprint(err))
	if panicked, ok := err.(*panicError); ok {
		fields = append(fields, "stack", string(panicked.stack))
	}
	job.processLogger().Error("schedd worker: a handler has failed", fields...)
}

// leaseLeft counts from when a renewal was sent, so it ends before another worker can get the task.
func (a *attempt) leaseLeft(renewalSentAt time.Time) time.Duration {
	ttl := a.worker.config.LeaseTTL
	return ttl - ttl/leaseMarginParts - time.Since(renewalSentAt)
}

// keepLease sends heartbeats until ctx ends, and aborts the handler if the task is no longer its own.
func (a *attempt) keepLease(ctx context.Context, abort context.CancelCauseFunc) {
	interval := min(a.worker.config.LeaseTTL/heartbeatsPerLease, heartbeatIntervalMax)
	expiry := time.AfterFunc(a.leaseLeft(a.askedAt), func() { abort(ErrLeaseLost) })
	defer expiry.Stop()
	isOlderNode := false
	for sentAt := a.askedAt; a.awaitHeartbeat(ctx, sentAt.Add(interval)); {
		fields := object{}
		unsent, version := a.job.notes.unsent()
		if unsent != nil && isOlderNode {
			unsent = &attemptProgress{Progress: unsent.Progress}
		}
		fields["progress"] = unsent
		r := a.worker.client.newReport(a.taskID, a.name, report{":heartbeat", fields})
		// A silent node must leave time to renew the lease at another.
		r.attemptTimeout = min(interval, a.worker.client.config.AttemptTimeout)
		var answer struct {
			CancelRequested bool
			StopReason      string
			LeaseTTL        *time.Duration `api:"leaseTtl"`
		}
		tries := a.worker.client.newTries()
		err := tries.run(ctx, r, &answer)
		if err != nil && err.Code == ErrInvalidArgument && unsent != nil && !isOlderNode {
			// Nodes before 0.6.0 take only text. The lease must not run out over that.
			a.worker.config.OnError(fmt.Errorf("the log and counts of task %s are left out: %w", a.taskID, err))
			isOlderNode = true
			continue
		}
		sentAt = tries.sentAt
		switch {
		case err == nil:
			a.job.notes.confirm(version)
			expiry.Reset(a.leaseLeft(sentAt))
			if cause := stopReasons[answer.StopReason]; cause != nil || answer.CancelRequested {
				a.isCancelled.Store(cause != ErrRunReplaced && cause != ErrAttemptTimedOut)
				a.isRevoked.Store(answer.LeaseTTL == nil)
				abort(cmp.Or(cause, ErrTaskCancelled))
			}
		case isOver(err):
			a.isRevoked.Store(true)
			abort(cmp.Or(stopReasons["REVOCATION_REASON_"+err.Metadata["stop_reason"]], ErrLeaseLost))
		case ctx.Err() == nil:
			a.worker.config.OnError(fmt.Errorf("renewing the lease of task %s: %w", a.taskID, err))
		}
		if a.isRevoked.Load() {
			return
		}
	}
}

// awaitHeartbeat waits until one is due, or the handler has news. It returns false if ctx ends.
func (a *attempt) awaitHeartbeat(ctx context.Context, dueAt time.Time) bool {
	if !sleep(ctx, min(notesInterval, time.Until(dueAt))) {
		return false
	}
	select {
	case <-a.job.notes.changed:
	case <-time.After(time.Until(dueAt)):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

var stopReasons = map[string]error{
	"REVOCATION_REASON_CANCELLED":  ErrTaskCancelled,
	"REVOCATION_REASON_TERMINATED": ErrRunTerminated,
	"REVOCATION_REASON_REPLACED":   ErrRunReplaced,
	"REVOCATION_REASON_TIMED_OUT":  ErrAttemptTimedOut,
}

// deliver repeats a report until a node accepts it, or says that the attempt is over. The lease
// token makes that safe. handling is the handler's context.
func (a *attempt) deliver(handling context.Context, outcome report) {
	w := a.worker
	name := maps.Clone(a.name)
	unsent, _ := a.job.notes.unsent()
	completed, _ := outcome.fields["completed"].(object)
	countsLate := completed["acceptLate"] != nil
	for fallbacksLeft := fallbacksMax; countsLate || !a.isRevoked.Load(); {
		name["lastProgress"] = unsent
		r := w.client.newReport(a.taskID, name, outcome)
		err := w.client.newTries().run(w.reporting, r, &struct{}{})
		// A node that has cancelled the attempt, or timed it out, is expected to say so.
		isEnded := a.isCancelled.Load() || context.Cause(handling) == ErrAttemptTimedOut
		if err == nil || isOver(err) && isEnded {
			return
		}
		if err.Code == ErrInvalidArgument && unsent != nil && strings.Contains(err.Message, "lastProgress") {
			unsent = nil // Nodes before 0.6.0 refuse the field.
			continue
		}
		if err.Code == ErrInvalidArgument && fallbacksLeft > 0 {
			if fallback, change := fallbackFor(outcome, err.Message); change != "" {
				w.config.OnError(fmt.Errorf("the outcome of task %s was refused (%w), so %s", a.taskID, err, change))
				outcome, fallbacksLeft = fallback, fallbacksLeft-1
				continue
			}
		}
		w.config.OnError(fmt.Errorf("reporting on task %s: %w", a.taskID, err))
		// Any other refusal, such as that of an expired key, may pass.
		if err.Code == ErrInvalidArgument || isOver(err) || !sleep(w.reporting, backoffMax) {
			return
		}
	}
}

func isOver(err *Error) bool {
	return err.Code == ErrStaleLease || err.Code == ErrTaskNotFound
}
