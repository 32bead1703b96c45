package schedd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"
)

const (
	heartbeatsPerLease = 4
	// A tenth of the lease time is reserved for a handler to stop.
	leaseMarginParts = 10
	// The worker learns of a cancellation only from a heartbeat's response, so it sends heartbeats
	// at least this often, even for long leases.
	heartbeatIntervalMax = 5 * time.Second
	// If the handler has new progress or log lines, the next heartbeat is sent after this interval.
	outputInterval = time.Second
	// A handler that is still running this long after its context ended is reported as overdue.
	overdueAfter = 5 * time.Second
)

// assignment is a leased task, as a node sends it.
type assignment struct {
	Task    Task
	Attempt struct {
		AttemptNumber int
		LeaseToken    int64
	}
	IdempotencyKey      string
	LastAttempt         bool
	InputForm           string
	MayIgnoreFields     bool
	LostWorkerCount     int
	MayLeaseNext        bool
	Steps               []JobStep
	RequiredWaits       []requiredWait
	StepScope           string
	AcceptsStepSequence bool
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
	// lostWorkerCount is how many attempts in a row, just before this one, have lost their worker.
	lostWorkerCount int
	// mayLeaseNext means that the cluster allows a success to lease the next task.
	mayLeaseNext bool
	// slotToFill gets that task. It is nil if none is wanted, or once a report has been sent.
	slotToFill *slot
	// onReportAlone is called when the attempt needs its slot only to repeat its report. It may be nil.
	onReportAlone func()
	// isRevoked means that a node has ended the attempt, so only a success is still worth a report.
	isRevoked atomic.Bool
	// isCancelled means that the task was cancelled. The outcome is then ignored, but it is still
	// reported to free the task's slot in the queue's limits.
	isCancelled atomic.Bool
}

func (w *Worker) newAttempt(leased assignment, askedAt time.Time) *attempt {
	return &attempt{
		worker:          w,
		taskID:          leased.Task.ID,
		name:            object{"leaseToken": leased.Attempt.LeaseToken},
		askedAt:         askedAt,
		lostWorkerCount: leased.LostWorkerCount,
		mayLeaseNext:    leased.MayLeaseNext,
		job: &Job{
			Task:            leased.Task,
			Attempt:         leased.Attempt.AttemptNumber,
			LastAttempt:     leased.LastAttempt,
			IdempotencyKey:  leased.IdempotencyKey,
			FencingToken:    leased.Attempt.LeaseToken,
			worker:          w,
			output:          newOutput(),
			starts:          &starts{},
			inputForm:       leased.InputForm,
			mayIgnoreFields: leased.MayIgnoreFields,
			steps: &steps{
				scope: leased.StepScope, assigned: leased.Steps, refusal: noStepsHere,
				acceptsSequence: leased.AcceptsStepSequence, guard: stepGuard{unclaimed: leased.RequiredWaits},
			},
		},
	}
}

func (a *attempt) run(values context.Context) {
	w := a.worker
	if a.lostWorkerCount > 0 {
		if !w.suspects.admit(a.mustRunApart()) {
			a.deliver(context.Background(), buildSuspectSnooze())
			return
		}
		defer w.suspects.leave()
	}
	if a.mustRunApart() {
		const format = "task %s has lost its worker before, and now runs apart from other such tasks: " +
			"if this worker crashes too, that task is the likely cause"
		w.config.OnError(fmt.Errorf(format, a.taskID))
		sleep(w.leasing, a.computeStartPause())
	}
	if w.leasing.Err() != nil || a.leaseLeft(a.askedAt) <= 0 {
		a.release()
		return
	}
	if a.job.steps.slot = w.lender.enter(cmp.Or(a.job.Task.Target.Worker, &WorkerTarget{}).Handler); a.job.steps.slot == nil {
		a.release()
		return
	}
	// A worker that stops without waiting for the handler frees its token, which must not be lent then.
	defer a.job.steps.slot.leave()
	ctx, abort := context.WithCancelCause(values)
	defer abort(nil)
	defer context.AfterFunc(w.handling, func() { abort(ErrWorkerStopped) })()
	ctx, restartTimeout, cancel := withAttemptTimeout(ctx, a.job.Task.AttemptTimeout)
	defer cancel()
	a.job.steps.restartTimeout = restartTimeout

	// Heartbeats continue until the outcome has been accepted, which can take a while.
	held, stopHeartbeats := context.WithCancel(w.reporting)
	defer stopHeartbeats()
	go a.keepLease(held, abort)

	var outcome report
	ended := make(chan struct{})
	warn := sync.OnceFunc(func() { a.warnIfTimedOut(context.Cause(ctx)) })
	defer context.AfterFunc(ctx, func() {
		warn()
		a.watchOverdue(context.Cause(ctx), ended)
	})()
	go func() {
		defer close(ended)
		defer a.job.steps.slot.leave()
		outcome = a.handle(ctx)
	}()

	// A handler may overrun its timeout. The cluster ends the attempt if that takes too long.
	select {
	case <-ended:
		// A test may read its log as soon as the job has ended, so the warning must be written by then.
		warn()
		a.deliver(ctx, outcome)
	case <-w.waiting.Done():
		a.giveUp(ctx)
	}
}

