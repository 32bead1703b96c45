// If a test in here fails, a call does something else than was meant, without a word.

package schedd

import (
	"log"
	"os"
	"strings"
	"testing"
	"time"
)

func TestWarningsReachTheHook(t *testing.T) {
	t.Parallel()
	var seen []string
	config := nodeConfig(t)
	config.OnWarning = func(w Warning) { seen = append(seen, w.Code+" "+w.Field) }
	client := newTestClient(t, config)
	target := ToWorker("job")
	must(client.Tasks.Create(t.Context(), Task{Target: target, Delay: time.Millisecond}))
	must(client.Tasks.Create(t.Context(), Task{Target: target, Delay: 3600}))
	must(client.Tasks.CreateBatch(t.Context(), []Task{{Target: target}, {Target: target, Delay: 30 * 86400}}))
	spec := ScheduleSpec{Cron: []string{"0 9 31 * *"}}
	must(client.Schedules.Create(t.Context(), Schedule{Spec: spec, Task: TaskTemplate{Target: target}}))
	equal(t, seen[:2], []string{"DURATION_WITHOUT_UNIT task.delay", "DURATION_WITHOUT_UNIT tasks[1].delay"})
	contains(t, seen[2], "SHORT_MONTHS schedule.spec")
}

// It is not parallel, since it replaces the output of the default logger.
func TestAWarningIsLoggedOnce(t *testing.T) {
	var logged strings.Builder
	log.SetOutput(&logged)
	defer log.SetOutput(os.Stderr)
	client := newTestClient(t, nodeConfig(t))
	task := Task{Target: ToWorker("job"), Delay: 3600}
	must(client.Tasks.Create(t.Context(), task))
	must(client.Tasks.CreateBatch(t.Context(), []Task{task, task}))
	equal(t, strings.Count(logged.String(), "write time.Hour"), 1)
}
