// If a test in here fails, a method does not do at a real node what its comment says.

package schedd

import (
	"net/http"
	"testing"
	"time"
)

var later = time.Now().Add(24 * time.Hour).Truncate(time.Second).UTC()

func TestTasks(t *testing.T) {
	t.Parallel()
	ctx, tasks := t.Context(), newTestClient(t, nodeConfig(t)).Tasks
	// In base64 this payload reads "test", which a node refuses unless it has a content type.
	task := Task{
		ID: "a", Target: ToWorker("job"), Payload: []byte{0xb5, 0xeb, 0x2d}, Delay: time.Hour,
		RetryPolicy: RetryPolicy{MinBackoff: 1500 * time.Millisecond, Jitter: new(float64)},
	}
	equal(t, must(tasks.Create(ctx, task, WithRequestID("once"))).Existing, false)
	equal(t, must(tasks.Create(ctx, task, WithRequestID("once"))).Existing, true)
	read := must(tasks.Get(ctx, "a"))
	equal(t, read.Payload, task.Payload)
	equal(t, read.RetryPolicy.MinBackoff, task.RetryPolicy.MinBackoff)
	equal(t, *read.RetryPolicy.Jitter, 0)

	read.Priority = 7
	equal(t, must(tasks.Update(ctx, *read, nil)).Priority, 7)
	check(t, errorOf(tasks.Update(ctx, *read, nil)), ErrVersionMismatch)
	equal(t, must(tasks.Update(ctx, Task{ID: "a"}, []string{"priority"})).Priority, 0)
	equal(t, must(tasks.Reschedule(ctx, "a", later)).ScheduleTime, later)
	postponed := Task{ID: "a", Delay: time.Hour}
	check(t, errorOf(tasks.Update(ctx, postponed, []string{"scheduleTime"})), ErrInvalidArgument)
	check(t, errorOf(tasks.Update(ctx, Task{ID: "a"}, []string{"delay", "schedule_time"})), ErrInvalidArgument)
	equal(t, must(tasks.Update(ctx, postponed, []string{"delay", "scheduleTime"})).State, TaskPending)

	hook := Target{Webhook: &WebhookTarget{URL: "http://127.0.0.1:1/", Method: http.MethodPut}}
	must(tasks.Create(ctx, Task{ID: "b", Target: hook, ScheduleTime: later.Add(time.Hour)}))
	equal(t, must(tasks.Get(ctx, "b")).Target.Webhook.Method, "HTTP_METHOD_PUT")
	filter := TaskFilter{States: []TaskState{TaskPending}, ScheduleTime: TimeRange{Until: later.Add(time.Minute)}}
	listed := collect(tasks.List(ctx, filter, ListOptions{Full: true}))
	equal(t, len(listed), 1)
	equal(t, listed[0].Payload, task.Payload)
	for range tasks.List(ctx, TaskFilter{}, ListOptions{PageSize: 1}) {
		break
	}
	count, isExact, err := tasks.Count(ctx, TaskFilter{})
	equal(t, []any{count, isExact, err}, []any{int64(2), true, nil})

	must(tasks.RunNow(ctx, "a"))
	equal(t, must(tasks.Wait(ctx, "a", TaskReady)).State, TaskReady)
	equal(t, must(tasks.Cancel(ctx, "a", WithReason("no need"))).State, TaskCancelled)
	check(t, errorOf(tasks.Cancel(ctx, "a", Force())), ErrInvalidArgument)
	check(t, tasks.Delete(ctx, "b"), ErrTaskNotEnded)
	check(t, tasks.Delete(ctx, "b", Force()), nil)
	check(t, tasks.Delete(ctx, "b"), ErrTaskNotFound)
	check(t, tasks.Delete(ctx, "b", AllowMissing()), nil)
}

func TestSchedules(t *testing.T) {
	t.Parallel()
	ctx, client := t.Context(), newTestClient(t, nodeConfig(t))
	schedules := client.Schedules
	schedule := Schedule{
		ID:          "report",
		Description: "first",
		Spec:        ScheduleSpec{Cron: []string{"0 9 1 1 *"}, TimeZone: "Asia/Tokyo", StartTime: later},
		Task:        TaskTemplate{Target: ToWorker("job"), Payload: []byte(`{}`)},
	}
	equal(t, must(schedules.Apply(ctx, schedule)).Task.ContentType, "application/json")
	check(t, errorOf(schedules.Create(ctx, schedule)), ErrScheduleExists)
	paused := must(schedules.Pause(ctx, "report", WithReason("audit"), Until(later)))
	equal(t, []any{paused.Pause.Reason, paused.Pause.Until}, []any{"audit", later})
	schedule.Description = ""
	applied := must(schedules.Apply(ctx, schedule))
	equal(t, []any{applied.Description, applied.State}, []any{"", SchedulePaused})
	equal(t, must(schedules.Resume(ctx, "report")).State, ScheduleActive)

	read := must(schedules.Get(ctx, "report"))
	equal(t, must(schedules.Preview(ctx, schedule.Spec, later, 2))[1].Time, read.NextTimes[1])
	read.MaxRuns = 5
	equal(t, must(schedules.Update(ctx, *read, nil)).MaxRuns, 5)
	equal(t, len(collect(schedules.List(ctx, ScheduleFilter{IDPrefix: "rep"}, ListOptions{}))), 1)
	equal(t, len(collect(schedules.List(ctx, ScheduleFilter{IDPrefix: "x"}, ListOptions{}))), 0)

	run := must(schedules.Trigger(ctx, "report"))
	check(t, schedules.Delete(ctx, "report", CancelTasks()), nil)
	equal(t, must(client.Tasks.Get(ctx, run.ID)).State, TaskCancelled)
	check(t, errorOf(schedules.Get(ctx, "report")), ErrScheduleNotFound)
}

