package schedd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	defaultConcurrency = 10
	concurrencyMax     = 10_000
	defaultLeaseTTL    = 15 * time.Second
	leaseTTLMin        = 5 * time.Second
	leaseTTLMax        = 12 * time.Hour
	defaultStopTimeout = 30 * time.Second
	leaseTasksMax      = 100
	// noTasks makes a poll lease nothing, and only tell of overdue handlers.
	noTasks = -1
	// A task may be on its way when a poll is abandoned, and would then
	// lose an attempt. So a worker that stops waits for its poll, which therefore has to be short.
	leaseWait = 2 * time.Second
	// abortGrace is how long a worker still waits for handlers whose contexts it has ended, and then
	// for the reports of those that have not.
	abortGrace = time.Second
	pauseFirst = time.Millisecond
	pauseMax   = 250 * time.Millisecond
)

// WorkerConfig describes a worker. Only Handlers, or Batches, is required.
type WorkerConfig struct {
	// Handlers by name; "*" takes all others. A sole handler also runs tasks that name none.
	Handlers map[string]Handler
	// Batches are handlers that take many tasks at once, by name. An item's Input is its payload.
	Batches map[string]BatchHandler[[]byte, any]
	// Queues are by default only "default".
	Queues []string
	// Concurrency is how many tasks run at a time, and at least the size of a batch. Default 10.
	Concurrency int
	// LeaseTTL is how long the worker may be out of reach before others get its tasks. It sends
	// four heartbeats in this time, and at least one in 5 s, which also tell it of cancellations.
	// Default 15 s, at least 5 s.
	LeaseTTL time.Duration
	// StopTimeout is how long handlers may go on after the context of Run has ended. Default 30 s.
	StopTimeout time.Duration
	// ID names the worker in the history of its tasks. Default: host, process id and a random part.
	ID string
	// Labels are shown in the list of workers.
	Labels map[string]string
	// Logger also gets what handlers write to [Job.Log]. Default: [slog.Default].
	Logger *slog.Logger
	// OnError is told of errors that the worker survives, such as a lost node or a handler that
	// ignores its context. It is called from several goroutines. Default: a warning to Logger.
	OnError func(error)
	// OnHandlerError is told of each error or panic with which a handler fails its attempt. The
	// error of a panic has a method Stack() []byte. It is called from several goroutines. Default:
	// an error to Logger, with the task, the handler and the stack of a panic.
	OnHandlerError func(job *Job, err error)
}

// logger looks for the default each time, since a program may set that after its start.
func (c *WorkerConfig) logger() *slog.Logger { return cmp.Or(c.Logger, slog.Default()) }

// Worker runs the tasks whose target is a worker. It fails over between nodes and keeps its leases.
type Worker struct {
	client *Client
	config WorkerConfig
	// slots holds a token for each task that is asked for, running or being reported.
	slots    chan struct{}
	attempts sync.WaitGroup
	hasRun   atomic.Bool
	// overdueCount is of the handlers that ignore the request to stop.
	overdueCount atomic.Int32
	// hasOlderNodes means that a node has refused that count, as those before 0.6.0 do.
	hasOlderNodes bool
	// timeoutsRefusedAt is when a node last refused reportsTimeouts, as those before 0.7.0 do.
	timeoutsRefusedAt time.Time

	// A stop has four stages: no more tasks, handlers are told to stop, they are given up on, and
	// nothing more is sent.
	leasing, handling, waiting, reporting stage
}

// stage is something that the worker does until it calls end.
type stage struct {
	context.Context
	end context.CancelCauseFunc
}

func newStage() stage {
	ctx, end := context.WithCancelCause(context.Background())
	return stage{ctx, end}
}

