// If a test in here fails, jobs go wrong beside a retry, a timeout, a cancellation, a panic or a
// deploy. The conformance suite for jobs has what all languages share.

package scheddtest_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"strings"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/scheddtest"
	"schedd.invalid/schedd.git/clients/go/webhook"
)

type none = schedd.None

const day = 24 * time.Hour

var oneAttempt = schedd.RetryPolicy{MaxAttempts: 1}

// The cases share a cluster and run one after another, each with an application of its own.
func TestJobs(t *testing.T) {
	if os.Getenv("SCHEDD_TESTING_BIN") == "" {
		t.Skip("SCHEDD_TESTING_BIN is not set; npm test -- clients/go sets it")
	}
	// With the default wait, the clock would move on without a worker whose process has stalled.
	cluster := scheddtest.Start(t, "--start-time", "2030-01-01T00:00:00Z", "--attempt-wait", "1m")
	for _, one := range []struct {
		name string
		run  func(*testing.T, *scheddtest.Cluster, *schedd.Application)
	}{
		{"dunning", dunning}, {"monthly", monthly}, {"misfits", misfits}, {"logs", logs}, {"batches", batches},
		{"stops", stopsOfABatch}, {"plain", plainBatch}, {"once", once}, {"churn", cancelledOnce}, {"deploy", deploy},
		{"unaware", unawareProducer}, {"start", ignoredStart}, {"digest", failedDigest}, {"refused", refusedGroups},
		{"policy", declaredPolicy}, {"ids", sharedIDs}, {"upgrade", unreadablePayloads}, {"members", failedMembers},
		{"pools", pools}, {"middleware", middleware}, {"retries", namedErrors}, {"health", health},
		{"chain", chain}, {"broken", brokenChain}, {"results", anyResult}, {"arguments", anyArgument},
		{"fields", unknownFields}, {"later", laterChain}, {"last", laterLastStep}, {"fragile", panickingInput},
		{"steps", newerSteps}, {"foreign", foreignSchedules}, {"moved", movedSchedules},
		{"partial", partialUpdate}, {"zoneless", zonelessSchedules},
	} {
		t.Run(one.name, func(t *testing.T) { one.run(t, cluster, &schedd.Application{Name: one.name}) })
	}
}

// catchUp waits for work that an advance has made due. That work is usually done already, but the
// clock goes on without a worker that stalls for two seconds between its polls.
func catchUp(t *testing.T, cluster *scheddtest.Cluster, isDone func() bool) {
	t.Helper()
	for triesLeft := 300; !isDone(); triesLeft-- {
		if triesLeft == 0 {
			t.Fatal("the work that is due has not been done")
		}
		time.Sleep(100 * time.Millisecond)
		cluster.Advance(0)
	}
}

func dunning(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	charge := schedd.Define[int64, none]("charge", schedd.JobOptions{
		Queue: "billing", Retry: schedd.RetryPolicy{Waits: []time.Duration{day, 3 * day}}, HasFailureHandler: true,
	})
	told := make(chan string, 10)
	charge.Handle(app, func(context.Context, *schedd.Job, int64) (none, error) { panic("no card") })
	charge.OnFailure(app, func(_ context.Context, job *schedd.Job, id int64, failure *schedd.JobFailed) error {
		if job.Attempt == 1 {
			return schedd.RetryAfter(time.Hour, errors.New("the mail is down"))
		}
		told <- fmt.Sprint(id, " ", failure.AttemptCount, " ", failure.ErrorType, " ", failure)
		return nil
	})
	cluster.Work(app)
	run := must(charge.Enqueue(t.Context(), app.Client, math.MaxInt64, schedd.EnqueueOptions{ID: "c-1", In: day}))
	cluster.Advance(5 * day)
	expect(t, len(told), "0")
	expect(t, errorOf(run.Result(t.Context())), "the job charge (c-1) has failed: panic: no card")
	cluster.Advance(2 * time.Hour)
	expect(t, len(told), "1")
	expect(t, <-told, "9223372036854775807 3 panic the job charge (c-1) has failed: panic: no card")
}

