// If a test in here fails, something that a handler does harms its worker or is recorded wrongly.
// The conformance suite has leases, lost reports and stopping.

package schedd

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/webhook"
)

// runWorker runs a worker until the test ends.
func runWorker(t *testing.T, client *Client, config WorkerConfig) {
	config.OnError = func(err error) { t.Log(err) }
	worker, ended := must(client.NewWorker(config)), make(chan error)
	go func() { ended <- worker.Run(t.Context()) }()
	t.Cleanup(func() { check(t, <-ended, nil) })
}

func waitFor(t *testing.T, client *Client, id string, states ...TaskState) *Task {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	return must(client.Tasks.Wait(ctx, id, states...))
}

type quotaError struct{ left int }

func (e *quotaError) Error() string     { return fmt.Sprint(e.left, " left") }
func (e *quotaError) ErrorType() string { return "quota" }

func TestWhatHandlersDoIsRecorded(t *testing.T) {
	t.Parallel()
	returning := func(result any, err error) Handler {
		return func(context.Context, *Job) (any, error) { return result, err }
	}
	cases := map[string]struct {
		handler Handler
		want    string
	}{
		"nothing":     {returning(nil, nil), "COMPLETED"},
		"json":        {JSONHandler(func(_ context.Context, _ *Job, n []int) (any, error) { return n[1:], nil }), "COMPLETED [2]"},
		"misfit":      {JSONHandler(func(context.Context, *Job, string) (any, error) { return nil, nil }), "PERMANENT_ERROR"},
		"huge":        {returning(strings.Repeat("x", 5<<20), nil), "truncated"},
		"unencodable": {returning(make(chan int), nil), "COMPLETED the result was left out"},
		"panic":       {func(context.Context, *Job) (any, error) { panic("oops") }, "panic: oops"},
		"goexit":      {func(context.Context, *Job) (any, error) { runtime.Goexit(); return nil, nil }, "FAILED"},
		"typed":       {returning(nil, fmt.Errorf("sending: %w", &quotaError{})), "quota sending: 0 left"},
		"nil-pointer": {returning(nil, (*quotaError)(nil)), "FAILED"},
		"wrapped":     {returning(nil, fmt.Errorf("a: %w", Permanent(errors.New("\xff")))), "PERMANENT_ERROR"},
		"timeout":     {func(ctx context.Context, _ *Job) (any, error) { <-ctx.Done(); return nil, ctx.Err() }, "within the attempt timeout"},
	}
	client, handlers := newTestClient(t, nodeConfig(t)), map[string]Handler{}
	for name, each := range cases {
		handlers[name] = each.handler
		task := Task{ID: name, Target: ToWorker(name), Payload: []byte("[1,2]"), RetryPolicy: RetryPolicy{MaxAttempts: 1}}
		if name == "timeout" {
			task.AttemptTimeout = time.Second
		}
		must(client.Tasks.Create(t.Context(), task))
	}
	must(client.Tasks.Create(t.Context(), Task{ID: "foreign", Target: ToWorker("foreign")}))
	runWorker(t, client, WorkerConfig{Handlers: handlers, Concurrency: 3, LeaseTTL: time.Minute})
	for name, each := range cases {
		task := waitFor(t, client, name)
		record := fmt.Sprint(name, ": ", task.State)
		if result := task.Result; result != nil && result.Truncated && name == "huge" {
			record += " truncated"
		} else if result != nil {
			record += " " + string(result.Data)
		}
		if failure := task.LastError; failure != nil {
			record += fmt.Sprint(" ", task.EndReason, " ", failure.ErrorType, " ", failure.Message)
		}
		contains(t, record, each.want)
	}
	contains(t, collect(client.Tasks.Attempts(t.Context(), "panic"))[0].Error.Stack, "worker_test.go")
	equal(t, must(client.Tasks.Get(t.Context(), "foreign")).AttemptCount, 0)
}

func TestDeadLetterIsRedriven(t *testing.T) {
	t.Parallel()
	ctx, client := t.Context(), newTestClient(t, nodeConfig(t))
	runWorker(t, client, WorkerConfig{Handlers: map[string]Handler{
		"*": func(_ context.Context, job *Job) (any, error) {
			if job.Attempt == 1 {
				return nil, Permanent(errors.New("no such user"))
			}
			return job.IdempotencyKey, nil
		},
	}})
	must(client.Tasks.Create(ctx, Task{ID: "a", Target: ToWorker("any")}))
	waitFor(t, client, "a")
	equal(t, collect(client.DeadLetters.List(ctx, TaskFilter{ErrorContains: "user"}, ListOptions{}))[0].Task.ID, "a")
	equal(t, must(client.DeadLetters.Get(ctx, "a")).Attempts[0].Error.Message, "no such user")
	must(client.DeadLetters.Redrive(ctx, "a"))
	equal(t, string(waitFor(t, client, "a").Result.Data), "a")

	must(client.Tasks.Create(ctx, Task{ID: "b", Target: ToWorker("any")}))
	waitFor(t, client, "b")
	renewed := must(client.DeadLetters.Redrive(ctx, "b", NewIdempotencyKey()))
	equal(t, string(waitFor(t, client, "b").Result.Data), renewed.RenewedIdempotencyKey)
}

