package scheddtest_test

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/scheddtest"
	"schedd.invalid/schedd.git/clients/go/webhook"
)

// If the store kept the first attempt, the second would succeed without its member.
func ignoredStart(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	part := schedd.Define[none, none]("part")
	part.Handle(app, func(context.Context, *schedd.Job, none) (none, error) { return none{}, nil })
	whole := schedd.Define[int, int]("whole")
	whole.HandleOnce(app, &webhook.MemoryStore{}, func(ctx context.Context, job *schedd.Job, _ *sql.Tx, tolerate int) (int, error) {
		_ = job.Start(ctx, schedd.All(part.With("", none{})))
		rows := schedd.Stream(func(yield func(schedd.Member, error) bool) {
			yield(part.With("", none{}), map[int]error{1: errors.New("the cursor is gone")}[job.Attempt])
		})
		rows.Tolerate = tolerate
		_ = job.Start(ctx, rows)
		return job.Attempt, nil
	})
	cluster.Work(app)
	runs := must(whole.EnqueueMany(t.Context(), app.Client, []int{0, schedd.TolerateAll}))
	cluster.Advance(time.Hour)
	expect(t, must(runs[0].Result(t.Context())), "2")
	expect(t, must(runs[0].Progress(t.Context())).CompletedCount, "2")
	expect(t, must(app.Client.Tasks.Get(t.Context(), runs[1].ID)).LastError.ErrorType, "InvalidGroup")

	ctx, groups := t.Context(), app.Client.Groups
	id := must(groups.Open(ctx, must(part.Task(none{})), schedd.All()))
	expect(t, errors.Is(groups.Add(ctx, id, part.With("", none{})), schedd.ErrInvalidArgument), "true")
	north := func(name string) schedd.Member {
		return schedd.All(part.With(name, none{})).Next(part.With("north", none{}))
	}
	expect(t, errors.Join(groups.Add(ctx, id, north("x")), groups.Add(ctx, id, north("x"))), "<nil>")
	expect(t, strings.Contains(fmt.Sprint(groups.Add(ctx, id, north("y"))), "is sealed"), "true")
	expect(t, errors.Join(groups.Add(ctx, id, part.With("a", none{})), groups.Seal(ctx, id)), "<nil>")
	cluster.Advance(time.Minute)
	expect(t, must(app.Client.Tasks.Get(ctx, id)).State, string(schedd.TaskCompleted))
}

func failedDigest(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	notify := schedd.Define[int, none]("notify", schedd.JobOptions{Retry: oneAttempt, HasFailureHandler: true}).
		Digested(schedd.Digest[int]{Wait: time.Hour})
	told := make(chan int, 10)
	notify.HandleDigestOnce(app, &webhook.MemoryStore{}, func(context.Context, *schedd.Job, *sql.Tx, []int) (none, error) {
		return none{}, errors.New("down")
	})
	notify.OnFailure(app, func(_ context.Context, job *schedd.Job, event int, _ *schedd.JobFailed) error {
		if job.Attempt > 1 {
			return nil
		}
		if told <- event; event == 7 {
			panic("no such user")
		}
		return nil
	})
	cluster.Work(app)
	must(notify.EnqueueMany(t.Context(), app.Client, []int{7, 8}))
	cluster.Advance(59 * time.Minute)
	expect(t, len(told), "0")
	cluster.Advance(2 * time.Minute)
	expect(t, len(told), "2")
	expect(t, []int{<-told, <-told}, "[7 8]")
}

func refusedGroups(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	says := func(got any, want string) {
		t.Helper()
		if !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%v lacks %s", got, want)
		}
	}
	piece := schedd.Define[int, none]("piece")
	piece.Handle(app, func(context.Context, *schedd.Job, int) (none, error) { return none{}, nil })
	last, early := piece.With("", 0), piece.With("a", 0)
	early.Task.Queue = "missing"
	group := func(n int) schedd.Member { return schedd.All(piece.With("", n)).Next(piece.With("r", 0)) }
	starter := schedd.Define[string, none]("starter", schedd.JobOptions{Retry: schedd.RetryPolicy{Waits: []time.Duration{time.Minute}}})
	starter.Handle(app, func(ctx context.Context, job *schedd.Job, kind string) (_ none, err error) {
		for _, member := range map[string][]schedd.Member{
			"twice": {group(1), group(2)},
			"moved": {schedd.All(group(job.Attempt)).Next(last)},
			"never": {group(1).RunAfter("a")},
			"typo":  {last.RunAfter("odrers")},
			"early": {early, early},
		}[kind] {
			err = job.Start(ctx, schedd.All(member))
		}
		return none{}, cmp.Or(err, errors.New("crash"))
	})
	cluster.Work(app)
	ctx := t.Context()
	for kind, want := range map[string]string{
		"twice": "1 InvalidGroup", "moved": "2 InvalidGroup", "never": "1 InvalidGroup", "typo": `"odrers"`, "early": "early 2",
	} {
		run := must(starter.Enqueue(ctx, app.Client, kind))
		cluster.Advance(5 * time.Minute)
		task := must(app.Client.Tasks.Get(ctx, run.ID))
		says(fmt.Sprintln(kind, task.AttemptCount, task.LastError.ErrorType, task.LastError.Message), want)
	}
	_, err := piece.EnqueueAfter(ctx, app.Client, schedd.All(group(1), group(2)), 0)
	says(err, `children["r"].name`)

	rows := schedd.Stream(func(yield func(schedd.Member, error) bool) { yield(last, errors.New("gone")) })
	for _, want := range []string{"gone", "were read before"} {
		_, err = piece.EnqueueAfter(ctx, app.Client, rows, 0)
		says(err, want)
	}

	keyless := schedd.Digest[int]{Key: func(int) string { return "" }, Wait: time.Hour}
	_, err = schedd.Define[int, none]("likes").Digested(keyless).Task(1)
	says(err, "Digest.Key: of the job likes")
}
