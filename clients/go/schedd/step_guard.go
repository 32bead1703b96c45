// This file keeps code that does not know a job's wait for a signal from running past it (CLIENT-63).
// After a rollback, such code would pay a payout whose approval was refused.

package schedd

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// unknownWaitType tells the server that the handler has not asked for a required wait.
const unknownWaitType = "UnknownWait"

// provenJobsMax bounds provenJobs, whose jobs may have gone on in other workers.
const provenJobsMax = 1_000

// requiredWait is a stored wait for a signal, which the handler began before it saw the outcome at
// Position.
type requiredWait struct {
	Name     string
	Position int
}

// stepGuard is guarded by the mutex of its steps.
type stepGuard struct {
	// unclaimed lists the required waits that the handler has not asked for.
	unclaimed []requiredWait
	// changed is closed when a held step may be able to go on. It is nil while none is held.
	changed chan struct{}
	// progressedAt is when the handler last claimed such a wait, or got a stored outcome.
	progressedAt time.Time
	// refusedStep names the first step that has waited out the grace, or is "".
	refusedStep string
}

// provenJobs has the jobs whose last pass here asked for all their waits, but only after a step had
// been refused. That happens if branches of Job.Parallel share a semaphore: one holds it for its new
// step, and the others reach their waits only once that has halted. The next pass would do the same,
// so it is not guarded. This code has shown that it knows the waits.
var provenJobs struct {
	sync.Mutex
	keys map[string]bool
}

// unknownWaitWarnings holds the names of the jobs that have warned of an unknown wait.
var unknownWaitWarnings sync.Map

func (g *stepGuard) exempt(patterns []string) {
	g.unclaimed = slices.DeleteFunc(g.unclaimed, func(wait requiredWait) bool {
		return slices.ContainsFunc(patterns, func(pattern string) bool {
			prefix, isPrefix := strings.CutSuffix(pattern, "*")
			return wait.Name == pattern || isPrefix && strings.HasPrefix(wait.Name, prefix)
		})
	})
}

func (g *stepGuard) hasUnclaimedWaitBefore(position float64) bool {
	return slices.ContainsFunc(g.unclaimed, func(wait requiredWait) bool { return float64(wait.Position) <= position })
}

// noteClaim returns whether the step is one of the required waits.
func (g *stepGuard) noteClaim(name string) bool {
	at := slices.IndexFunc(g.unclaimed, func(wait requiredWait) bool { return wait.Name == name })
	if at >= 0 {
		g.unclaimed, g.progressedAt = slices.Delete(g.unclaimed, at, at+1), time.Now()
		g.wakeHeld()
	}
	return at >= 0
}

func (g *stepGuard) wakeHeld() {
	if g.changed != nil {
		close(g.changed)
		g.changed = nil
	}
}

// awaitRequiredWaits holds a new step until the handler has asked for the required waits, and returns
// true. It returns false if the pass has ended, or if the replay has stood still for a grace.
func (s *steps) awaitRequiredWaits(name string) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	g, began := &s.guard, time.Now()
	for len(g.unclaimed) > 0 {
		left := s.grace - min(time.Since(began), time.Since(g.progressedAt))
		if len(s.order.queue) > 0 {
			// A stored outcome that waits for its turn may yet lead to a wait.
			left = s.grace
		}
		if s.isOver || g.refusedStep != "" {
			return false
		}
		if left <= 0 {
			g.refusedStep = name
			g.wakeHeld()
			return false
		}
		if g.changed == nil {
			g.changed = make(chan struct{})
		}
		s.pause(g.changed, time.After(left))
	}
	return true
}

// proofKey names the job together with the number of its waits, so that a proof covers no later wait.
func (s *steps) proofKey() string { return fmt.Sprint(s.scope, " ", s.countStoredWaits()) }

func (s *steps) countStoredWaits() (count int) {
	for _, step := range s.assigned {
		if step.Kind == StepKindSignal {
			count++
		}
	}
	return count
}

// useProof opens the guard if the job's last pass here has asked for all its waits.
func (s *steps) useProof() {
	if len(s.guard.unclaimed) == 0 {
		return
	}
	provenJobs.Lock()
	defer provenJobs.Unlock()
	if key := s.proofKey(); provenJobs.keys[key] {
		delete(provenJobs.keys, key)
		s.guard.unclaimed = nil
	}
}

// concludeGuard decides how a pass ends in which a step was refused. Call it once no step is busy.
func (j *Job) concludeGuard() {
	s := j.steps
	s.mutex.Lock()
	step, unclaimed := s.guard.refusedStep, s.guard.unclaimed
	s.mutex.Unlock()
	if step == "" {
		return
	}
	if len(unclaimed) == 0 {
		provenJobs.Lock()
		if provenJobs.keys == nil || len(provenJobs.keys) >= provenJobsMax {
			provenJobs.keys = map[string]bool{}
		}
		provenJobs.keys[s.proofKey()] = true
		provenJobs.Unlock()
		_ = s.failBranch(Snooze(time.Second))
		return
	}
	err := fmt.Errorf("this code would begin the step %s without the job's wait for the signal %s; "+
		"run code that has that wait, or name it in ExemptWaits if it is meant to be passed", step, unclaimed[0].Name)
	_ = s.failBranch(&unreadableError{newPermanentError(unknownWaitType, err)})
	handler := j.Task.Target.Worker.Handler
	if _, hasWarned := unknownWaitWarnings.LoadOrStore(handler, true); !hasWarned {
		j.processLogger().Warn("schedd: the job goes back to other workers", "job", handler, "task", j.Task.ID, "why", err.Error())
	}
}
