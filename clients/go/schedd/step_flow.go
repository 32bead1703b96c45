// This file takes the steps of one attempt, sends them, and decides how the attempt ends. A step that
// waits, or that will be retried, halts only its own branch (CLIENT-47). The attempt ends only when
// none of its steps is running or being stored (CLIENT-40).

package schedd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"time"
	"unicode/utf8"
)

const (
	// A longer grace would hold a worker's slot longer in each pass of a job with goroutines.
	graceMax = time.Second
	// A halting branch of Job.Parallel waits at most this long for its goroutines.
	branchWaitMax = 5 * time.Second
	// The server has this limit too, but would refuse a step only after its work.
	stepNameBytesMax = 200
	// invalidStepType marks a mistake in the use of steps. No handler can catch it.
	invalidStepType = "InvalidStep"
	noStepsHere     = "a batch, a failure handler or a plain handler has no steps"
)

// steps is the state of one attempt's steps. It is also the context key of their branch.
type steps struct {
	scope          string
	assigned       []JobStep
	watch          *watchedContext
	restartTimeout func()
	slot           *heldSlot
	retryOn        func(error) bool
	// refusal says why the handler may take no steps. It is empty if it may.
	refusal string
	root    branch
	busy    sync.WaitGroup
	// grace is how long the handler may do other things than steps while one of its goroutines waits.
	grace time.Duration
	// branchWaitLimit is branchWaitMax, or less if the timeout is short.
	branchWaitLimit time.Duration
	// acceptsSequence is false in a cluster at a lower level. It would lose the order of outcomes, or
	// would send no scope, so that steps of different jobs would share their idempotency keys.
	acceptsSequence bool

	mutex     sync.Mutex
	order     stepOrder
	guard     stepGuard
	positions map[string]int
	uses      map[string]nameUse
	// working counts the functions of steps that each goroutine is running.
	working                          map[uint64]int
	busyCount, newCount, changeCount int
	// parked is closed at the end of the pass. It is nil until a step waits for that.
	parked chan struct{}
	// branchWaitCount says how often halting branches of Job.Parallel have waited out their grace in turn.
	branchWaitCount int
	// No further step begins if isOver is set.
	isOver bool
	// isRenewed means that a stored step has given the job further attempts (STEP-2).
	isRenewed bool
	// failure is the error with which a step ends the attempt, whatever the handler returns.
	failure error
}

// allow lets the handler of a job take steps, unless it runs in the transaction of HandleOnce.
func (s *steps) allow(retryOn func(error) bool, isOnce bool) {
	s.retryOn, s.refusal = retryOn, ""
	if isOnce {
		s.refusal = "a job with HandleOnce has no steps; call such a job from a step"
	}
}

// driveSteps calls a job's function, and replaces its outcome if a step has had no answer.
func driveSteps[Out any](ctx context.Context, job *Job, handle func(context.Context) (Out, error)) (Out, error) {
	s := job.steps
	quarter := cmp.Or(job.Task.AttemptTimeout, time.Hour) / 4
	s.root.goroutine, s.grace, s.branchWaitLimit = readGoroutineID(), min(graceMax, quarter), min(branchWaitMax, quarter)
	s.order.lastGoroutine, s.order.patience, s.order.startPatience = s.root.goroutine, s.grace, s.grace/4
	s.useProof()
	result, err := callThrough(ctx, nil, nil, handle)
	s.mutex.Lock()
	s.endPass(nil)
	s.mutex.Unlock()
	s.busy.Wait()
	job.concludeGuard()
	err = cmp.Or(s.findFailure(), err)
	// The cluster has to know which step's failure ends the job, so that a redrive retries it.
	if failed, ok := errors.AsType[*StepFailed](err); len(s.uses) > 0 && ok && s.uses[failed.Step].count > 0 {
		err = cmp.Or(job.saveStep(failed.Step, object{"uncaught": true}), err)
	}
	return result, err
}

// stepAction is the part that differs between the kinds of steps. It gets the step's unique name.
type stepAction func(t *ticket, name string, stored JobStep) error

