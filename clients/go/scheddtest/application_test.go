// If a case in here fails, an application's pools, middleware, RetryOn or health endpoint do not
// keep their promises.

package scheddtest_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/scheddtest"
)

func pools(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	app.Worker.Concurrency = 1
	app.QueueConcurrency, app.JobConcurrency = map[string]int{"media": 3}, map[string]int{"transcode": 2}
	started, release := make(chan string, 20), make(chan none)
	var jobs []*schedd.Definition[none, none]
	for name, queue := range map[string]string{"transcode": "media", "thumbnail": "media", "sync": "other"} {
		job := schedd.Define[none, none](name, schedd.JobOptions{Queue: queue})
		job.Handle(app, func(context.Context, *schedd.Job, none) (none, error) {
			started <- name
			return <-release, nil
		})
		jobs = append(jobs, job)
	}
	cluster.Work(app)
	for _, job := range jobs {
		must(job.EnqueueMany(t.Context(), app.Client, make([]none, 5)))
	}
	counts := map[string]int{}
	for range 6 {
		counts[<-started]++
	}
	expect(t, counts, "map[sync:1 thumbnail:3 transcode:2]")
	// No task is leased only to wait in the process.
	waitingCount, _, _ := app.Client.Tasks.Count(t.Context(), schedd.TaskFilter{Queues: []string{"media", "other"}, States: []schedd.TaskState{schedd.TaskReady}})
	expect(t, waitingCount, "9")
	close(release)
	cluster.Advance(0)
	expect(t, len(started), "9")
}

func middleware(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	type key struct{}
	seen := make(chan string, 20)
	app.Middleware = []schedd.Middleware{
		func(ctx context.Context, call *schedd.JobCall, next func(context.Context) error) error {
			err := next(context.WithValue(ctx, key{}, "traced"))
			seen <- fmt.Sprint(call.Name, " ", call.Kind, " ", call.Input, " ", err != nil)
			return err
		},
		func(ctx context.Context, call *schedd.JobCall, next func(context.Context) error) error {
			if call.Kind == schedd.CallFailure {
				return next(ctx)
			}
			if call.Input != "skip" {
				_ = next(ctx)
			}
			switch call.Input {
			case "twice":
				_ = next(ctx)
			case "replace":
				return errors.New("replaced")
			}
			return nil
		},
	}
	wrapped := schedd.Define[string, string]("wrapped", schedd.JobOptions{Retry: oneAttempt, HasFailureHandler: true})
	wrapped.Handle(app, func(ctx context.Context, _ *schedd.Job, input string) (string, error) {
		if input == "panic" {
			panic("hidden")
		}
		return ctx.Value(key{}).(string), nil
	})
	wrapped.OnFailure(app, func(context.Context, *schedd.Job, string, *schedd.JobFailed) error { return nil })
	bulk := schedd.Define[int, none]("bulk")
	bulk.HandleBatch(app, schedd.BatchHandler[int, none]{Size: 2, Wait: time.Minute,
		Handle: func(context.Context, []schedd.BatchItem[int]) ([]schedd.Outcome[none], error) { return nil, nil }})
	app.BatchWaitMax = time.Minute
	cluster.Work(app)
	ctx := t.Context()
	expect(t, must(must(wrapped.Enqueue(ctx, app.Client, "fine")).Result(ctx)), "traced")
	expect(t, <-seen, "wrapped run fine false")
	for input, want := range map[string]string{
		"panic": "panic: hidden", "replace": "replaced", "skip": "it must call next", "twice": "has called next twice",
	} {
		err := errorOf(must(wrapped.Enqueue(ctx, app.Client, input)).Result(ctx))
		expect(t, strings.Contains(fmt.Sprint(err), want), "true")
		expect(t, []string{<-seen, <-seen}, fmt.Sprintf("[wrapped run %s true wrapped failure %[1]s false]", input))
	}
	must(bulk.EnqueueMany(ctx, app.Client, []int{1, 1}))
	expect(t, <-seen, "bulk batch [1 1] false")
}

func namedErrors(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	app.Defaults.Retry = schedd.RetryPolicy{MaxAttempts: 3}
	app.Defaults.RetryOn = func(err error) bool { return errors.Is(err, os.ErrDeadlineExceeded) }
	fail := func(_ context.Context, _ *schedd.Job, how string) (none, error) {
		if how == "panic" {
			panic("a bug")
		}
		return none{}, map[string]error{
			"named": fmt.Errorf("sending: %w", os.ErrDeadlineExceeded),
			"other": os.ErrNotExist,
			"later": schedd.RetryAfter(time.Second, os.ErrNotExist),
		}[how]
	}
	picky := schedd.Define[string, none]("picky")
	patient := schedd.Define[string, none]("patient", schedd.JobOptions{RetryOn: func(error) bool { return true }})
	picky.Handle(app, fail)
	patient.Handle(app, fail)
	cluster.Work(app)
	runs := must(picky.EnqueueMany(t.Context(), app.Client, []string{"named", "other", "later", "panic"}))
	runs = append(runs, must(patient.Enqueue(t.Context(), app.Client, "other")))
	cluster.Advance(time.Hour)
	var ends []string
	for _, run := range runs {
		failure := errorOf(run.Result(t.Context())).(*schedd.JobFailed)
		ends = append(ends, fmt.Sprint(failure.AttemptCount, failure.ErrorType))
	}
	expect(t, ends, "[3 1 3 1panic 3]")
}

func health(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	free := must(net.Listen("tcp", "127.0.0.1:0"))
	app.Client, app.HealthAddress, app.Worker.Concurrency = cluster.Client, free.Addr().String(), 1
	expect(t, free.Close(), "<nil>")
	release := make(chan none)
	hang := schedd.Define[none, none]("hang", schedd.JobOptions{Queue: "hanging", Timeout: time.Second, Retry: oneAttempt})
	hang.Handle(app, func(context.Context, *schedd.Job, none) (none, error) { return <-release, nil })
	probe := func(path string) string {
		response, err := http.Get("http://" + app.HealthAddress + path)
		if err != nil {
			return "closed"
		}
		defer response.Body.Close()
		return fmt.Sprintf("%d %s", response.StatusCode, must(io.ReadAll(response.Body)))
	}
	await := func(path, want string) {
		t.Helper()
		for giveUpAt := time.Now().Add(time.Minute); !strings.HasPrefix(probe(path), want); time.Sleep(20 * time.Millisecond) {
			if time.Now().After(giveUpAt) {
				t.Fatalf("%s says %s, want %s", path, probe(path), want)
			}
		}
	}
	working, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- app.Run(working) }()
	await("/readyz", `200 {"status":"ready","running":0,"concurrency":1}`)
	await("/metrics", "404")
	must(hang.Enqueue(t.Context(), app.Client, none{}))
	await("/healthz", `503 {"status":"stuck","running":1`)
	stop()
	await("/readyz", `503 {"status":"stopping"`)
	await("/healthz", "200")
	close(release)
	expect(t, <-ended, "<nil>")
	expect(t, probe("/healthz"), "closed")
}
