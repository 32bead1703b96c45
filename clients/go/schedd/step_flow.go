// This file names the steps of one attempt, sends them, and decides how the attempt ends. It ends
// only when none of its steps is running or being stored (CLIENT-40).

package schedd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"
)

const (
	// The server has these limits too, but would refuse a step only after its work.
	stepsMax         = 1_000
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
	retryOn        func(error) bool
	// refusal says why the handler may take no steps. It is empty if it may.
	refusal string
	root    branch
	busy    sync.WaitGroup

	mutex               sync.Mutex
	stored              map[string]JobStep
	uses                map[string]nameUse
	busyCount, newCount int
	isOver              bool
	// isRenewed means that a stored step has given the job further attempts (STEP-2).
	isRenewed bool
	// stop is the error with which a step has ended the attempt, whatever the handler returns.
	stop error
}

// branch is a sequence of steps. After ErrSuspended it takes no more, so that a handler which ignores
// that error neither skips a sleep nor mistakes a retry for a failure.
type branch struct {
	isHalted atomic.Bool
	isInStep bool
}

type nameUse struct {
	count   int
	isAlone bool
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
	result, err := callThrough(ctx, nil, nil, handle)
	s.mutex.Lock()
	s.isOver = true
	s.mutex.Unlock()
	s.busy.Wait()
	if s.root.isHalted.Load() {
		_ = s.fail(ErrSuspended)
	}
	err = cmp.Or(s.findStop(), err)
	// The cluster has to know which step's failure ends the job, so that a redrive retries it.
	if failed := (*StepFailed)(nil); len(s.uses) > 0 && errors.As(err, &failed) && s.uses[failed.Step].count > 0 {
		err = cmp.Or(job.saveStep(failed.Step, object{"uncaught": true}), err)
	}
	return result, err
}

// takeStep does what all kinds of steps have in common, and calls act unless the step waits or has
// failed. act gets a zero JobStep for a new step.
func (j *Job) takeStep(ctx context.Context, given string, kind StepKind, act func(name string, stored JobStep) error) error {
	s := j.steps
	if s == nil {
		return errNoWorker
	}
	if s.refusal == noStepsHere {
		return newStepError(given, invalidStepType, s.refusal)
	}
	own := s.findBranch(ctx)
	if isAlone, mayBegin := s.begin(own); mayBegin {
		defer j.refreshLastAttempt(own)
		defer s.end()
		err := j.checkSteps(given, own)
		if err == nil {
			err = j.replayOrAct(given, kind, isAlone, act)
		}
		if failed := (*StepFailed)(nil); err == nil || errors.As(err, &failed) && failed.Type != invalidStepType {
			return err
		}
		if refusal := (*Error)(nil); errors.As(err, &refusal) && isNeverValidStep(refusal) {
			err = newStepError(given, invalidStepType, refusal.Message)
		}
		if err != ErrSuspended {
			_ = s.fail(err)
		}
	}
	own.isHalted.Store(true)
	return ErrSuspended
}

func (j *Job) checkSteps(name string, own *branch) error {
	switch {
	case j.steps.refusal != "":
		return newStepError(name, invalidStepType, j.steps.refusal)
	case j.Task.DeliveryGuarantee == DeliverAtMostOnce:
		return newStepError(name, invalidStepType, "an at-most-once job has no steps; call such a job from a step")
	case own.isInStep || j.stepLog != nil:
		return newStepError(name, invalidStepType, "it is inside another step; move it out of that one")
	case name == "" || len(name) > stepNameBytesMax || !utf8.ValidString(name):
		return newStepError(fmt.Sprintf("%q", name), invalidStepType, fmt.Sprintf("its name must have 1 to %d bytes", stepNameBytesMax))
	case j.steps.scope == "":
		return errors.New(`steps need a cluster of 0.10.0 or later, after "schedctl cluster finalize"`)
	}
	return nil
}

func (j *Job) replayOrAct(given string, kind StepKind, isAlone bool, act func(string, JobStep) error) error {
	name, stored, err := j.steps.claim(given, isAlone)
	switch {
	case err != nil:
		return err
	case stored.Name != "" && stored.Kind != kind:
		was := strings.ToLower(strings.TrimPrefix(string(stored.Kind), "STEP_KIND_"))
		return newStepError(name, invalidStepType, "it is stored with the kind "+was+"; give the new step another name")
	case stored.State == StepStateWaiting:
		return ErrSuspended
	case stored.State == StepStateFailed:
		return newStepError(name, stored.ErrorType, stored.Error)
	case stored.State == StepStateCompleted:
	case j.steps.watch.inner.Err() != nil:
		return context.Cause(j.steps.watch.inner)
	case j.worker.leasing.Err() != nil:
		return ErrWorkerStopped
	}
	return act(name, stored)
}

// claim gives a step its unique name, and finds what is stored under it. A repeated name is numbered,
// as in "page#2". Parallel steps may be reached in another order next time, and would then get each
// other's results, so they cannot share a name.
func (s *steps) claim(name string, isAlone bool) (_ string, stored JobStep, _ error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.stored == nil {
		s.stored, s.uses = map[string]JobStep{}, map[string]nameUse{}
		for _, step := range s.assigned {
			s.stored[step.Name] = step
		}
	}
	for {
		before := s.uses[name]
		s.uses[name] = nameUse{before.count + 1, isAlone}
		if before.count == 0 {
			break
		}
		if !isAlone || !before.isAlone {
			return name, stored, newStepError(name, invalidStepType, "parallel steps need names of their own; put an id into each")
		}
		name = fmt.Sprint(name, "#", before.count+1)
	}
	stored, isStored := s.stored[name]
	if !isStored {
		s.newCount++
	}
	if len(s.stored)+s.newCount > stepsMax {
		return name, stored, newStepError(name, invalidStepType, fmt.Sprintf("a job has at most %d steps; enqueue a job for the rest", stepsMax))
	}
	return name, stored, nil
}

func (s *steps) findBranch(ctx context.Context) *branch {
	if own, ok := ctx.Value(s).(*branch); ok {
		return own
	}
	return &s.root
}

func (s *steps) begin(own *branch) (isAlone, mayBegin bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.isOver || s.stop != nil || own.isHalted.Load() {
		return false, false
	}
	s.busy.Add(1)
	s.busyCount++
	return s.busyCount == 1 && own == &s.root, true
}

func (s *steps) end() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.busyCount--
	s.busy.Done()
}

// fail ends the attempt with err, and lets no further step begin. It returns ErrSuspended.
func (s *steps) fail(err error) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.stop = cmp.Or(s.stop, err)
	return ErrSuspended
}

func (s *steps) findStop() error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.stop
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
	s.isRenewed = s.isRenewed || s.stop == nil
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
	failed := &StepFailed{Step: name, Message: message, Type: errorType}
	if errorType == invalidStepType {
		return newPermanentError(invalidStepType, failed)
	}
	return newPermanentError("StepFailed", failed)
}

// findRule returns the rule of steps or groups that the cluster names in a refusal, or "".
func findRule(err error) string {
	if refusal := (*Error)(nil); errors.As(err, &refusal) {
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