// takeStep does what all kinds of steps have in common, and calls act unless the step waits or has
// failed. act gets a zero JobStep for a new step.
func (j *Job) takeStep(ctx context.Context, given string, kind StepKind, act stepAction) error {
	s := j.steps
	if s == nil {
		return errNoWorker
	}
	if s.refusal == noStepsHere {
		return newStepError(given, invalidStepType, s.refusal)
	}
	t := &ticket{isWait: kind == StepKindSleep || kind == StepKindCall || kind == StepKindSignal, wake: make(chan struct{}, 1)}
	t.branch, t.goroutine = s.locate(ctx)
	mayBegin := s.begin(t)
	defer s.close()
	if mayBegin {
		err := j.answerStep(ctx, given, kind, t, act)
		j.refreshLastAttempt(t.branch)
		if err != ErrSuspended {
			return err
		}
	}
	return s.halt(t.branch, t.goroutine)
}

// answerStep returns ErrSuspended if the step has no answer in this pass.
func (j *Job) answerStep(ctx context.Context, given string, kind StepKind, t *ticket, act stepAction) error {
	s := j.steps
	defer s.end(t)
	err := j.checkSteps(given, t)
	if err == nil {
		err = j.replayOrAct(ctx, given, kind, t, act)
	}
	if cancelled, isCancelled := err.(*cancelledStep); isCancelled {
		s.answer(t, false)
		return cancelled.error
	}
	if failed, ok := errors.AsType[*StepFailed](err); err == nil || ok && failed.Type != invalidStepType {
		s.answer(t, err != nil)
		return err
	}
	if refusal, ok := errors.AsType[*Error](err); ok && isNeverValidStep(refusal) {
		err = newStepError(given, invalidStepType, refusal.Message)
	}
	if err != ErrSuspended {
		_ = s.stop(err)
	}
	return ErrSuspended
}

// cancelledStep means that the handler has cancelled the step's context, as an errgroup does. The step
// stores nothing, and the handler gets the context's error.
type cancelledStep struct{ error }

func (j *Job) checkSteps(name string, t *ticket) error {
	switch {
	case j.steps.refusal != "":
		return newStepError(name, invalidStepType, j.steps.refusal)
	case j.Task.DeliveryGuarantee == DeliverAtMostOnce:
		return newStepError(name, invalidStepType, "an at-most-once job has no steps; call such a job from a step")
	case t.branch.isInStep || j.stepLog != nil || t.branch.isNested && t.isWait:
		return newStepError(name, invalidStepType, "it is inside another step; move it out of that one")
	case name == "" || len(name) > stepNameBytesMax || !utf8.ValidString(name):
		return newStepError(fmt.Sprintf("%q", name), invalidStepType, fmt.Sprintf("its name must have 1 to %d bytes", stepNameBytesMax))
	case !j.steps.acceptsSequence:
		return errors.New(`steps need a cluster of 0.12.0 or later: upgrade all nodes, then run "schedctl cluster finalize"`)
	case t.branch.isNested:
		// A nested function or enqueue repeats nothing by itself, so programs with one keep working.
		j.Log().Warn("the step " + name + " is inside another step; move it out of that one")
	}
	return nil
}

func (j *Job) replayOrAct(ctx context.Context, given string, kind StepKind, t *ticket, act stepAction) error {
	s := j.steps
	name, stored, err := s.claim(given, kind, t)
	switch {
	case err != nil:
		return err
	case stored.State == StepStateWaiting:
		return ErrSuspended
	case stored.State == StepStateFailed:
		return newStepError(name, stored.ErrorType, stored.Error)
	case stored.State == StepStateCompleted:
		return act(t, name, stored)
	}
	// A context that had already ended may only be a leftover, which the function ignores. The
	// handler's own is not asked, because that would count as a check by the handler (CLIENT-25).
	wasLive := ctx != context.Context(s.watch) && ctx.Err() == nil
	if !s.awaitRequiredWaits(name) {
		return ErrSuspended
	}
	s.awaitReplay(t)
	hasSlot := kind != StepKindRun || s.slot.takeBack(s.watch.inner, s.grace)
	switch {
	case s.watch.inner.Err() != nil:
		return context.Cause(s.watch.inner)
	case j.worker.leasing.Err() != nil:
		return ErrWorkerStopped
	case !hasSlot:
		return Snooze(time.Second)
	case wasLive && s.isOrdered() && ctx.Err() == context.Canceled:
		return &cancelledStep{context.Canceled}
	}
	return act(t, name, stored)
}

