// If a case in here fails, a step of a chain runs with the wrong input, or after a failure.

package scheddtest_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/scheddtest"
)

func chain(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	type pair struct{ A, B int }
	twice, quote := schedd.Define[int, int]("twice"), schedd.Define[int, string]("quote")
	total, outer := schedd.Define[pair, int]("total"), schedd.Define[none, none]("outer")
	twice.Handle(app, func(_ context.Context, _ *schedd.Job, n int) (int, error) { return 2 * n, nil })
	quote.Handle(app, func(_ context.Context, job *schedd.Job, n int) (string, error) {
		return fmt.Sprint(n, " at ", job.Task.Priority), nil
	})
	total.Handle(app, func(_ context.Context, _ *schedd.Job, in pair) (int, error) { return in.A + in.B, nil })
	outer.Handle(app, func(ctx context.Context, job *schedd.Job, _ none) (none, error) {
		return none{}, job.Start(ctx, schedd.All(schedd.Chain(twice.With("", 5), twice.Step(), quote.Step())))
	})
	cluster.Work(app)
	ctx, client := t.Context(), app.Client

	three := schedd.Chain(twice.With("", 1), twice.Step(), twice.Step(), quote.Step(schedd.EnqueueOptions{Priority: 5}))
	keep := schedd.EnqueueOptions{ID: "chain-1", IfExists: schedd.IfExistsKeep}
	expect(t, []string{must(three.Enqueue(ctx, client, keep)), must(three.Enqueue(ctx, client, keep))}, "[chain-1 chain-1]")
	expect(t, must(quote.ByID(client, "chain-1").Result(ctx)), "8 at 5")

	nested := schedd.Chain(schedd.Chain(twice.With("", 3), twice.Step()), quote.Step())
	expect(t, must(quote.ByID(client, must(nested.Enqueue(ctx, client))).Result(ctx)), "12 at 0")

	started := must(outer.Enqueue(ctx, client, none{}))
	must(started.Result(ctx))
	for child, err := range started.Children(ctx) {
		expect(t, must(quote.ByID(client, must(child, err).ID).Result(ctx)), "20 at 0")
	}

	// A step that Python has enqueued names the parameter that gets the result.
	named := schedd.Chain(twice.With("", 2), total.Step())
	named.Task.Payload = []byte(`result-of:{"member":"#0","into":"A","with":{"B":100}}`)
	expect(t, must(total.ByID(client, must(named.Enqueue(ctx, client))).Result(ctx)), "104")
}

func newerSteps(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	type whole struct{ Order int }
	type partial struct{ Order, Cents int }
	assess, repay := schedd.Define[none, partial]("assess"), schedd.Define[whole, none]("repay")
	assess.Handle(app, func(context.Context, *schedd.Job, none) (partial, error) { return partial{1, 5}, nil })
	repay.Handle(app, succeed)
	schedd.Define[none, none]("confirm").Handle(app, succeed)
	cluster.Work(app)
	ctx, client, first := t.Context(), app.Client, assess.With("", none{})
	foreign := schedd.Chain(first, schedd.Define[partial, none]("repay").Step())
	foreign.Task.Metadata["schedd/form-language"] = "node"
	for _, steps := range []schedd.Member{schedd.Chain(first, repay.Step()), schedd.Chain(foreign, assess.Step())} {
		id := must(steps.Enqueue(ctx, client))
		catchUp(t, cluster, func() bool { return must(client.Tasks.Get(ctx, id)).State == schedd.TaskCompleted })
	}
	for _, name := range []string{"repay", "confirm"} {
		steps := schedd.Chain(first, schedd.Define[partial, none](name).Step())
		id := must(steps.Enqueue(ctx, client, schedd.EnqueueOptions{Metadata: map[string]string{"a": "b"}}))
		catchUp(t, cluster, func() bool { return must(client.Tasks.Get(ctx, id)).SnoozeCount > 0 })
	}
}

