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
	workerIDBytesMax   = 128
	// A poll for noTasks leases nothing. It only reports handlers that ignore the end of their
	// context.
	noTasks = -1
	// Polls are short because a stopping worker waits for the one in flight. If it cancelled the
	// poll, a task that is already on its way would lose an attempt.
	leaseWait = 2 * time.Second
	// abortGrace is how long a stopping worker waits for handlers after it has ended their
	// contexts. It then waits as long again to report the handlers that have not returned.
	abortGrace = time.Second
	pauseFirst = time.Millisecond
	pauseMax   = 250 * time.Millisecond
)

// WorkerConfig describes a worker. Only Handlers, or Batches, is required.
type WorkerConfig struct {
	// Handlers maps names to handlers, and "*" matches all other names. If there is only one
	// handler, it also runs tasks that name no handler.
	Handlers map[string]Handler
	// Batches are handlers that take many tasks at once, by name. An item's Input is its payload.
	Batches map[string]BatchHandler[[]byte, any]
	// Queues lists the queues to poll. The default is the queue "default".
	Queues []string
	// Concurrency is how many tasks run at a time. It must be at least the size of each batch. The
	// default is 10.
	Concurrency int
	// LeaseTTL is how long the worker may be unreachable before other workers get its tasks. The
	// worker sends four heartbeats in this time, and at least one every 5 s, from which it also
	// learns of cancellations. The default is 15 s, and the minimum 5 s.
	LeaseTTL time.Duration
	// StopTimeout is how long handlers may continue after Run's context has ended. The default is
	// 30 s.
	StopTimeout time.Duration
	// IdleTimeout makes Run return nil once no pool has had a task for this long, from 1 s to 24 h. An
	// outage begins that time again. By default the worker keeps waiting.
	IdleTimeout time.Duration
	// ID names the worker in the history of its tasks. Default: host, process id and a random part.
	ID string
	// Labels are shown in the list of workers.
	Labels map[string]string
	// Logger also gets what handlers write to [Job.Log]. Default: [slog.Default].
	Logger *slog.Logger
	// OnError receives errors that do not stop the worker, such as a lost node or a handler that
	// ignores its context. An outage is reported once, and again only if its cause changes. It is
	// called from several goroutines. By default it logs a warning to Logger.
	OnError func(error)
	// OnHandlerError receives each error or panic that fails an attempt. The error of a panic has a
	// method Stack() []byte. It is called from several goroutines. By default it logs an error to
	// Logger, with the task, the handler and the stack of a panic.
	OnHandlerError func(job *Job, err error)
}

// logger looks up slog.Default on each call, because a program may set it after the worker has
// started.
func (c *WorkerConfig) logger() *slog.Logger { return guardLogger(cmp.Or(c.Logger, slog.Default())) }

// Worker runs the tasks whose target is a worker. It fails over between nodes and keeps its leases.
type Worker struct {
	client *Client
	config WorkerConfig
	// slots holds a token for each task that is asked for, running or being reported.
	slots    chan struct{}
	lender   *slotLender
	attempts sync.WaitGroup
	hasRun   atomic.Bool
	// runningCount is the number of attempts that hold a slot.
	runningCount atomic.Int32
	// stalled holds a token for each unaccepted result that has given up its slot.
	stalled chan struct{}
	// hasConnected means that a node has answered a poll, and isConnected that it was the latest.
	hasConnected, isConnected atomic.Bool
	// lastFailure is the error of the last poll that failed, or of the application's first declaration.
	lastFailure atomic.Pointer[Error]
	emptyPolls  emptyPolls
	// idle, outage and suspects are shared by all pools of an application.
	idle     *idleWatch
	outage   *outage
	suspects *suspects
	// hasOtherHandlers means that the application has handlers that this worker lacks.
	hasOtherHandlers bool
	// runsBatches means that a handler takes several tasks at once.
	runsBatches bool
	// overdueCount is the number of handlers that keep running although their context has ended.
	overdueCount atomic.Int32

	// A stopping worker ends these stages in order. It stops leasing tasks, ends the handlers'
	// contexts, stops waiting for the handlers, and finally stops sending reports.
	leasing, handling, waiting, reporting stage
	// polling is the stage of the poll in flight, which ends with reporting at the latest.
	polling stage
}

