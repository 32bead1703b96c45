// This file lists a job's running steps for its heartbeats, so that an operator learns which one hangs.

package schedd

import (
	"context"
	"slices"
	"sync"
	"time"
)

// A step that has run this long is worth a heartbeat before the next one is due.
const stepReportAfter = time.Second

// stepProgress is the API's message StepProgress.
type stepProgress struct {
	Name    string
	RunTime time.Duration
}

type stepStart struct {
	name string
	at   time.Time
}

type runningSteps struct {
	mutex  sync.Mutex
	starts []stepStart
}

// trackStep lists a step until the returned function is called. If the attempt has been stopped by
// then, the step stays, so that the attempt's outcome names it.
func (n *output) trackStep(attempt context.Context, name string) (end func()) {
	r := &n.steps
	report := time.AfterFunc(stepReportAfter, func() { n.change(func(*output) {}) })
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.starts = append(r.starts, stepStart{name, time.Now()})
	return func() {
		report.Stop()
		r.mutex.Lock()
		defer r.mutex.Unlock()
		if attempt.Err() == nil {
			r.starts = slices.DeleteFunc(r.starts, func(one stepStart) bool { return one.name == name })
		}
	}
}

// addTo returns a progress report with the running steps. report may be nil, and so may the result.
func (r *runningSteps) addTo(report *attemptProgress) *attemptProgress {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if len(r.starts) == 0 {
		return report
	}
	if report == nil {
		report = &attemptProgress{}
	}
	for _, start := range r.starts {
		report.RunningSteps = append(report.RunningSteps, stepProgress{start.name, time.Since(start.at).Round(time.Millisecond)})
	}
	return report
}