func unawareProducer(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	process := &strings.Builder{}
	app.Worker.Logger = slog.New(slog.NewTextHandler(process, nil))
	ship := schedd.Define[none, none]("ship", schedd.JobOptions{HasFailureHandler: true})
	ship.Handle(app, func(context.Context, *schedd.Job, none) (none, error) { return none{}, nil })
	ship.OnFailure(app, func(context.Context, *schedd.Job, none, *schedd.JobFailed) error { return nil })
	// Only tasks that were created before the declaration lack the callback.
	unaware := schedd.Define[none, none]("ship")
	must(unaware.EnqueueMany(t.Context(), cluster.Client, make([]none, 2), schedd.EnqueueOptions{In: time.Hour}))
	cluster.Work(app)
	must(must(unaware.Enqueue(t.Context(), app.Client, none{})).Result(t.Context()))
	expect(t, strings.Count(process.String(), "OnFailure will not run"), "0")
	cluster.Advance(time.Hour)
	expect(t, strings.Count(process.String(), "OnFailure will not run"), "1")
}

func monthly(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	when := schedd.When{Monthly: schedd.Monthly{Day: 31, At: "09:30", ShortMonths: schedd.ShortMonthsLastDay}}
	bill := schedd.Define[string, none]("bill").Scheduled(when, "all")
	var runs []string
	bill.Handle(app, func(_ context.Context, job *schedd.Job, who string) (none, error) {
		runs = append(runs, who+job.Task.NominalTime.Format(" Jan 2 15:04"))
		return none{}, nil
	})
	cluster.Work(app)
	cluster.AdvanceTo(time.Date(2030, 3, 1, 0, 0, 0, 0, time.UTC))
	expect(t, runs, "[all Jan 31 09:30 all Feb 28 09:30]")
}

type share float64

func (s share) Validate() error {
	if s < 0 {
		return errors.New("is negative")
	}
	return nil
}

func misfits(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	type older struct{ Of float64 }
	type newer struct{ Of, By float64 }
	divide := schedd.Define[newer, share]("divide")
	divide.Handle(app, func(_ context.Context, _ *schedd.Job, in newer) (share, error) { return share(in.Of / in.By), nil })
	cluster.Work(app)
	ctx, client := t.Context(), app.Client
	var failed *schedd.JobFailed
	unfit := must(schedd.Define[older, float64]("divide").Enqueue(ctx, client, older{1}))
	cluster.Advance(16 * time.Minute) // Until then, it waits for a worker of its producer's version.
	errors.As(errorOf(unfit.Result(ctx)), &failed)
	expect(t, []any{failed.ErrorType, failed.Message}, "[InvalidPayload the payload does not fit the job divide: By: is missing]")
	infinite := must(divide.Enqueue(ctx, client, newer{1, 0}, schedd.EnqueueOptions{ID: "d"}))
	expect(t, errorOf(infinite.Result(ctx)),
		"schedd: INVALID_RESULT: the job divide (d) has completed, but its result was left out: json: unsupported value: +Inf")
	negative := must(divide.Enqueue(ctx, client, newer{-1, 2}, schedd.EnqueueOptions{ID: "n"}))
	expect(t, errorOf(negative.Result(ctx)),
		"schedd: INVALID_RESULT: the job divide (n) has completed, but its result was left out: is negative")
	err := errorOf(must(schedd.Define[newer, string]("divide").Enqueue(ctx, client, newer{1, 2})).Result(ctx))
	expect(t, errors.Is(err, schedd.ErrInvalidResult), "true")
}

func logs(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	process := &strings.Builder{}
	app.Worker.Logger = slog.New(slog.NewTextHandler(process, nil))
	slow := schedd.Define[none, none]("slow", schedd.JobOptions{Timeout: 2 * time.Second, Retry: oneAttempt})
	slow.Handle(app, func(ctx context.Context, job *schedd.Job, _ none) (none, error) {
		job.Log().With("level", 1).WithGroup("file").Debug("opened", "name", "a b")
		job.ReportProgress(schedd.Progress{Done: math.NaN(), Total: 2})
		<-ctx.Done()
		job.Log().Error("gave up", "why", context.Cause(ctx), "all", []error{fmt.Errorf("a: %w", os.ErrClosed)})
		return none{}, ctx.Err()
	})
	cluster.Work(app)
	var seen []any
	for update, err := range must(slow.Enqueue(t.Context(), app.Client, none{}, schedd.EnqueueOptions{ID: "s"})).Watch(t.Context()) {
		for _, line := range must(update, err).Lines {
			seen = append(seen, update.Ended, update.Progress().Total, line.Level, line.Message)
		}
	}
	expect(t, seen, `[false 2 LOG_LEVEL_DEBUG opened level=1 file.name="a b" `+
		`true 0 LOG_LEVEL_ERROR gave up why="the attempt took longer than the task allows" all="[a: file already closed]"]`)
	logged := process.String()
	expect(t, []bool{strings.Contains(logged, "opened"), strings.Contains(logged, `"gave up" task=s attempt=1`)}, "[false true]")
	expect(t, strings.Contains(logged, "The job slow may take 2s: if it needs longer, raise the job's Timeout"), "true")
}

