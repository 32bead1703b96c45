// If a test in here fails, a worker with an IdleTimeout ends during a job or an outage, or never ends.

package schedd

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"
)

func TestOutageIsNotIdleness(t *testing.T) {
	t.Parallel()
	var outageEnd atomic.Pointer[time.Time]
	var count atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		// Thirteen polls that return at once take over a second, because the worker pauses between them.
		isMissing := count.Add(1) <= 13
		if now := time.Now(); isMissing {
			outageEnd.Store(&now)
		}
		fmt.Fprintf(out, `{"mayMissTasks":%v}`, isMissing)
	}))
	defer server.Close()
	client := must(NewClient(Config{Endpoints: []string{server.URL}}))
	defer client.Close()
	handlers := map[string]Handler{"*": func(context.Context, *Job) (any, error) { return nil, nil }}
	check(t, must(client.NewWorker(WorkerConfig{Handlers: handlers, IdleTimeout: time.Second})).Run(t.Context()), nil)
	equal(t, time.Since(*outageEnd.Load()) >= time.Second, true)
}

func TestBusyPoolKeepsIdlePoolsWorking(t *testing.T) {
	t.Parallel()
	client := must(NewClient(Config{Endpoints: []string{"127.0.0.1:1"}}))
	defer client.Close()
	app := &Application{Name: "idle", Client: client, JobConcurrency: map[string]int{"a": 1}}
	app.Worker.IdleTimeout = time.Minute
	for _, name := range []string{"a", "b"} {
		Define[int, int](name, JobOptions{}).Handle(app, func(context.Context, *Job, int) (int, error) { return 0, nil })
	}
	pools := must(app.buildWorkers(client, map[string]string{}))
	pollAfterAnHour := func() {
		for _, pool := range pools {
			pool.emptyPolls.first = time.Now().Add(-time.Hour)
			pool.notePoll(true)
		}
	}
	pools[0].runningCount.Store(1)
	pollAfterAnHour()
	check(t, pools[1].leasing.Err(), nil)
	pools[0].runningCount.Store(0)
	pollAfterAnHour()
	check(t, pools[1].leasing.Err(), context.Canceled)
}