// giveUp reports an interruption while the handler is still running, because an expired lease would
// use up an attempt. A cancelled task is not reported, because that would free its slot in the
// queue's limits too early.
func (a *attempt) giveUp(handling context.Context) {
	a.onReportAlone = nil
	if a.isCancelled.Load() {
		return
	}
	// The retry is delayed by the length of a lease, by which time the process has usually exited.
	const message = "the worker stopped, and its handler did not end when it was told to"
	failed := object{"message": message, "interrupted": true, "retryAfter": a.worker.config.LeaseTTL}
	a.deliver(handling, buildFailureReport(failed))
}

// warnIfTimedOut logs a timeout. Otherwise nobody would hear of a handler that ignores its context and
// succeeds.
func (a *attempt) warnIfTimedOut(cause error) {
	if cause == ErrAttemptTimedOut {
		const format = "schedd worker: task %s has outlasted its timeout. %s"
		a.worker.config.logger().Warn(fmt.Sprintf(format, a.taskID, a.describeTimeout()))
	}
}

// watchOverdue reports a handler that ignores the end of its context, and counts it until it
// returns.
func (a *attempt) watchOverdue(cause error, ended <-chan struct{}) {
	advice := ""
	if cause == ErrAttemptTimedOut {
		advice = ". " + a.describeTimeout()
	}
	select {
	case <-ended:
		return
	case <-time.After(overdueAfter):
	}
	w := a.worker
	w.overdueCount.Add(1)
	defer w.overdueCount.Add(-1)
	const format = "the handler of task %s still runs %v after it was told to stop (%w), and takes up " +
		"one of %d slots until it ends: pass its context on to whatever it waits for%s"
	if w.reporting.Err() == nil {
		w.config.OnError(fmt.Errorf(format, a.taskID, overdueAfter, cause, w.config.Concurrency, advice))
	}
	<-ended
}

// describeTimeout names the job, its timeout and the option that raises it.
func (a *attempt) describeTimeout() string {
	what := "The task"
	if target := a.job.Task.Target.Worker; target != nil && target.Handler != "" {
		what = "The job " + target.Handler
	}
	const format = "%s may take %v: if it needs longer, raise the job's Timeout, or a plain task's AttemptTimeout"
	return fmt.Sprintf(format, what, a.job.Task.AttemptTimeout)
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
				outcome = buildReport(nil, failure)
			}
			done <- outcome
		}()
		watched := &watchedContext{inner: ctx}
		a.job.steps.watch = watched
		result, err := a.worker.findHandler(a.job.Task.Target)(watched, a.job)
		seenStop := watched.findSeenStop()
		err = cmp.Or(tameError(err), a.job.starts.finish())
		// A handler that has seen its context end may have skipped work, so its return is not a
		// success (CLIENT-25). Only a run that a later run replaces is allowed to return early.
		if err == nil && seenStop != ErrRunReplaced {
			err = seenStop
		}
		failure = err
		if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
			// Add the cause, because "context canceled" alone explains nothing in the task's
			// history.
			failure = fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
		outcome = buildReport(result, failure)
		if completed, ok := outcome.fields["completed"].(object); ok && seenStop == nil {
			completed["acceptLate"] = true
		}
	}()
	outcome := <-done
	// Stopping on request is not reported as a handler error, unless the cause is a timeout.
	cause := context.Cause(ctx)
	if cause == nil && a.job.hasMadeWay(failure) {
		cause = ErrWorkerStopped
	}
	if cause == ErrLeaseLost {
		const format = "the handler of task %s was told to stop: %w"
		a.worker.config.OnError(fmt.Errorf(format, a.taskID, cause))
	}
	hasObeyed := cause != nil && cause != ErrAttemptTimedOut && errors.Is(failure, cause)
	if outcome.verb == ":fail" && !hasObeyed && !givesTaskBack(failure) {
		a.worker.config.OnHandlerError(a.job, failure)
	}
	// After an abort, any error is assumed to result from the abort, except for Permanent and
	// RetryAfter, which the handler returns deliberately.
	if failed, ok := outcome.fields["failed"].(object); ok && failed["permanent"] == nil && failed["retryAfter"] == nil {
		failed["interrupted"], failed["timedOut"] = cause == ErrWorkerStopped, cause == ErrAttemptTimedOut
		if cause == ErrLeaseLost {
			failed["leaseLost"] = true
		}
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
	if panicked, ok := errors.AsType[*panicError](err); ok {
		fields = append(fields, "stack", string(panicked.stack))
	}
	if _, ok := errors.AsType[*unreadableError](err); ok {
		job.processLogger().Warn("schedd worker: a payload cannot be read, and is left to workers of other versions, if any", fields...)
		return
	}
	job.processLogger().Error("schedd worker: a handler has failed", fields...)
}

