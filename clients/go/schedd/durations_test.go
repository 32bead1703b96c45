// If a test in here fails, a number without a unit times out every attempt, or a task runs at once.

package schedd

import (
	"testing"
	"time"
)

func TestALimitWithoutAUnitIsRefused(t *testing.T) {
	t.Parallel()
	client := newTestClient(t, nodeConfig(t))
	target := ToWorker("job")
	_, err := client.Tasks.Create(t.Context(), Task{Target: target, AttemptTimeout: 30})
	contains(t, err.Error(), "task.attemptTimeout: is 30ns")
	spec := ScheduleSpec{Intervals: []Interval{{Every: 3600}}}
	_, err = client.Schedules.Create(t.Context(), Schedule{Spec: spec, Task: TaskTemplate{Target: target}})
	contains(t, err.Error(), "write time.Hour")

	hasty := Task{Target: target, RetryPolicy: RetryPolicy{Waits: []time.Duration{60}}}
	results, err := client.Tasks.CreateBatch(t.Context(), []Task{{Target: target, Delay: time.Hour}, hasty})
	contains(t, err.Error(), "1 of 2")
	contains(t, results[1].Err.Error(), "waits[0]")
	_, err = buildOutboxRow(hasty, "task")
	contains(t, err.Error(), "waits[0]")
}

func TestSecondsReadAsMillisecondsAreRefused(t *testing.T) {
	t.Parallel()
	task := Task{Target: ToWorker("job"), ScheduleTime: time.UnixMilli(time.Now().Unix())}
	_, err := newTestClient(t, nodeConfig(t)).Tasks.Create(t.Context(), task)
	contains(t, err.Error(), "before the year 2000")
	_, err = buildOutboxRow(task, "task")
	contains(t, err.Error(), "before the year 2000")
}