func batches(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	app.BatchWaitMax = time.Minute
	act := schedd.Define[string, none]("act", schedd.JobOptions{Retry: oneAttempt})
	act.HandleBatch(app, schedd.BatchHandler[string, none]{Size: 2, Wait: time.Minute,
		Handle: func(_ context.Context, items []schedd.BatchItem[string]) ([]schedd.Outcome[none], error) {
			switch items[0].Input {
			case "panic":
				panic("at once")
			case "error":
				return nil, errors.New("no database")
			case "nothing":
				return nil, nil
			}
			return make([]schedd.Outcome[none], 1), nil
		}})
	cluster.Work(app)
	for input, want := range map[string]string{
		"panic": "panic: at once", "error": "no database",
		"short": "the handler returned 1 outcomes for a batch of 2: it has to return one for each item",
	} {
		for _, run := range must(act.EnqueueMany(t.Context(), app.Client, []string{input, input})) {
			expect(t, errorOf(run.Result(t.Context())).(*schedd.JobFailed).Message, want)
		}
	}
	// Work that is done is not repeated because of the return value.
	again := schedd.EnqueueOptions{Retry: schedd.RetryPolicy{MaxAttempts: 5}}
	for _, run := range must(act.EnqueueMany(t.Context(), app.Client, []string{"nothing", "nothing"}, again)) {
		must(run.Result(t.Context()))
	}
	for _, run := range must(act.EnqueueMany(t.Context(), app.Client, []string{"short", "short"}, again)) {
		expect(t, errorOf(run.Result(t.Context())).(*schedd.JobFailed).ErrorType, "InvalidResult")
	}
	// One that is alone runs before its timeout.
	task := must(act.Task("alone"))
	task.AttemptTimeout = 2 * time.Second
	expect(t, errorOf(act.ByID(app.Client, must(app.Client.Tasks.Create(t.Context(), task)).ID).Result(t.Context())), "<nil>")
}

func stopsOfABatch(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	count := schedd.Define[none, int]("count", schedd.JobOptions{Timeout: time.Hour})
	count.HandleBatch(app, schedd.BatchHandler[none, int]{Size: 3, Wait: time.Hour,
		Handle: func(_ context.Context, items []schedd.BatchItem[none]) (all []schedd.Outcome[int], _ error) {
			for range items {
				all = append(all, schedd.Outcome[int]{Result: len(items)})
			}
			return all, nil
		}})
	app.Client, app.Worker.LeaseTTL = cluster.Client, 5*time.Second
	ctx, ended := t.Context(), make(chan error)
	working, stop := context.WithCancel(ctx)
	go func() { ended <- app.Run(working) }()
	runs := must(count.EnqueueMany(ctx, app.Client, make([]none, 2)))
	for _, run := range runs {
		must(app.Client.Tasks.Wait(ctx, run.ID, schedd.TaskRunning))
	}
	expect(t, must(runs[0].Cancel(ctx)), "true")
	// The attempt is shown until the worker has let go of it.
	for must(app.Client.Tasks.Get(ctx, runs[0].ID)).InFlightAttempt != nil {
		time.Sleep(50 * time.Millisecond)
	}
	stop()
	expect(t, must(runs[1].Result(ctx)), "1")
	expect(t, <-ended, "<nil>")
}

func plainBatch(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	app.Worker.Batches = map[string]schedd.BatchHandler[[]byte, any]{"echo": {Size: 5, Wait: time.Millisecond,
		Handle: func(_ context.Context, items []schedd.BatchItem[[]byte]) ([]schedd.Outcome[any], error) {
			return []schedd.Outcome[any]{{Result: items[0].Input}}, nil
		}}}
	cluster.Work(app)
	must(app.Client.Tasks.Create(t.Context(), schedd.Task{ID: "e", Target: schedd.ToWorker("echo"), Payload: []byte("hi")}))
	cluster.Advance(0)
	expect(t, string(must(app.Client.Tasks.Get(t.Context(), "e")).Result.Data), "hi")
}

// losingStore loses its first answer, as a connection that breaks after the commit does.
type losingStore struct {
	webhook.MemoryStore
	hasLost bool
}

func (s *losingStore) Once(ctx context.Context, key string, token int64, work webhook.Work) (string, error) {
	answer, err := s.MemoryStore.Once(ctx, key, token, work)
	if !s.hasLost {
		s.hasLost = true
		return "", errors.New("connection reset")
	}
	return answer, err
}