// begin opens the step, and returns whether it may run.
func (s *steps) begin(t *ticket) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	t.turn, t.isAlone = s.order.turn, s.order.openCount == 0
	s.order.openCount++
	if s.isOver || t.branch.isHalted.Load() {
		return false
	}
	s.busy.Add(1)
	s.busyCount++
	t.branch.countBusy(1)
	s.changeCount++
	return true
}

// end records that the step is neither running nor being stored any more.
func (s *steps) end(t *ticket) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.order.dequeue(t)
	s.busyCount--
	t.branch.countBusy(-1)
	s.busy.Done()
	s.suspendWhenIdle()
}

func (s *steps) close() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.order.openCount--
}

// halt returns ErrSuspended for a step without an answer. Except in a branch of Job.Parallel, it does
// so only once the pass is over. An errgroup would otherwise cancel its other goroutines, and the
// error would win a race.
func (s *steps) halt(own *branch, goroutine uint64) error {
	if own.isNested {
		return s.stop(ErrSuspended)
	}
	if own != &s.root && goroutine == own.goroutine {
		s.awaitOwnGoroutines(own)
		own.isHalted.Store(true)
		return ErrSuspended
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if !s.order.hasGoroutines && !s.hasUnclaimedWork() {
		s.endPass(ErrSuspended)
	}
	if !s.isOver {
		if s.parked == nil {
			s.parked = make(chan struct{})
		}
		s.suspendWhenIdle()
		s.waitForEnd(s.parked)
	}
	return ErrSuspended
}

// awaitOwnGoroutines lets the goroutines of a halting branch of Job.Parallel go on (CLIENT-47), until they
// have taken no step for most of a grace. One that has not begun yet is awaited only while a stored step is
// unclaimed (CLIENT-62). They must not go on after the branch has got ErrSuspended, because a deferred
// call could then close a channel, and so start a step that belongs after the sleep.
//
// Others may be waiting for just such a call. A goroutine's step may read a pipe until the branch closes
// it, so the wait has a limit even while steps run. And another branch may need a lock that this one
// holds, so the last quarter of the grace is left for it to take its step before the pass ends.
func (s *steps) awaitOwnGoroutines(own *branch) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	waitCount := s.branchWaitCount
	deadline := time.Now().Add(s.branchWaitLimit >> waitCount)
	for !s.isOver && s.watch.inner.Err() == nil {
		patience := (s.grace * 3 / 4) >> waitCount
		if !own.hasGoroutines || !s.order.mayHaveBranches {
			if patience /= 3; !s.hasUnclaimedWork() {
				return
			}
		}
		if own.busyCount == 0 && time.Since(own.changedAt) >= patience || time.Now().After(deadline) {
			// Branches that share a semaphore halt one after the other. Halving bounds their total wait.
			s.branchWaitCount = max(s.branchWaitCount, waitCount+1)
			return
		}
		if own.hasGoroutines && s.busyCount == 0 && time.Since(s.root.changedAt) >= settleMax {
			s.slot.lend()
		}
		s.pause(nil, time.After(5*time.Millisecond))
	}
}

// waitForEnd needs the mutex, and releases it while it waits.
func (s *steps) waitForEnd(parked <-chan struct{}) {
	s.mutex.Unlock()
	defer s.mutex.Lock()
	select {
	case <-parked:
	case <-s.watch.inner.Done():
		_ = s.stop(context.Cause(s.watch.inner))
	}
}

// suspendWhenIdle ends the pass unless a step begins within the grace. It needs the mutex.
func (s *steps) suspendWhenIdle() {
	if s.parked == nil || s.isOver || s.busyCount > 0 {
		return
	}
	var grace time.Duration
	if s.order.mayHaveBranches || s.hasUnclaimedWork() {
		grace = s.grace
		if s.branchWaitCount > 0 {
			// The wait of a branch has already been a part of this grace.
			grace -= time.Since(s.root.changedAt)
		}
		// The handler usually asks for its next step at once. The worker would otherwise lease another
		// task after each step, only to give it back, which uses up the queue's rate limit.
		s.afterIdle(min(settleMax, grace/2), s.slot.lend)
	}
	s.afterIdle(grace, func() { s.endPass(ErrSuspended) })
}

