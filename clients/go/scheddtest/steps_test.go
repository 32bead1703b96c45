// If this fails, a test cannot run a job that sleeps, or a step's result loses its type.

package scheddtest_test

import (
	"context"
	"os"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/scheddtest"
)

// This has a cluster of its own, because the retries that other cases leave would run for days.
func TestFortnight(t *testing.T) {
	if os.Getenv("SCHEDD_TESTING_BIN") == "" {
		t.Skip("SCHEDD_TESTING_BIN is not set; npm test -- clients/go sets it")
	}
	cluster, app := scheddtest.Start(t, "--attempt-wait", "1m"), &schedd.Application{Name: "trials"}
	bill, trial := schedd.Define[time.Time, int]("bill-days"), schedd.Define[none, int]("trial")
	bill.Handle(app, func(_ context.Context, _ *schedd.Job, since time.Time) (int, error) {
		return int(cluster.Now().Sub(since) / day), nil
	})
	trial.Handle(app, func(ctx context.Context, job *schedd.Job, _ none) (int, error) {
		began, err := schedd.RunStep(ctx, job, "begin", func(context.Context, *schedd.Job) (time.Time, error) {
			return cluster.Now(), nil
		})
		if err != nil {
			return 0, err
		}
		if err := job.SleepUntil(ctx, "trial", began.Add(14*day)); err != nil {
			return 0, err
		}
		return bill.Call(ctx, job, "bill", began)
	})
	cluster.Work(app)
	began := time.Now()
	handle := must(trial.Enqueue(t.Context(), app.Client, none{}))
	catchUp(t, cluster, func() bool { return must(app.Client.Tasks.Get(t.Context(), handle.ID)).Snoozed })
	cluster.Advance(14 * day)
	expect(t, must(handle.Result(t.Context())), "14")
	t.Log("the fortnight took", time.Since(began))
}
