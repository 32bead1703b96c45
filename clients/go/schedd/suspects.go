// This file keeps apart the tasks that may be crashing their workers (CLIENT-31). A crash costs
// every running task an attempt. If their retries ran side by side again, the healthy tasks would
// become dead letters together with the one that crashes. A suspect is a task whose last attempt has
// lost its worker. One loss is usually the machine's fault, so suspects run apart only after the
// second loss in a row, or in their last attempt.

package schedd

import (
	"math/rand/v2"
	"sync"
	"time"
)

// suspects counts the suspects that are running in any pool of an application.
type suspects struct {
	mutex   sync.Mutex
	count   int
	isApart bool
}

// admit returns whether a suspect may start now. If so, it counts as running until leave.
func (s *suspects) admit(mustRunApart bool) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.count > 0 && (s.isApart || mustRunApart) {
		return false
	}
	s.count, s.isApart = s.count+1, mustRunApart
	return true
}

// leave must be called only once a node has the outcome, which the next crash would destroy.
func (s *suspects) leave() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.count--
}

func (a *attempt) mustRunApart() bool {
	return a.lostWorkerCount >= 2 || a.lostWorkerCount == 1 && a.job.LastAttempt
}

// computeStartPause returns how late a suspect that runs apart starts. The others usually arrive with
// it, and a crash in its first moment would destroy their snoozes before a node has them.
func (a *attempt) computeStartPause() time.Duration {
	return min(500*time.Millisecond, a.job.Task.AttemptTimeout/10)
}

// buildSuspectSnooze puts a suspect off. The delay is random, so that the tasks which were put off
// together return one by one. The task keeps its age, or it might never become a dead letter.
func buildSuspectSnooze() report {
	delay := time.Second + rand.N(2*time.Second).Truncate(time.Millisecond)
	return report{":snooze", object{"snoozed": object{"delay": delay, "keepAge": true}}}
}