func TestTasksAreFoundByPayloadAndRunWithANewPolicy(t *testing.T) {
	t.Parallel()
	ctx, client := t.Context(), newTestClient(t, nodeConfig(t))
	operations := client.Operations
	finish := func(started *Operation, err error) int64 {
		return must(operations.Wait(ctx, must(started, err).ID)).SucceededCount
	}
	for _, id := range []string{"a", "b"} {
		must(client.Tasks.Create(ctx, Task{ID: id, Target: ToWorker("any"), Payload: []byte(`{"user":"` + id + `"}`)}))
	}
	filter := TaskFilter{Payload: &PayloadFilter{Fields: []string{"user=a"}}}
	retries := PolicyChange{RetryPolicy: RetryPolicy{MaxAttempts: 7}}
	equal(t, finish(operations.UpdateTaskPolicy(ctx, filter, retries, BulkOptions{})), 1)
	runWorker(t, client, WorkerConfig{Handlers: map[string]Handler{
		"*": func(context.Context, *Job) (any, error) { return nil, Permanent(errors.New("no")) },
	}})
	equal(t, waitFor(t, client, "a").RetryPolicy.MaxAttempts, 7)
	longer := PolicyChange{AttemptTimeout: time.Hour}
	equal(t, finish(operations.RedriveDeadLetters(ctx, filter, longer, BulkOptions{Force: true})), 1)
	equal(t, waitFor(t, client, "a").AttemptTimeout, time.Hour)
	waitFor(t, client, "b")
	equal(t, must(client.DeadLetters.Redrive(ctx, "b", WithPolicy(longer), NewIdempotencyKey())).AttemptTimeout, time.Hour)
	equal(t, finish(operations.RerunTasks(ctx, filter, PolicyChange{}, BulkOptions{})), 1)
	equal(t, len(collect(client.Tasks.List(ctx, filter, ListOptions{}))), 2)
	equal(t, must(client.Tasks.Rerun(ctx, "a", Force())).Labels["schedd/rerun-of"], "a")
	_, err := operations.RerunTasks(ctx, TaskFilter{Payload: &PayloadFilter{}}, longer, BulkOptions{})
	equal(t, errors.Is(err, ErrInvalidArgument), true)
}

func TestTaskWhoseIDIsDotsIsReported(t *testing.T) {
	t.Parallel()
	client := newTestClient(t, nodeConfig(t))
	runWorker(t, client, WorkerConfig{Handlers: map[string]Handler{
		"*": func(context.Context, *Job) (any, error) { return nil, nil },
	}})
	must(client.Tasks.Create(t.Context(), Task{ID: "..", Target: ToWorker("any")}))
	equal(t, waitFor(t, client, "..").State, TaskCompleted)
	check(t, client.Tasks.Delete(t.Context(), ".."), ErrInvalidArgument)
}

func TestProgressIsShown(t *testing.T) {
	t.Parallel()
	client := newTestClient(t, nodeConfig(t))
	runWorker(t, client, WorkerConfig{LeaseTTL: 8 * time.Second, Handlers: map[string]Handler{
		"only": func(ctx context.Context, job *Job) (any, error) {
			job.SetProgress("a third")
			job.SetProgress("half")
			if _, err := client.Tasks.Wait(ctx, job.Task.ID, TaskRunning); err != nil {
				return nil, err
			}
			return must(client.Tasks.Get(ctx, job.Task.ID)).InFlightAttempt.Progress, nil
		},
	}})
	must(client.Tasks.Create(t.Context(), Task{ID: "a", Target: ToWorker("")}))
	equal(t, string(waitFor(t, client, "a").Result.Data), "half")
}

func TestWorkerWithAWrongKeyFails(t *testing.T) {
	config := nodeConfig(t)
	config.APIKey = "wrong"
	handlers := map[string]Handler{"job": func(context.Context, *Job) (any, error) { return nil, nil }}
	worker := must(must(NewClient(config)).NewWorker(WorkerConfig{Handlers: handlers}))
	check(t, worker.Run(t.Context()), ErrUnauthenticated)
}

func TestAnOutageIsReportedOnce(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var pollCount, reportCount atomic.Int32
	// The fourth poll succeeds, between two outages of three polls each.
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		count := pollCount.Add(1)
		if count == 4 {
			_, _ = w.Write([]byte(`{}`))
			return
		}
		if count == 8 {
			cancel()
		}
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = w.Write([]byte(`{"error": {"code": 503, "status": "UNAVAILABLE", "message": "not now", "details": [
			{"@type": "type.googleapis.com/google.rpc.ErrorInfo", "reason": "NO_LEADER", "metadata": {"try_again": "yes"}}]}}`))
	}))
	defer server.Close()
	worker := must(must(NewClient(Config{Endpoints: []string{server.URL}})).NewWorker(WorkerConfig{
		Handlers: map[string]Handler{"*": func(context.Context, *Job) (any, error) { return nil, nil }},
		OnError:  func(error) { reportCount.Add(1) },
	}))
	check(t, worker.Run(ctx), nil)
	equal(t, reportCount.Load(), 2)
}