func TestScheduleHistory(t *testing.T) {
	t.Parallel()
	ctx, client := t.Context(), newTestClient(t, nodeConfig(t))
	schedules := client.Schedules
	spec := ScheduleSpec{Cron: []string{"0 9 1 1 *"}, StartTime: later}
	must(schedules.Create(ctx, Schedule{ID: "past", Spec: spec, Task: TaskTemplate{Target: ToWorker("job")}}))
	run := must(schedules.Trigger(ctx, "past"))
	check(t, client.Tasks.Delete(ctx, run.ID, Force()), nil)

	cancelled := OccurrenceFilter{States: []TaskState{TaskCancelled}}
	found := collect(schedules.Occurrences(ctx, "past", cancelled, ListOptions{}))
	equal(t, len(found), 1)
	equal(t, found[0].ID, run.ID)
	equal(t, found[0].Remembered, true)
	tooLate := OccurrenceFilter{NominalTime: TimeRange{From: later}}
	equal(t, len(collect(schedules.Occurrences(ctx, "past", tooLate, ListOptions{}))), 0)

	equal(t, must(schedules.Explain(ctx, "past", run.NominalTime))[0].Code, "RAN")
	equal(t, must(schedules.Explain(ctx, "past", time.Time{}))[0].Code, "NEXT")
	day := run.NominalTime.UTC().Format(time.DateOnly)
	equal(t, must(schedules.ExplainPeriod(ctx, "past", day, ""))[0].Code, "RAN")
	check(t, errorOf(schedules.ExplainPeriod(ctx, "past", "March", "")), ErrInvalidArgument)
}

func TestBackfill(t *testing.T) {
	t.Parallel()
	ctx, client := t.Context(), newTestClient(t, nodeConfig(t))
	spec := ScheduleSpec{Cron: []string{"0 9 1 1 *"}}
	must(client.Schedules.Create(ctx, Schedule{ID: "b", Spec: spec, Task: TaskTemplate{Target: ToWorker("job")}}))
	from := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	period := TimeRange{From: from, Until: from.AddDate(3, 0, 0)}
	counted := must(client.Schedules.Backfill(ctx, "b", period, BackfillOptions{DryRun: true, Force: true}))
	equal(t, []any{counted.DryRun, counted.TotalCount}, []any{true, int64(3)})
	begun := must(client.Schedules.Backfill(ctx, "b", period, BackfillOptions{}))
	equal(t, must(client.Operations.Wait(ctx, begun.ID)).SucceededCount, 3)
}

func TestQueues(t *testing.T) {
	t.Parallel()
	ctx, client := t.Context(), newTestClient(t, nodeConfig(t))
	queues := client.Queues
	queue := Queue{ID: "mail", RateLimit: RateLimit{PerSecond: 0.5}, SlowStart: new(time.Duration)}
	equal(t, *must(queues.Apply(ctx, queue)).SlowStart, 0)
	check(t, errorOf(queues.Create(ctx, queue)), ErrResourceExists)
	equal(t, must(queues.Update(ctx, Queue{ID: "mail", MaxTasks: 9}, nil)).RateLimit.PerSecond, 0.5)
	equal(t, must(queues.Apply(ctx, queue)).MaxTasks, 0)
	equal(t, must(queues.Pause(ctx, "mail")).State, QueuePaused)
	paused := collect(queues.List(ctx, QueueFilter{States: []QueueState{QueuePaused}, IDPrefix: "m"}, ListOptions{}))
	equal(t, len(paused), 1)
	equal(t, must(queues.Resume(ctx, "mail")).State, QueueRunning)

	must(client.Tasks.Create(ctx, Task{ID: "a", Queue: "mail", Target: ToWorker("job"), ScheduleTime: later}))
	equal(t, must(queues.Get(ctx, "mail")).Stats != nil, true)
	check(t, queues.Delete(ctx, "mail"), ErrResourceBusy)
	must(queues.Create(ctx, Queue{ID: "empty"}))
	check(t, queues.Delete(ctx, "empty"), nil)
	check(t, errorOf(queues.Get(ctx, "empty")), ErrResourceNotFound)
}