// NewWorker checks the configuration. [Worker.Run] starts the worker.
func (c *Client) NewWorker(config WorkerConfig) (*Worker, error) {
	config.Labels = maps.Clone(config.Labels)
	config.Concurrency = cmp.Or(config.Concurrency, defaultConcurrency)
	config.LeaseTTL = cmp.Or(config.LeaseTTL, defaultLeaseTTL)
	config.StopTimeout = cmp.Or(config.StopTimeout, defaultStopTimeout)
	config.ID = cmp.Or(config.ID, newWorkerID())
	if len(config.Queues) == 0 {
		config.Queues = []string{"default"}
	}
	if config.OnError == nil {
		config.OnError = func(err error) { config.logger().Warn("schedd worker", "error", err) }
	}
	if config.OnHandlerError == nil {
		config.OnHandlerError = logFailure
	}
	switch {
	case len(config.Handlers)+len(config.Batches) == 0:
		return nil, invalid("Handlers", `are needed: one for each name, or "*" for all`)
	case config.Concurrency < 1 || config.Concurrency > concurrencyMax:
		return nil, invalid("Concurrency", fmt.Sprintf("must be 1 to %d", concurrencyMax))
	case config.LeaseTTL < leaseTTLMin || config.LeaseTTL > leaseTTLMax:
		return nil, invalid("LeaseTTL", "must be 5 seconds to 12 hours")
	}
	handlers := map[string]Handler{}
	for name, handler := range config.Handlers {
		if handler == nil {
			return nil, invalid("Handlers", fmt.Sprintf("%q is nil", name))
		}
		handlers[name] = handler
	}
	for name, batch := range config.Batches {
		if handlers[name] != nil {
			return nil, invalid("Batches", fmt.Sprintf("%q is also in Handlers: leave one out", name))
		}
		batches, err := newCollector(name, batch, config.Concurrency)
		if err != nil {
			return nil, err
		}
		handlers[name] = func(ctx context.Context, job *Job) (any, error) {
			return batches.run(ctx, job, job.Task.Payload)
		}
	}
	config.Handlers = handlers
	return &Worker{
		client: c, config: config, slots: make(chan struct{}, config.Concurrency),
		leasing: newStage(), handling: newStage(), waiting: newStage(), reporting: newStage(),
	}, nil
}

// Run takes tasks until ctx ends or Shutdown is called. It then lets running handlers finish,
// reports their outcomes and returns nil. Handlers get the values of ctx, but not its end.
//
// Run outlasts any outage. It fails only if the cluster refuses its first request, as it does for
// a wrong key. A worker runs once.
func (w *Worker) Run(ctx context.Context) error {
	if w.hasRun.Swap(true) {
		return errors.New("schedd: this worker has run already; make a new one")
	}
	defer w.reporting.end(nil)
	defer context.AfterFunc(ctx, func() {
		deadline, cancel := context.WithTimeout(context.Background(), w.config.StopTimeout)
		defer cancel()
		_ = w.Shutdown(deadline) // Run reports the end.
	})()
	err := w.leaseLoop(context.WithoutCancel(ctx))
	go func() {
		w.attempts.Wait()
		w.reporting.end(nil)
	}()
	<-w.reporting.Done()
	return err
}

// Shutdown stops the worker as the end of Run's context does, but gives handlers until ctx ends.
// After that their contexts end, which uses up no attempt, and it returns the error of ctx.
func (w *Worker) Shutdown(ctx context.Context) error {
	w.leasing.end(nil)
	if !w.hasRun.Load() {
		return nil
	}
	select {
	case <-w.reporting.Done():
		return nil
	case <-ctx.Done():
	}
	w.handling.end(ErrWorkerStopped)
	sleep(w.reporting, abortGrace)
	w.waiting.end(nil)
	sleep(w.reporting, abortGrace)
	w.reporting.end(nil)
	return ctx.Err()
}

func (w *Worker) leaseLoop(values context.Context) error {
	var pause time.Duration
	for isFirst := true; ; isFirst = false {
		count := w.takeSlots()
		if count == 0 {
			return nil
		}
		assignments, sentAt, err := w.lease(count, isFirst)
		if err != nil {
			return err
		}
		for i, assignment := range assignments {
			attempt := w.newAttempt(assignment, sentAt)
			w.attempts.Add(1)
			go func() {
				defer w.attempts.Done()
				// A repeated poll returns what all its tries have leased, which can be too much.
				if i >= count {
					attempt.release()
					return
				}
				attempt.run(values)
				<-w.slots
			}()
		}
		for range count - len(assignments) {
			<-w.slots
		}
		// A node that is stopping answers at once, with nothing. So does a test cluster whenever its
		// clock moves, and that clock then waits for the next poll: the first pauses are short.
		if len(assignments) > 0 || time.Since(sentAt) > leaseWait/2 {
			pause = 0
			continue
		}
		pause = min(max(2*pause, pauseFirst), pauseMax)
		sleep(w.leasing, pause)
	}
}

