// This file gives the steps of one attempt their names, and finds what is stored under them.

package schedd

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// The server has this limit too, but would refuse a step only after its work.
const stepsMax = 1_000

type nameUse struct {
	count int
	last  *ticket
}

func (s JobStep) hasEnded() bool {
	return s.State == StepStateCompleted || s.State == StepStateFailed
}

// claim gives a step its unique name, and finds what is stored under it. A repeated name is numbered,
// as in "page#2". Branches that run side by side may reach their steps in another order next time, and
// would then get each other's results, so they cannot share a name.
func (s *steps) claim(name string, kind StepKind, t *ticket) (_ string, stored JobStep, _ error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.positions == nil {
		s.positions, s.uses = map[string]int{}, map[string]nameUse{}
		for at, step := range s.assigned {
			s.positions[step.Name] = at
		}
	}
	if kind == StepKindSignal && s.uses[name].count > 0 {
		return name, stored, newStepError(name, invalidStepType, "a signal needs a name of its own, which its sender knows; put the round into it")
	}
	for {
		before := s.uses[name]
		s.uses[name] = nameUse{before.count + 1, t}
		if before.count == 0 {
			break
		}
		if before.last.turn >= s.order.firstOpenTurn || !t.branch.follows(before.last.branch) {
			return name, stored, newStepError(name, invalidStepType, "parallel steps need names of their own; put an id into each")
		}
		name = fmt.Sprint(name, "#", before.count+1)
	}
	position, isStored := s.positions[name]
	if isStored {
		stored = s.assigned[position]
	} else {
		s.newCount++
	}
	switch {
	case len(s.assigned)+s.newCount > stepsMax:
		return name, stored, newStepError(name, invalidStepType, fmt.Sprintf("a job has at most %d steps; enqueue a job for the rest", stepsMax))
	case isStored && stored.Kind != kind:
		was := strings.ToLower(strings.TrimPrefix(string(stored.Kind), "STEP_KIND_"))
		return name, stored, newStepError(name, invalidStepType, "it is stored with the kind "+was+"; give the new step another name")
	case stored.hasEnded():
		s.order.enqueue(t, float64(position))
		if !s.order.mayHaveBranches {
			s.order.wakeUntil(float64(s.findFirstUnclaimed()))
		}
	}
	if s.guard.noteClaim(name) {
		s.order.wakeUntil(math.Inf(1))
	}
	return name, stored, nil
}

// findFirstUnclaimed returns the position of the next stored outcome that the handler has not asked for,
// or the number of stored steps. It skips those for which the pass has stopped waiting.
func (s *steps) findFirstUnclaimed() int {
	at := max(s.order.firstUnclaimed, s.order.nextPosition)
	for at < len(s.assigned) && !s.hasUnclaimedOutcome(at, float64(at+1)) {
		at++
	}
	s.order.firstUnclaimed = at
	return at
}

// hasUnclaimedWork returns whether the handler has not asked for a step that has ended or is due for its
// retry. The goroutine that would ask may not have begun yet (CLIENT-62).
func (s *steps) hasUnclaimedWork() bool {
	return slices.ContainsFunc(s.assigned, func(step JobStep) bool {
		return step.State != StepStateWaiting && s.uses[step.Name].count == 0
	})
}

// hasUnclaimedOutcome returns whether a step in this range has ended, but has not been asked for.
func (s *steps) hasUnclaimedOutcome(from int, until float64) bool {
	for at := from; at < len(s.assigned) && float64(at) < until; at++ {
		if step := s.assigned[at]; step.hasEnded() && s.uses[step.Name].count == 0 {
			return true
		}
	}
	return false
}