// stage is the context of one of the worker's activities. Calling end stops that activity.
type stage struct {
	context.Context
	end context.CancelCauseFunc
}

func newStage() stage {
	ctx, end := context.WithCancelCause(context.Background())
	return stage{ctx, end}
}

// NewWorker validates the configuration and returns a worker. [Worker.Run] starts it.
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
	config.guardHooks()
	switch {
	case len(config.Handlers)+len(config.Batches) == 0:
		return nil, invalid("Handlers", `are needed: one for each name, or "*" for all`)
	case config.Concurrency < 1 || config.Concurrency > concurrencyMax:
		return nil, invalid("Concurrency", fmt.Sprintf("must be 1 to %d", concurrencyMax))
	case config.LeaseTTL < leaseTTLMin || config.LeaseTTL > leaseTTLMax:
		return nil, invalid("LeaseTTL", "must be 5 seconds to 12 hours")
	case config.IdleTimeout != 0 && (config.IdleTimeout < idleTimeoutMin || config.IdleTimeout > idleTimeoutMax):
		return nil, invalid("IdleTimeout", "must be 1 second to 24 hours")
	}
	if refusal := checkLimit("StopTimeout", config.StopTimeout); refusal != nil {
		return nil, refusal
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
			result, err := batches.run(ctx, job, job.Task.Payload)
			if err == errNoResult {
				return nil, nil
			}
			return result, err
		}
	}
	config.Handlers = handlers
	slots := make(chan struct{}, config.Concurrency)
	return &Worker{
		client: c, config: config, slots: slots,
		idle:    &idleWatch{},
		lender:  &slotLender{tokens: slots, keepers: map[string]bool{}},
		stalled: make(chan struct{}, config.Concurrency),
		outage:  &outage{}, suspects: &suspects{}, runsBatches: len(config.Batches) > 0,
		leasing: newStage(), handling: newStage(), waiting: newStage(), reporting: newStage(),
		polling: newStage(),
	}, nil
}