// takeSlots waits for room, and returns how many tasks to ask for: 0 once the worker stops, and
// noTasks if there is no room but something to tell.
func (w *Worker) takeSlots() int {
	for hasSlot := false; !hasSlot && w.leasing.Err() == nil; {
		select {
		case w.slots <- struct{}{}:
			hasSlot = true
		case <-w.leasing.Done():
		case <-time.After(leaseWait):
			if w.overdueCount.Load() > 0 && !w.hasOlderNodes {
				return noTasks
			}
		}
	}
	if w.leasing.Err() != nil {
		return 0
	}
	// Nobody else takes slots, so those that are free now stay free.
	more := min(cap(w.slots)-len(w.slots), leaseTasksMax-1)
	for range more {
		w.slots <- struct{}{}
	}
	return 1 + more
}

// lease makes one long poll, and repeats it under its request id until it is answered: the node
// then returns the tasks whose assignment was lost. sentAt is when the last try began.
func (w *Worker) lease(count int, isFirst bool) (_ []assignment, sentAt time.Time, _ error) {
	fields := object{
		"workerId": w.config.ID, "queues": w.config.Queues, "labels": w.config.Labels,
		"maxTasks": count, "wait": leaseWait, "leaseTtl": w.config.LeaseTTL,
	}
	if w.config.Handlers["*"] == nil {
		fields["handlers"] = slices.Sorted(maps.Keys(w.config.Handlers))
	}
	overdueCount := w.overdueCount.Load()
	if !w.hasOlderNodes {
		fields["overdueCount"] = overdueCount
	}
	// After a minute, the nodes that refused the field may have been upgraded.
	reportsTimeouts := time.Since(w.timeoutsRefusedAt) > time.Minute
	if reportsTimeouts {
		fields["reportsTimeouts"] = true
	}
	r := w.client.newRequest(http.MethodPost, "tasks:lease", fields)
	r.wait = leaseWait
	tries := w.client.newTries()
	for {
		var answer struct{ Assignments []assignment }
		err := tries.next(w.handling, r, &answer)
		switch {
		case err == nil:
			return answer.Assignments, tries.sentAt, nil
		case w.leasing.Err() != nil:
			return nil, sentAt, nil
		case err.Code == ErrInvalidArgument && reportsTimeouts && strings.Contains(err.Message, "reportsTimeouts"):
			w.timeoutsRefusedAt = time.Now()
			return w.lease(count, isFirst)
		case err.TryAgain == TryAgainNo && isFirst:
			return nil, sentAt, err
		case err.Code == ErrInvalidArgument && (overdueCount > 0 || count == noTasks) && !w.hasOlderNodes:
			w.hasOlderNodes = true
			return nil, sentAt, nil
		}
		w.config.OnError(fmt.Errorf("asking for tasks: %w", err))
		delay := tries.delay(err)
		if err.TryAgain == TryAgainSameRequestID {
			// Until then, the node may still lease a task for the try that was cut off.
			delay = max(delay, time.Until(tries.sentAt.Add(leaseWait)))
		}
		if !sleep(w.leasing, delay) {
			return nil, sentAt, nil
		}
	}
}

func (w *Worker) handlerFor(target Target) Handler {
	handlers, name := w.config.Handlers, ""
	if target.Worker != nil {
		name = target.Worker.Handler
	}
	for _, key := range []string{name, "*"} {
		if handler, ok := handlers[key]; ok {
			return handler
		}
	}
	if name == "" && len(handlers) == 1 {
		return slices.Collect(maps.Values(handlers))[0]
	}
	return func(context.Context, *Job) (any, error) {
		return nil, fmt.Errorf(`this worker has no handler %q: add it, or "*" for all others`, name)
	}
}

func newWorkerID() string {
	host, _ := os.Hostname() // The id is unique without it.
	host = regexp.MustCompile(`[^A-Za-z0-9_.-]`).ReplaceAllString(host, "-")
	return fmt.Sprintf("%s:%d:%s", clip(host, 80), os.Getpid(), rand.Text()[:8])
}
