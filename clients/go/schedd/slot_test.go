// If a test in here fails, a worker needs two requests for each task of a backlog, or it abandons a
// task that was leased with a result. The conformance suite has refused results.

package schedd

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// backlog is a queue of due tasks, and the network between its node and a worker with one slot.
type backlog struct {
	http.Transport
	client *Client
	worker *Worker
	// afterNext runs when the node has answered a result with a poll. An error replaces the answer.
	afterNext func() error
	// holdsResults makes all results fail until a poll has been answered.
	holdsResults                   atomic.Bool
	pollCount, nextCount, runCount atomic.Int32
}

// newBacklog creates count copies of a task. The worker stops in the handler of the last one.
func newBacklog(t *testing.T, count int, task Task, isBatch bool) *backlog {
	t.Parallel()
	config, b := nodeConfig(t), &backlog{afterNext: func() error { return nil }}
	b.TLSClientConfig, config.TLS, config.Transport = config.TLS, nil, b
	b.client = newTestClient(t, config)
	task.Target, task.AttemptTimeout = ToWorker("job"), time.Hour
	for range count {
		must(b.client.Tasks.Create(t.Context(), task))
	}
	handle := func() error {
		if int(b.runCount.Add(1)) == count {
			b.worker.leasing.end(nil)
		}
		return nil
	}
	own := WorkerConfig{Concurrency: 1, LeaseTTL: time.Hour}
	if isBatch {
		own.Batches = map[string]BatchHandler[[]byte, any]{"job": {1, time.Second,
			func(context.Context, []BatchItem[[]byte]) ([]Outcome[any], error) { return nil, handle() },
		}}
	} else {
		own.Handlers = map[string]Handler{"job": func(context.Context, *Job) (any, error) { return nil, handle() }}
	}
	b.worker = must(b.client.NewWorker(own))
	return b
}

func (b *backlog) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, ":complete") && b.holdsResults.Load() {
		return nil, io.EOF
	}
	response, err := b.Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	answer, err := io.ReadAll(response.Body)
	response.Body.Close()
	response.Body = io.NopCloser(bytes.NewReader(answer))
	if strings.HasSuffix(r.URL.Path, ":lease") {
		b.holdsResults.Store(false)
		// A slow node may answer any number of polls without a task, so those are not counted.
		if bytes.Contains(answer, []byte("leaseToken")) {
			b.pollCount.Add(1)
		}
	}
	if bytes.Contains(must(io.ReadAll(must(r.GetBody()))), []byte(`"next"`)) {
		b.nextCount.Add(1)
		err = b.afterNext()
	}
	if err != nil {
		return nil, err
	}
	return response, nil
}

// work runs the worker until it stops, and checks that it has left no task leased.
func (b *backlog) work(t *testing.T, wantedRuns int32) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	check(t, b.worker.Run(ctx), nil)
	var completedCount int32
	for _, task := range collect(b.client.Tasks.List(t.Context(), TaskFilter{}, ListOptions{})) {
		equal(t, task.InFlightAttempt, nil)
		if task.State == TaskCompleted {
			completedCount++
		}
	}
	equal(t, b.runCount.Load(), wantedRuns)
	equal(t, completedCount, wantedRuns)
}

func TestResultsLeaseTheNextTasksOfABacklog(t *testing.T) {
	b := newBacklog(t, 20, Task{}, false)
	b.work(t, 20)
	t.Logf("%d polls, and %d results with a poll", b.pollCount.Load(), b.nextCount.Load())
	// The last result comes from a worker that is stopping.
	equal(t, b.nextCount.Load() < 20, true)
	// One poll is usual, but a node that stalls may answer a result without a task.
	equal(t, b.pollCount.Load() <= 10, true)
}

func TestTheTaskOfALostAnswerIsFetchedWhileTheResultIsRetried(t *testing.T) {
	b := newBacklog(t, 2, Task{}, false)
	b.afterNext = func() error {
		b.holdsResults.Store(true)
		return io.EOF
	}
	b.work(t, 2)
	equal(t, b.nextCount.Load(), 1)
}

func TestAStoppingWorkerGivesBackTheNextTask(t *testing.T) {
	t.Parallel()
	for name, loss := range map[string]error{"answered": nil, "lost": io.EOF} {
		t.Run(name, func(t *testing.T) {
			b := newBacklog(t, 2, Task{}, false)
			b.afterNext = func() error {
				b.worker.leasing.end(nil)
				return loss
			}
			b.work(t, 1)
		})
	}
}

func TestBatchesAndOrderedTasksLeaseNoNextTask(t *testing.T) {
	t.Parallel()
	for name, task := range map[string]Task{"batch": {}, "ordered": {OrderingKey: "a"}} {
		t.Run(name, func(t *testing.T) {
			b := newBacklog(t, 2, task, name == "batch")
			b.work(t, 2)
			equal(t, b.nextCount.Load(), 0)
		})
	}
}