// afterIdle calls act with the mutex, unless a step begins or the pass ends first. It needs the mutex.
func (s *steps) afterIdle(delay time.Duration, act func()) {
	changeCount := s.changeCount
	time.AfterFunc(delay, func() {
		s.mutex.Lock()
		defer s.mutex.Unlock()
		if s.changeCount == changeCount && !s.isOver {
			act()
		}
	})
}

// endPass lets no further step begin, and releases those that wait. It needs the mutex.
func (s *steps) endPass(err error) {
	if s.isOver {
		return
	}
	s.isOver, s.failure, s.order.patience = true, cmp.Or(s.failure, err), 0
	s.root.isHalted.Store(err != nil)
	s.order.wakeUntil(math.Inf(1))
	s.guard.wakeHeld()
	if s.parked != nil {
		close(s.parked)
		s.slot.recallAfter(s.grace)
	}
}

// failBranch ends the attempt with err, once the other branches can go no further.
func (s *steps) failBranch(err error) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.failure == nil || s.failure == ErrSuspended {
		s.failure = err
	}
	return ErrSuspended
}

// stop ends the attempt with err, and lets no further step begin. It returns ErrSuspended.
func (s *steps) stop(err error) error {
	_ = s.failBranch(err)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.endPass(err)
	return ErrSuspended
}

func (s *steps) findFailure() error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.failure
}

func (j *Job) saveStep(name string, fields object) error {
	_, err := j.sendStep(":saveStep", name, fields)
	return err
}

// sendStep repeats a request while the attempt lasts, since giving up would repeat the step's work.
func (j *Job) sendStep(verb, name string, fields object) (taskID string, err error) {
	client, attempt := j.worker.client, j.steps.watch.inner
	fields["name"], fields["leaseToken"] = name, j.FencingToken
	r := client.newRequest(http.MethodPost, "tasks", fields).on(j.Task.ID, verb)
	var answer struct {
		TaskID string `api:"taskId"`
	}
	err = retryThroughOutages(attempt, func() error { return client.call(context.WithoutCancel(attempt), r, &answer) })
	if err == nil {
		j.steps.restartTimeout()
		if fields["uncaught"] == nil && j.Task.RetryPolicy.MaxAttempts != 1 {
			j.steps.renewAttempts()
		}
	}
	return answer.TaskID, err
}

// renewAttempts notes that this attempt now counts as the first, unless a step has failed in it.
func (s *steps) renewAttempts() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.isRenewed = s.isRenewed || s.failure == nil
}

// refreshLastAttempt updates the public field, but not while parallel steps could be reading it.
func (j *Job) refreshLastAttempt(own *branch) {
	s := j.steps
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if own == &s.root && s.busyCount == 0 && s.isRenewed && j.LastAttempt {
		j.LastAttempt = false
	}
}

// copyForStep returns the Job that a step's function gets.
func (j *Job) copyForStep() Job {
	j.steps.mutex.Lock()
	defer j.steps.mutex.Unlock()
	step := *j
	step.LastAttempt = j.LastAttempt && !j.steps.isRenewed
	return step
}

func newStepError(name, errorType, message string) error {
	return newStepErrorFrom(name, errorType, message, &typedError{errors.New(message), errorType})
}

func newStepErrorFrom(name, errorType, message string, cause error) error {
	failed := &StepFailed{Step: name, Message: message, Type: errorType, Cause: cause}
	if errorType == invalidStepType {
		return newPermanentError(invalidStepType, failed)
	}
	return newPermanentError("StepFailed", failed)
}

// findRule returns the rule of steps or groups that the cluster names in a refusal, or "".
func findRule(err error) string {
	if refusal, ok := errors.AsType[*Error](err); ok {
		return refusal.Metadata["rule"]
	}
	return ""
}

// An operator can fix these fields, for example by creating a queue, so they are retried.
var fixableStepField = regexp.MustCompile(`^task\.(queue|target|callbacks|payload)\b`)

func isNeverValidStep(refusal *Error) bool {
	if rule := findRule(refusal); rule != "" {
		return rule != "OUTDATED_PAYLOAD" && rule != "CANCELLED_ABOVE"
	}
	return slices.ContainsFunc(refusal.Violations, func(one Violation) bool { return !fixableStepField.MatchString(one.Field) })
}