func once(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	invoice, calls := schedd.Define[string, string]("invoice"), 0
	invoice.HandleOnce(app, &losingStore{}, func(_ context.Context, _ *schedd.Job, _ *sql.Tx, who string) (string, error) {
		calls++
		return fmt.Sprint(who, calls), nil
	})
	cluster.Work(app)
	run := must(invoice.Enqueue(t.Context(), app.Client, "ada"))
	cluster.Advance(time.Hour)
	expect(t, must(run.Result(t.Context())), "ada1")
	expect(t, must(app.Client.Tasks.Get(t.Context(), run.ID)).AttemptCount, "2")
}

func cancelledOnce(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	ctx, client := t.Context(), cluster.Client
	charge := schedd.Define[none, none]("charge", schedd.JobOptions{Timeout: time.Hour})
	begun, overdue := make(chan string), make(chan error, 1)
	// The handler must not read its context, so it learns of the cancel from the worker's complaint.
	app.Worker.OnError = func(err error) {
		if errors.Is(err, schedd.ErrTaskCancelled) {
			overdue <- err
		}
	}
	charge.HandleOnce(app, &webhook.MemoryStore{}, func(_ context.Context, job *schedd.Job, _ *sql.Tx, _ none) (none, error) {
		begun <- job.Task.ID
		job.ReportProgress(schedd.Progress{Done: 1})
		<-overdue
		return none{}, nil
	})
	cluster.Work(app)
	must(charge.Schedule(ctx, client, "churn", schedd.When{Cron: "@yearly", Immediately: true}, none{}))
	id := <-begun
	expect(t, must(charge.UnscheduleAndListRuns(ctx, client, "churn")), "["+id+"]")
	must(client.Tasks.Cancel(ctx, id))
	catchUp(t, cluster, func() bool {
		for attempt, err := range client.Tasks.Attempts(ctx, id) {
			return !must(attempt, err).LateSuccessTime.IsZero()
		}
		return false
	})
}

