package scheddtest_test

import (
	"context"
	"database/sql"
	"errors"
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
		_ = job.Start(ctx, schedd.Members{Tolerate: tolerate, Each: func(yield func(schedd.Member, error) bool) {
			yield(part.With("", none{}), map[int]error{1: errors.New("the cursor is gone")}[job.Attempt])
		}})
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
	notify.OnFailure(app, func(_ context.Context, _ *schedd.Job, event int, _ *schedd.JobFailed) error {
		told <- event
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