func brokenChain(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	options := schedd.JobOptions{Retry: oneAttempt, HasFailureHandler: true}
	root, post := schedd.Define[float64, float64]("root"), schedd.Define[float64, float64]("post", options)
	root.Handle(app, func(_ context.Context, _ *schedd.Job, n float64) (float64, error) { return math.Sqrt(n), nil })
	post.Handle(app, func(context.Context, *schedd.Job, float64) (float64, error) { return 0, errors.New("closed") })
	told := make(chan string, 10)
	post.OnFailure(app, func(_ context.Context, _ *schedd.Job, n float64, why *schedd.JobFailed) error {
		told <- fmt.Sprint(n, why.HasValidInput, why.ErrorType)
		return nil
	})
	cluster.Work(app)
	// JSON cannot hold the root of -1, so that result is left out.
	for input, want := range map[float64]string{9: "3 true", -1: "0 falseInvalidResult"} {
		id := must(schedd.Chain(root.With("", input), post.Step(), root.Step()).Enqueue(t.Context(), app.Client))
		cluster.Advance(time.Minute)
		last := must(app.Client.Tasks.Get(t.Context(), id))
		expect(t, []any{last.State, last.AttemptCount, len(told)}, "[TASK_STATE_FAILED 0 1]")
		expect(t, <-told, want)
	}
}

func laterChain(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	tick := schedd.Define[none, none]("tick", schedd.JobOptions{Priority: 2})
	priorities := make(chan int, 10)
	tick.Handle(app, func(_ context.Context, job *schedd.Job, _ none) (none, error) {
		priorities <- int(job.Task.Priority)
		return none{}, nil
	})
	cluster.Work(app)
	members := schedd.All(tick.With("", none{}), tick.With("", none{}, schedd.EnqueueOptions{In: 42 * day}))
	steps := schedd.Chain(members.Next(tick.With("", none{})), tick.Step(), tick.Step())
	must(steps.ForAllSteps(schedd.ChainOptions{In: 40 * day, Priority: 7}).Enqueue(t.Context(), app.Client))
	for _, step := range []struct{ days, runs int }{{39, 0}, {2, 1}, {2, 5}} {
		cluster.Advance(time.Duration(step.days) * day)
		catchUp(t, cluster, func() bool { return len(priorities) >= step.runs })
		expect(t, len(priorities), fmt.Sprint(step.runs))
	}
	for range len(priorities) {
		expect(t, <-priorities, "7")
	}
}

func laterLastStep(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	tock := schedd.Define[none, none]("tock", schedd.JobOptions{Priority: 2})
	priorities := make(chan int, 10)
	tock.Handle(app, func(_ context.Context, job *schedd.Job, _ none) (none, error) {
		priorities <- int(job.Task.Priority)
		return none{}, nil
	})
	cluster.Work(app)
	steps := schedd.Chain(tock.With("", none{}), tock.Step())
	must(steps.Enqueue(t.Context(), app.Client, schedd.EnqueueOptions{In: day, Priority: 7}))
	for _, priority := range []string{"2", "7"} {
		cluster.Advance(day * 2 / 3)
		catchUp(t, cluster, func() bool { return len(priorities) > 0 })
		if len(priorities) != 1 {
			t.Fatalf("%d steps have run, and not the one with priority %s", len(priorities), priority)
		}
		expect(t, <-priorities, priority)
	}
}

// fragile is an input that no worker can decode.
type fragile struct{}

func (*fragile) UnmarshalJSON([]byte) error { panic("the file is gone") }

func panickingInput(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	consume := schedd.Define[fragile, none]("consume", schedd.JobOptions{Retry: oneAttempt, HasFailureHandler: true})
	consume.Handle(app, func(context.Context, *schedd.Job, fragile) (none, error) { return none{}, nil })
	told := make(chan string, 10)
	consume.OnFailure(app, func(_ context.Context, _ *schedd.Job, _ fragile, why *schedd.JobFailed) error {
		told <- fmt.Sprint(why.HasValidInput, strings.Contains(why.Stack, "UnmarshalJSON"))
		return nil
	})
	cluster.Work(app)
	must(app.Client.Tasks.Create(t.Context(), schedd.Task{Target: schedd.ToWorker("consume"), Payload: []byte("{}")}))
	cluster.Advance(time.Minute)
	catchUp(t, cluster, func() bool { return len(told) > 0 })
	if len(told) != 1 {
		t.Fatalf("the failure handler was called %d times", len(told))
	}
	expect(t, <-told, "false true")
}