// Run takes tasks until ctx ends, Shutdown is called or the IdleTimeout is over. It then lets running
// handlers finish, reports their outcomes and returns nil. Handlers inherit the values of ctx, but
// not its cancellation.
//
// Run keeps trying during an outage. It fails only if the cluster refuses its first request, as it
// does for an invalid key. A worker can be run only once.
func (w *Worker) Run(ctx context.Context) error {
	if w.hasRun.Swap(true) {
		return errors.New("schedd: this worker has run already; make a new one")
	}
	defer surviveBrokenOutput()()
	defer w.reporting.end(nil)
	context.AfterFunc(w.reporting, func() { w.polling.end(nil) })
	defer context.AfterFunc(ctx, func() {
		if count := w.runningCount.Load(); count > 0 {
			const message = "schedd worker is stopping: its running jobs are handed back unless they end in time"
			w.config.logger().Info(message, "jobs", count, "timeout", w.config.StopTimeout)
		}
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

// Shutdown stops the worker gracefully, and gives handlers until ctx ends to finish. After that it
// cancels their contexts, which does not use up an attempt, and returns the error of ctx.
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
	// A task that is handed back is due at once, and a node that has not noticed a hang-up yet would
	// lease it to our own poll. So that poll stays open, and releases what it gets.
	if w.runningCount.Load() == 0 {
		w.polling.end(nil)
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
		assignments, sentAt, err := w.lease(w.polling, poll{count, leaseWait, newRequestID(), isFirst})
		if err != nil {
			return err
		}
		for i, assignment := range assignments {
			attempt := w.newAttempt(assignment, sentAt)
			w.attempts.Go(func() {
				// A retried poll returns the tasks that all its tries have leased, which can be
				// more than there are slots for.
				if i >= count {
					attempt.release()
					return
				}
				w.runSlot(values, attempt)
			})
		}
		for range count - len(assignments) {
			w.lender.freeToken()
		}
		// Back off if a poll returns early and empty, as it does on a node that is stopping. The
		// first pauses are short, because a test cluster also ends polls whenever its clock moves,
		// and then waits for the next poll.
		if len(assignments) > 0 || time.Since(sentAt) > leaseWait/2 {
			pause = 0
			continue
		}
		pause = min(max(2*pause, pauseFirst), pauseMax)
		sleep(w.leasing, pause)
	}
}

// takeSlots waits for free slots, takes them and returns their number. It returns 0 if the worker
// is stopping, and noTasks if no slot is free but overdue handlers have to be reported.
func (w *Worker) takeSlots() int {
	for hasSlot := false; !hasSlot && w.leasing.Err() == nil; {
		select {
		case w.slots <- struct{}{}:
			hasSlot = true
		case <-w.leasing.Done():
		case <-time.After(leaseWait):
			if w.overdueCount.Load() > 0 {
				return noTasks
			}
		}
	}
	if w.leasing.Err() != nil {
		return 0
	}
	for count := 1; count < leaseTasksMax; count++ {
		select {
		case w.slots <- struct{}{}:
		default:
			return count
		}
	}
	return leaseTasksMax
}

// poll is a request for up to count tasks.
type poll struct {
	count     int
	wait      time.Duration
	requestID string
	// isFirst means that a refusal ends the worker.
	isFirst bool
}

func (w *Worker) buildPoll(p poll) *request {
	fields := object{
		"workerId": w.config.ID, "queues": w.config.Queues, "labels": w.config.Labels,
		"maxTasks": p.count, "wait": p.wait, "leaseTtl": w.config.LeaseTTL, "reportsTimeouts": true,
	}
	if w.config.Handlers["*"] == nil {
		fields["handlers"] = slices.Sorted(maps.Keys(w.config.Handlers))
	}
	if count := w.overdueCount.Load(); count > 0 {
		fields["overdueCount"] = count
	}
	r := w.client.newRequest(http.MethodPost, "tasks:lease", fields, WithRequestID(p.requestID))
	r.wait = p.wait
	return r
}

// lease makes one long poll, and retries it under the same request id until it is answered. The
// node then also returns tasks whose earlier response was lost. sentAt is when the last try began.
func (w *Worker) lease(ctx context.Context, p poll) (_ []assignment, sentAt time.Time, _ error) {
	r := w.buildPoll(p)
	tries := w.client.newTries()
	for {
		var answer struct {
			Assignments  []assignment
			MayMissTasks bool
		}
		err := tries.next(ctx, r, &answer)
		isWhole := err == nil && !answer.MayMissTasks && time.Since(tries.sentAt) < p.wait+lateAnswer
		w.notePoll(isWhole && len(answer.Assignments) == 0)
		if err != nil {
			w.lastFailure.Store(err)
		}
		w.isConnected.Store(err == nil)
		switch {
		case err == nil:
			w.hasConnected.Store(true)
			w.outage.end(tries)
			return answer.Assignments, tries.sentAt, nil
		case w.leasing.Err() != nil:
			return nil, sentAt, nil
		case err.TryAgain == TryAgainNo && p.isFirst:
			return nil, sentAt, err
		}
		if w.outage.record(err) {
			w.config.OnError(fmt.Errorf("asking for tasks: %w", err))
		}
		delay := tries.delay(err)
		if err.TryAgain == TryAgainSameRequestID {
			// Wait out the lost poll. Until it ends, its node may still lease a task that an
			// earlier retry would miss.
			delay = max(delay, time.Until(tries.sentAt.Add(leaseWait)))
		}
		if !sleep(w.leasing, delay) {
			return nil, sentAt, nil
		}
	}
}

func (w *Worker) findHandler(target Target) Handler {
	handlers, name := w.config.Handlers, ""
	if target.Worker != nil {
		name = target.Worker.Handler
	}
	for _, key := range []string{name, "*"} {
		if handler, ok := handlers[key]; ok {
			return handler
		}
	}
	if name == "" && len(handlers) == 1 && !w.hasOtherHandlers {
		return slices.Collect(maps.Values(handlers))[0]
	}
	return func(context.Context, *Job) (any, error) {
		return nil, fmt.Errorf(`this worker has no handler %q: add it, or "*" for all others`, name)
	}
}

func newWorkerID() string {
	host, _ := os.Hostname() // The id is unique without it.
	host = regexp.MustCompile(`[^A-Za-z0-9_.-]`).ReplaceAllString(host, "-")
	return fmt.Sprintf("%s:%d:%s", truncate(host, 80), os.Getpid(), rand.Text()[:8])
}
