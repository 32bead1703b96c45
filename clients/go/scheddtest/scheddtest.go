// Package scheddtest runs an application's jobs in a test, against a real cluster in memory whose
// clock stands still until the test moves it.
//
// It needs the program schedd-testing: on PATH, or named by the variable SCHEDD_TESTING_BIN.
package scheddtest

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

const (
	// batchWait is how long, in real time, a batch waits for tasks that are due at the same moment.
	batchWait = 100 * time.Millisecond
	// startTimeout limits how long the server or a worker may take to start.
	startTimeout = time.Minute
	// The client is more patient than by default, since a test machine may stall and there is no other
	// node to try. A try still ends before a default lease, which counts from the start of its poll.
	callTimeout = time.Minute
	tryTimeout  = 10 * time.Second
)

// Cluster belongs to one test, and stops when the test ends. Its methods fail the test on any
// error.
type Cluster struct {
	Client *schedd.Client
	// URL is the address of the REST API.
	URL string

	t       testing.TB
	workers sync.WaitGroup
	log     testLog
}

// Start starts an empty cluster. Flags are those of schedd-testing, such as "--start-time",
// "2030-01-01T00:00:00Z".
func Start(t testing.TB, flags ...string) *Cluster {
	t.Helper()
	program, err := exec.LookPath(cmp.Or(os.Getenv("SCHEDD_TESTING_BIN"), "schedd-testing"))
	if err != nil {
		t.Fatalf("scheddtest: %v: put the program schedd-testing on PATH, or its path in SCHEDD_TESTING_BIN", err)
	}
	// The server has its own context so that it stops after the workers, which use the test's.
	// Stopping the server then ends their last polls.
	ctx, stop := context.WithCancel(context.Background())
	server := exec.CommandContext(ctx, program, flags...)
	server.Cancel = func() error { return server.Process.Signal(syscall.SIGTERM) }
	server.WaitDelay = 5 * time.Second
	cluster := &Cluster{t: t, log: testLog{t: t}}
	server.Stderr = &cluster.log
	t.Cleanup(func() {
		cluster.log.close()
		stop()
		_ = server.Wait() // A failed start has been reported.
		cluster.workers.Wait()
	})
	output, err := server.StdoutPipe()
	cluster.check(err)
	cluster.check(server.Start())
	defer time.AfterFunc(startTimeout, stop).Stop()
	var ready struct{ URL string }
	if err := json.NewDecoder(output).Decode(&ready); err != nil {
		stop()
		t.Fatalf("scheddtest: %s did not start: %v", program, cmp.Or(server.Wait(), err))
	}
	cluster.URL = ready.URL
	cluster.Client, err = schedd.NewClient(schedd.Config{
		Endpoints: []string{ready.URL}, Timeout: callTimeout, AttemptTimeout: tryTimeout,
	})
	cluster.check(err)
	return cluster
}

// Work connects app to this cluster, declares it, and runs its jobs until the test ends. It returns
// once the worker is polling. The worker logs to the test, collects batches only briefly, and serves
// no health endpoint.
func (c *Cluster) Work(app *schedd.Application) {
	c.t.Helper()
	app.Client = c.Client
	own := *app
	own.BatchWaitMax = cmp.Or(own.BatchWaitMax, batchWait)
	own.Worker.ID = cmp.Or(own.Worker.ID, "test-"+rand.Text())
	own.Worker.Logger = cmp.Or(own.Worker.Logger, slog.New(slog.NewTextHandler(&c.log, nil)))
	own.Worker.StopTimeout, own.HealthAddress = time.Millisecond, ""
	ended := make(chan error, 1)
	c.workers.Go(func() {
		ended <- own.Run(c.t.Context())
	})
	// Wait for the worker's first poll. Before that, the clock would advance without waiting for
	// it.
	for giveUp := time.After(startTimeout); !c.hasWorker(own.Worker.ID); {
		select {
		case err := <-ended:
			c.t.Fatalf("scheddtest: the application did not start: %v", err)
		case <-giveUp:
			c.t.Fatalf("scheddtest: the worker did not ask for tasks within %v", startTimeout)
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// hasWorker reports whether all pools of a worker are polling. Their ids begin with the worker's.
func (c *Cluster) hasWorker(workerID string) bool {
	c.t.Helper()
	type worker struct {
		WorkerID string
		Labels   map[string]string
	}
	var answer struct{ Workers []worker }
	c.call(http.MethodGet, "/v1/namespaces/default/workers", nil, &answer)
	count := 0
	for _, one := range answer.Workers {
		if !strings.HasPrefix(one.WorkerID+":", workerID+":") {
			continue
		}
		count++
		if strconv.Itoa(count) == cmp.Or(one.Labels["schedd/pools"], "1") {
			return true
		}
	}
	return false
}

// Now returns the time of the cluster's clock.
func (c *Cluster) Now() time.Time {
	c.t.Helper()
	var clock struct{ Time time.Time }
	c.call(http.MethodGet, "/v1/testing/clock", nil, &clock)
	return clock.Time
}

// Advance moves the clock, and returns when all tasks that became due have run, in order. With 0 it
// runs the tasks that are due now.
func (c *Cluster) Advance(by time.Duration) {
	c.t.Helper()
	c.AdvanceTo(c.Now().Add(by))
}

// AdvanceTo is like Advance, but moves the clock to the given time.
func (c *Cluster) AdvanceTo(to time.Time) {
	c.t.Helper()
	body := fmt.Appendf(nil, `{"time": %q}`, to.UTC().Format("2006-01-02T15:04:05.000Z"))
	c.call(http.MethodPost, "/v1/testing/clock:advance", body, &struct{}{})
}

// AdvanceToTimeout runs what is due, and then advances to the timeout of the job's newest wait for a
// signal. Of several that began together, it takes the first to end. The test fails if the job
// waits for none.
func (c *Cluster) AdvanceToTimeout(id string) {
	c.t.Helper()
	c.Advance(0)
	task, err := c.Client.Tasks.Get(c.t.Context(), id)
	c.check(err)
	if task.Steps == nil || task.Steps.SignalCount == 0 || !task.EndTime.IsZero() {
		c.t.Fatalf("scheddtest: the job %s waits for no signal: it is %s", id, task.State)
	}
	c.AdvanceTo(task.Steps.SignalTimeoutTime)
}

func (c *Cluster) call(method, path string, body []byte, answer any) {
	c.t.Helper()
	request, err := http.NewRequestWithContext(c.t.Context(), method, c.URL+path, bytes.NewReader(body))
	c.check(err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	c.check(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	c.check(err)
	if response.StatusCode != http.StatusOK {
		c.t.Fatalf("scheddtest: %s: %s", path, text)
	}
	c.check(json.Unmarshal(text, answer))
}

func (c *Cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatalf("scheddtest: %v", err)
	}
}

// testLog writes to the test's log. It discards output after the test has ended, when t.Log would
// panic.
type testLog struct {
	t        testing.TB
	mutex    sync.Mutex
	isClosed bool
}

func (l *testLog) Write(line []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if !l.isClosed {
		l.t.Logf("%s", bytes.TrimSpace(line))
	}
	return len(line), nil
}

func (l *testLog) close() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.isClosed = true
}
