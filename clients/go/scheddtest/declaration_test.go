// If a case in here fails, a job loses its policy, its identity or its failure handler when another
// program or another version has created its task.

package scheddtest_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/scheddtest"
)

func succeed[In any](context.Context, *schedd.Job, In) (none, error) { return none{}, nil }

func declaredPolicy(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	app.Defaults = schedd.JobDefaults{Retry: schedd.RetryPolicy{MaxAttempts: 4}, Timeout: time.Minute}
	schedd.Define[none, none]("pay-out", schedd.JobOptions{Queue: "bank", Retry: oneAttempt, Timeout: 10 * time.Minute}).Handle(app, succeed)
	schedd.Define[none, none]("thank").Handle(app, succeed)
	cluster.Work(app)
	policy := func(name string, options schedd.EnqueueOptions) []any {
		run := must(schedd.Define[none, none](name).Enqueue(t.Context(), app.Client, none{}, options))
		task := must(app.Client.Tasks.Wait(t.Context(), run.ID))
		return []any{task.Queue, task.RetryPolicy.MaxAttempts, task.AttemptTimeout}
	}
	expect(t, policy("pay-out", schedd.EnqueueOptions{}), "[bank 1 10m0s]")
	expect(t, policy("pay-out", schedd.EnqueueOptions{Timeout: time.Hour}), "[bank 1 1h0m0s]")
	expect(t, policy("thank", schedd.EnqueueOptions{}), "[default 4 1m0s]")
}

func sharedIDs(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	mail, receipt := schedd.Define[none, none]("mail"), schedd.Define[none, none]("receipt")
	ctx, client := t.Context(), cluster.Client
	keep := schedd.EnqueueOptions{ID: "order-7", IfExists: schedd.IfExistsKeep, In: time.Hour}
	must(mail.Enqueue(ctx, client, none{}, keep))
	refusesTheID := func() {
		t.Helper()
		var refusal *schedd.Error
		expect(t, errors.As(errorOf(receipt.Enqueue(ctx, client, none{}, keep)), &refusal), "true")
		expect(t, []any{refusal.Code, refusal.Metadata["job"]}, "[TASK_EXISTS mail]")
	}
	refusesTheID()
	mail.Handle(app, succeed)
	receipt.Handle(app, succeed)
	cluster.Work(app)
	refusesTheID()

	const wrongJob = "schedd: FAILED_PRECONDITION: the task order-7 belongs to the job mail, not to receipt"
	stranger := receipt.ByID(client, "order-7")
	expect(t, errorOf(stranger.Cancel(ctx)), wrongJob)
	for _, err := range stranger.Watch(ctx) {
		expect(t, err, wrongJob)
	}
	debounce := schedd.EnqueueOptions{In: time.Minute, Dedupe: schedd.Dedupe{Key: "album-7", OnConflict: schedd.DedupeDebounce}}
	first, second := must(mail.Enqueue(ctx, client, none{}, debounce)), must(receipt.Enqueue(ctx, client, none{}, debounce))
	cluster.Advance(time.Hour)
	expect(t, errors.Join(errorOf(first.Result(ctx)), errorOf(second.Result(ctx))), "<nil>")
	expect(t, errorOf(stranger.Result(ctx)), wrongJob)
}

func unreadablePayloads(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	type before struct{ ID int }
	type after struct{ ID string }
	options := schedd.JobOptions{Queue: "exports", Retry: oneAttempt, HasFailureHandler: true}
	older, newer := schedd.Define[before, none]("export", options), schedd.Define[after, none]("export", options)
	told, next := make(chan string, 10), &schedd.Application{Name: app.Name}
	older.Handle(app, succeed)
	newer.Handle(next, succeed)
	tell := func(failure *schedd.JobFailed) error {
		told <- fmt.Sprint(failure.ErrorType, " ", failure.HasValidInput)
		return nil
	}
	older.OnFailure(app, func(_ context.Context, _ *schedd.Job, _ before, why *schedd.JobFailed) error { return tell(why) })
	newer.OnFailure(next, func(_ context.Context, _ *schedd.Job, _ after, why *schedd.JobFailed) error { return tell(why) })
	cluster.Work(app)
	cluster.Work(next)
	ctx, client := t.Context(), app.Client
	runs := append(must(older.EnqueueMany(ctx, client, make([]before, 8))), must(newer.EnqueueMany(ctx, client, make([]after, 8)))...)
	neither := must(schedd.Define[struct{ ID bool }, none]("export").Enqueue(ctx, client, struct{ ID bool }{}))
	cluster.Advance(30 * time.Minute)
	for _, run := range runs {
		expect(t, must(client.Tasks.Get(ctx, run.ID)).State, string(schedd.TaskCompleted))
	}
	expect(t, must(client.Tasks.Get(ctx, neither.ID)).State, string(schedd.TaskFailed))
	expect(t, len(told), "1")
	expect(t, <-told, "InvalidPayload false")
}

func unknownFields(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	type item struct{ SKU string }
	type sizedItem struct {
		SKU  string
		Size int `json:",omitempty"`
	}
	older, newer := schedd.Define[[]item, string]("pack"), schedd.Define[[]sizedItem, string]("pack")
	older.Handle(app, func(_ context.Context, job *schedd.Job, _ []item) (string, error) { return job.Task.ContentType, nil })
	app.Worker.OnHandlerError = func(_ *schedd.Job, err error) { t.Errorf("no handler has failed: %v", err) }
	cluster.Work(app)
	ctx, client := t.Context(), app.Client
	sized := must(newer.Enqueue(ctx, client, []sizedItem{{"a", 0}, {"b", 2}}))
	expect(t, must(must(newer.Enqueue(ctx, client, []sizedItem{{"a", 0}})).Result(ctx)), "application/json")
	cluster.Advance(time.Minute)
	catchUp(t, cluster, func() bool { return must(client.Tasks.Get(ctx, sized.ID)).SnoozeCount > 0 })
	cluster.Advance(15 * time.Minute)
	expect(t, must(sized.Result(ctx)), "application/json")
}

func failedMembers(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	check, summary := schedd.Define[bool, none]("check"), schedd.Define[int, none]("summary", schedd.JobOptions{HasFailureHandler: true})
	check.Handle(app, func(_ context.Context, _ *schedd.Job, isBad bool) (_ none, err error) {
		if isBad {
			err = schedd.Permanent(errors.New("declined"))
		}
		return none{}, err
	})
	summary.Handle(app, succeed)
	told := make(chan string, 10)
	summary.OnFailure(app, func(ctx context.Context, job *schedd.Job, input int, why *schedd.JobFailed) error {
		for member, err := range job.Failures(ctx) {
			told <- fmt.Sprintln(input, why.HasValidInput, job.Awaited().TotalCount, must(member, err).Name)
		}
		return nil
	})
	cluster.Work(app)
	must(summary.EnqueueAfter(t.Context(), app.Client, schedd.All(check.With("a", false), check.With("b", true)), 7))
	cluster.Advance(time.Minute)
	expect(t, len(told), "1")
	expect(t, <-told, "7 true 2 b\n")
}