// A node may give the task that a stopping worker hands back to that worker's own poll, because it
// has not yet noticed that the worker has hung up.
func TestAStoppingWorkerReleasesWhatItsLastPollGets(t *testing.T) {
	t.Parallel()
	var pollCount atomic.Int32
	var isReleased atomic.Bool
	begun, polling, handedBack := make(chan struct{}), make(chan struct{}), make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := `{}`
		switch _, verb, _ := strings.Cut(r.URL.Path, ":"); verb {
		case "lease":
			token := pollCount.Add(1)
			if token == 2 {
				close(polling)
				<-handedBack
			}
			const format = `{"assignments": [{"task": {"taskId": "a", "attemptTimeout": "60s"}, "attempt": {"leaseToken": "%d"}}]}`
			answer = fmt.Sprintf(format, token)
		case "fail":
			close(handedBack)
		case "release":
			isReleased.Store(true)
		}
		_, _ = w.Write([]byte(answer))
	}))
	defer server.Close()
	worker := must(must(NewClient(Config{Endpoints: []string{server.URL}})).NewWorker(WorkerConfig{
		Handlers: map[string]Handler{"*": func(ctx context.Context, _ *Job) (any, error) {
			close(begun)
			<-ctx.Done()
			return nil, ctx.Err()
		}},
		StopTimeout: time.Millisecond,
	}))
	ctx, stop := context.WithCancel(t.Context())
	go func() {
		<-begun
		<-polling
		stop()
	}()
	check(t, worker.Run(ctx), nil)
	equal(t, isReleased.Load(), true)
}

func TestANodeThatStaysDownIsReportedOnce(t *testing.T) {
	down, up := "http://down.invalid", "http://up.invalid"
	client, state := must(NewClient(Config{Endpoints: []string{down, up}})), &outage{}
	isReported := func(endpoint string) bool { return state.record(&Error{Endpoint: endpoint}) }
	equal(t, isReported(down), true)
	state.end(&tries{client: client, node: 1})
	equal(t, isReported(down), false)
	equal(t, isReported(up), true)
	state.end(&tries{client: client, node: 0})
	equal(t, isReported(down), true)
}

func TestWebhookReportsLater(t *testing.T) {
	t.Parallel()
	ctx, client := t.Context(), newTestClient(t, nodeConfig(t))
	deliveries := make(chan webhook.Delivery, 2)
	server := httptest.NewServer(must(webhook.NewReceiver(webhook.Config{
		Unsigned: true,
		Store:    &webhook.MemoryStore{},
		Handler: func(_ context.Context, delivery *webhook.Delivery) (*webhook.Response, error) {
			deliveries <- *delivery
			return webhook.ReportLater(time.Minute), nil
		},
	})))
	defer server.Close()
	created := must(client.Tasks.Create(ctx, Task{ID: "a.b:c", Target: ToWebhook(server.URL)}))
	first := <-deliveries
	equal(t, first.ScheduledTime.UTC(), created.ScheduleTime)
	equal(t, must(client.Reports.Extend(ctx, first.ID, first.ReportToken, time.Hour)), false)
	check(t, client.Reports.Fail(ctx, first.ID, first.ReportToken, errors.New("not yet")), nil)
	second := <-deliveries
	check(t, client.Reports.Complete(ctx, first.ID, first.ReportToken, "stale"), ErrStaleLease)
	check(t, client.Reports.Complete(ctx, second.ID, second.ReportToken, "done"), nil)
	equal(t, string(waitFor(t, client, "a.b:c").Result.Data), "done")
}

// It is not parallel, since it replaces the output of the default logger.
func TestAPanicIsLoggedWithItsStack(t *testing.T) {
	var logged strings.Builder
	log.SetOutput(&logged)
	defer log.SetOutput(os.Stderr)
	client := newTestClient(t, nodeConfig(t))
	runWorker(t, client, WorkerConfig{Handlers: map[string]Handler{
		"resize": func(context.Context, *Job) (any, error) { panic("oops") },
	}})
	must(client.Tasks.Create(t.Context(), Task{ID: "a", Target: ToWorker("resize"), RetryPolicy: RetryPolicy{MaxAttempts: 1}}))
	waitFor(t, client, "a")
	log.SetOutput(os.Stderr)
	for _, part := range []string{"task=a", "handler=resize", "panic: oops", "worker_test.go"} {
		if !strings.Contains(logged.String(), part) {
			t.Errorf("the log lacks %q: %s", part, &logged)
		}
	}
}