// leaseLeft returns how much longer the worker may rely on the lease. It counts from when the
// renewal was sent, so the time is up before another worker can get the task.
func (a *attempt) leaseLeft(renewalSentAt time.Time) time.Duration {
	ttl := a.worker.config.LeaseTTL
	return ttl - ttl/leaseMarginParts - time.Since(renewalSentAt)
}

// keepLease sends heartbeats until ctx ends. It aborts the handler if the lease is lost or revoked.
func (a *attempt) keepLease(ctx context.Context, abort context.CancelCauseFunc) {
	interval := min(a.worker.config.LeaseTTL/heartbeatsPerLease, heartbeatIntervalMax)
	expiry := time.AfterFunc(a.leaseLeft(a.askedAt), func() { abort(ErrLeaseLost) })
	defer expiry.Stop()
	// Once the lease says that its worker is stopping, a kill costs no attempt (ATTEMPT-4). The
	// channel is nil after a node has heard that.
	stopping := a.job.Stopping()
	for sentAt := a.askedAt; a.awaitHeartbeat(ctx, sentAt.Add(interval), stopping); {
		fields := object{}
		unsent, version := a.job.output.unsent()
		unsent = a.job.output.steps.addTo(unsent)
		fields["progress"] = unsent
		announcesStop := stopping != nil && a.worker.leasing.Err() != nil
		if announcesStop {
			fields["stopping"] = true
		}
		r := a.worker.client.newReport(a.taskID, a.name, report{":heartbeat", fields})
		// Keep each try short, so that there is time to renew at another node if this one is
		// silent.
		r.attemptTimeout = min(interval, a.worker.client.config.AttemptTimeout)
		var answer struct {
			CancelRequested bool
			StopReason      string
			LeaseTTL        *time.Duration `api:"leaseTtl"`
		}
		tries := a.worker.client.newTries()
		err := tries.run(ctx, r, &answer)
		if announcesStop && err == nil {
			stopping = nil
		}
		sentAt = tries.sentAt
		switch {
		case err == nil:
			a.worker.outage.end(tries)
			a.job.output.confirm(version)
			expiry.Reset(a.leaseLeft(sentAt))
			if cause := stopReasons[answer.StopReason]; cause != nil || answer.CancelRequested {
				a.isCancelled.Store(cause != ErrRunReplaced && cause != ErrAttemptTimedOut)
				a.isRevoked.Store(answer.LeaseTTL == nil)
				abort(cmp.Or(cause, ErrTaskCancelled))
			}
		case isOver(err):
			a.isRevoked.Store(true)
			abort(cmp.Or(stopReasons["REVOCATION_REASON_"+err.Metadata["stop_reason"]], ErrLeaseLost))
		case ctx.Err() == nil && a.worker.outage.record(err):
			a.worker.config.OnError(fmt.Errorf("renewing the lease of task %s: %w", a.taskID, err))
		}
		if a.isRevoked.Load() {
			return
		}
	}
}

// awaitHeartbeat waits until a heartbeat is due, the handler has new output or stopping is closed.
// It returns false if ctx ends.
func (a *attempt) awaitHeartbeat(ctx context.Context, dueAt time.Time, stopping <-chan struct{}) bool {
	if !sleep(ctx, min(outputInterval, time.Until(dueAt))) {
		return false
	}
	select {
	case <-a.job.output.changed:
	case <-stopping:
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
	unsent, _ := a.job.output.unsent()
	name["lastProgress"] = a.job.output.steps.addTo(unsent)
	completed, _ := outcome.fields["completed"].(object)
	countsLate := completed["acceptLate"] != nil
	for fallbacksLeft := fallbacksMax; countsLate || !a.isRevoked.Load(); {
		r := w.client.newReport(a.taskID, name, outcome)
		err := a.sendReport(r, outcome.verb == ":complete")
		// An error that says that the attempt is over is expected after a cancellation or a
		// timeout.
		isEnded := a.isCancelled.Load() || context.Cause(handling) == ErrAttemptTimedOut
		if err == nil || isOver(err) && isEnded {
			return
		}
		if err.Code == ErrInvalidArgument && fallbacksLeft > 0 {
			if fallback, change := chooseFallback(outcome, err.Message); change != "" {
				w.config.OnError(fmt.Errorf("the outcome of task %s was refused (%w), so %s", a.taskID, err, change))
				outcome, fallbacksLeft = fallback, fallbacksLeft-1
				continue
			}
		}
		// Any other error, such as an expired API key, may be temporary and is retried.
		isFinal := err.Code == ErrInvalidArgument || isOver(err)
		if isFinal || w.outage.record(err) {
			w.config.OnError(fmt.Errorf("reporting on task %s: %w", a.taskID, err))
		}
		if isFinal || !sleep(w.reporting, backoffMax) {
			return
		}
	}
}

func isOver(err *Error) bool {
	return err.Code == ErrStaleLease || err.Code == ErrTaskNotFound
}