func deploy(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	sweep := schedd.Define[none, none]("sweep").Scheduled(schedd.When{Every: day}, none{})
	sweep.Handle(app, func(context.Context, *schedd.Job, none) (none, error) { return none{}, nil })
	cluster.Work(app)
	next := &schedd.Application{Name: app.Name, Client: app.Client, Queues: []schedd.Queue{{ID: "mail", MaxTasks: 5}}}
	expect(t, *must(next.Declare(t.Context())), "{[{queue mail create [] <nil>}] [{schedule deploy:sweep delete [] <nil>}]}")
	expect(t, must(app.Client.Queues.Get(t.Context(), "mail")).MaxTasks, "5")

	next.Worker.Handlers = map[string]schedd.Handler{"a": func(context.Context, *schedd.Job) (any, error) { return nil, nil }}
	next.Add(schedd.Define[none, none]("bad").Scheduled(schedd.When{Cron: "61 * * * *"}, none{}))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	expect(t, errors.Is(next.Run(ctx), schedd.ErrInvalidArgument), "true")
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func errorOf[T any](_ T, err error) error { return err }

func expect(t *testing.T, got any, want string) {
	t.Helper()
	if text := fmt.Sprint(got); text != want {
		t.Fatalf("got %s, want %s", text, want)
	}
}

func foreignSchedules(t *testing.T, cluster *scheddtest.Cluster, _ *schedd.Application) {
	ctx, client := t.Context(), cluster.Client
	when := schedd.When{Cron: "@yearly", Overlap: schedd.OverlapBufferOne}
	lax := schedd.Define[none, none]("lax")
	strict := schedd.Define[none, none]("strict", schedd.JobOptions{Strict: true}).Scheduled(when, none{})
	if _, err := lax.Schedule(ctx, client, "of-lax", when, none{}); err != nil {
		t.Fatal(err)
	}
	_, replaced := strict.Schedule(ctx, client, "of-lax", when, none{})
	yearly := schedd.When{Cron: "@yearly"}
	all := schedd.When{Cron: "@yearly", Catchup: schedd.CatchupPolicy{Mode: schedd.CatchupAll}}
	_, withoutOverlap := schedd.Define[none, none]("a").Scheduled(when, none{}).Schedule(ctx, client, "a", yearly, none{})
	_, withoutCatchup := schedd.Define[none, none]("b").Scheduled(all, none{}).Schedule(ctx, client, "b", yearly, none{})
	for at, err := range []error{replaced, withoutOverlap, withoutCatchup, strict.Unschedule(ctx, client, "of-lax")} {
		if !errors.Is(err, schedd.ErrInvalidArgument) {
			t.Errorf("call %d was not refused: %v", at, err)
		}
	}
	// A stored schedule that has the defaults already is not refused for them.
	all.Overlap, all.TimeZone = schedd.OverlapBufferOne, "Asia/Tokyo"
	eager := schedd.Define[none, none]("eager").Scheduled(all, none{})
	must(schedd.Define[none, none]("eager").Schedule(ctx, client, "old", yearly, none{}))
	must(eager.Schedule(ctx, client, "old", yearly, none{}))
	must(eager.Schedule(ctx, client, "old", all, none{}))
	expect(t, errors.Is(errorOf(eager.Schedule(ctx, client, "old", yearly, none{})), schedd.ErrInvalidArgument), "true")
	if err := schedd.Define[none, none]("other").Unschedule(ctx, client, "of-lax"); err != nil {
		t.Fatal(err)
	}
	for one, err := range lax.Schedules(ctx, client) {
		t.Errorf("a schedule is left: %v, %v", one, err)
	}
}

func movedSchedules(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	ctx, client := t.Context(), cluster.Client
	when := schedd.When{Cron: "@yearly"}
	var job *schedd.Definition[none, none]
	for _, queue := range []string{"moved-from", "moved-to"} {
		job = schedd.Define[none, none]("moved", schedd.JobOptions{Queue: queue})
		revision := &schedd.Application{Name: app.Name, Client: client}
		revision.Add(job)
		if _, err := revision.Declare(ctx); err != nil {
			t.Fatal(err)
		}
		if _, err := job.Schedule(ctx, client, queue, when, none{}); err != nil {
			t.Fatal(err)
		}
	}
	var listed []string
	for one, err := range job.Schedules(ctx, client) {
		if err != nil {
			t.Fatal(err)
		}
		listed = append(listed, one.ID)
	}
	expect(t, listed, "[moved-from moved-to]")
}

// An update with a nil mask replaces the timing, and keeps the zone, the end and the target.
func partialUpdate(t *testing.T, cluster *scheddtest.Cluster, _ *schedd.Application) {
	schedules := cluster.Client.Schedules
	spec := schedd.ScheduleSpec{Intervals: []schedd.Interval{{Every: 300 * day}}, TimeZone: "Asia/Tokyo", EndDate: "2099-03-10"}
	task := schedd.TaskTemplate{Target: schedd.ToWorker("partial")}
	if _, err := schedules.Create(t.Context(), schedd.Schedule{ID: "partial", Spec: spec, Task: task}); err != nil {
		t.Fatal(err)
	}
	defer schedules.Delete(t.Context(), "partial")
	change := schedd.Schedule{ID: "partial", Spec: schedd.ScheduleSpec{Cron: []string{"@yearly"}}}
	changed, err := schedules.Update(t.Context(), change, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := changed.Spec; len(got.Cron) != 1 || len(got.Intervals) != 0 || got.TimeZone != spec.TimeZone || got.EndDate != spec.EndDate {
		t.Errorf("the spec is %+v", got)
	}
}

// Every zone's offset is a multiple of five minutes, but not of ten.
func zonelessSchedules(t *testing.T, cluster *scheddtest.Cluster, _ *schedd.Application) {
	ctx, client := t.Context(), cluster.Client
	job := schedd.Define[int, none]("zoneless").Scheduled(schedd.When{Cron: "@yearly", TimeZone: "Asia/Tokyo"}, 0)
	for _, cron := range []string{"*/10 * * * *", "*/5 * * * *\n0 9 * * *"} {
		if _, err := job.Schedule(ctx, client, "zoneless", schedd.When{Cron: cron}, 1); !errors.Is(err, schedd.ErrInvalidArgument) {
			t.Errorf("%q was not refused: %v", cron, err)
		}
	}
	if _, err := job.Schedule(ctx, client, "zoneless", schedd.When{Cron: "*/5 * * * *"}, 1); err != nil {
		t.Fatal(err)
	}
	defer job.Unschedule(ctx, client, "zoneless")
	if _, err := job.Schedule(ctx, client, "zoneless", schedd.When{Cron: "0 9 * * *"}, 1); !errors.Is(err, schedd.ErrInvalidArgument) {
		t.Errorf("the schedule's first local time was not refused: %v", err)
	}
	changed, err := job.UpdateSchedule(ctx, client, "zoneless", schedd.ScheduleChanges[int]{Input: new(2)})
	if err != nil {
		t.Fatal(err)
	}
	expect(t, changed.Task.Target.Worker.Handler+" "+string(changed.Task.Payload), "zoneless 2")
}
