// This file defines Application, which holds a set of jobs and runs a worker for them.

package schedd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"
)

// Application owns a set of jobs, with their queues and schedules. Only Name is required. Register
// jobs with [Definition.Handle] or one of its variants, and then call Work.
//
// All programs with the same Name must register the same jobs, because each deletes the schedules
// that it does not know. To divide the work, set Worker.Queues, or use Add for the jobs that
// another program runs.
type Application struct {
	// Name has 1 to 63 characters of [A-Za-z0-9_.-].
	Name string
	// Client defaults to a client configured by [ConfigFromEnv].
	Client *Client
	// Queues lists queues with their settings. Any other queue that a job names is created with the
	// default settings.
	Queues []Queue
	// Worker configures the worker. Its Queues default to the queues above plus those of all jobs
	// with a handler. Its Handlers run in addition to the jobs. Its Logger also receives the
	// changes that the application makes to queues and schedules.
	Worker WorkerConfig
	// SkipDeclare leaves the cluster's queues and schedules unchanged. Set it if the worker's API
	// key may not change them.
	SkipDeclare bool
	// BatchWaitMax caps the Wait of all batch handlers, which speeds up tests.
	BatchWaitMax time.Duration

	jobs map[string]*implementation
}

// AnyJob is a [*Definition] with any types.
type AnyJob interface {
	Name() string
	jobOptions() JobOptions
	// buildOwnSchedule returns the schedule that was set with Scheduled, or nil.
	buildOwnSchedule(id string) (*Schedule, error)
}

func (d *Definition[In, Out]) jobOptions() JobOptions { return d.options }

func (d *Definition[In, Out]) buildOwnSchedule(id string) (*Schedule, error) {
	if d.when == nil {
		return nil, nil
	}
	return d.buildSchedule(id, *d.when, d.input)
}

// implementation is a job together with the handlers that an application has registered for it.
type implementation struct {
	AnyJob
	newHandler handlerMaker
	onFailure  Handler
}

// handlerMaker builds a job's handler. Each worker calls it, because workers do not share batches.
type handlerMaker func(concurrency int, batchWaitMax time.Duration) (Handler, error)

func (i *implementation) queue() string { return cmp.Or(i.jobOptions().Queue, "default") }

// Add registers jobs without a handler, so that their queues and schedules are declared. It panics
// if the application has another job of the same name.
func (a *Application) Add(jobs ...AnyJob) {
	for _, job := range jobs {
		a.add(job)
	}
}

func (a *Application) add(job AnyJob) *implementation {
	if a.jobs == nil {
		a.jobs = map[string]*implementation{}
	}
	own := cmp.Or(a.jobs[job.Name()], &implementation{AnyJob: job})
	if own.AnyJob != job {
		panic(fmt.Sprintf("schedd: the application %s has two jobs named %s: rename one", a.Name, job.Name()))
	}
	a.jobs[job.Name()] = own
	return own
}

func (a *Application) implement(job AnyJob, newHandler handlerMaker) {
	own := a.add(job)
	if own.newHandler != nil {
		panic(fmt.Sprintf("schedd: the job %s has two handlers", job.Name()))
	}
	own.newHandler = newHandler
}

// Work calls Run, and also stops at SIGTERM or SIGINT. A second signal ends the process at once,
// unless the program handles signals itself.
func (a *Application) Work(ctx context.Context) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop)
	return a.Run(ctx)
}

// Run declares the queues and schedules, and runs jobs until ctx ends. It then stops like
// [Worker.Run] and returns nil. It waits if the cluster is unreachable, and fails if the cluster
// refuses the declaration.
func (a *Application) Run(ctx context.Context) error {
	declarer, err := a.newDeclarer()
	if err != nil {
		return err
	}
	config, err := a.buildWorkerConfig()
	if err != nil {
		return err
	}
	config.Labels["schedd/application"], config.Labels["schedd/revision"] = a.Name, declarer.revision
	worker, err := declarer.client.NewWorker(config)
	if err != nil {
		return err
	}
	if a.SkipDeclare {
		return worker.Run(ctx)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := declarer.start(ctx); err != nil || ctx.Err() != nil {
		return err
	}
	return worker.Run(ctx)
}

func (a *Application) buildWorkerConfig() (WorkerConfig, error) {
	config := a.Worker
	config.Handlers, config.Labels = map[string]Handler{}, map[string]string{}
	maps.Copy(config.Handlers, a.Worker.Handlers)
	maps.Copy(config.Labels, a.Worker.Labels)
	var served []string
	if len(config.Handlers)+len(config.Batches) > 0 {
		if served = slices.Clone(config.Queues); len(served) == 0 {
			served = []string{"default"}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(a.jobs)) {
		job := a.jobs[name]
		isChosen := len(config.Queues) == 0 || slices.Contains(config.Queues, job.queue())
		if !isChosen || job.newHandler == nil && job.onFailure == nil {
			continue
		}
		if err := a.attach(job, config.Handlers); err != nil {
			return config, err
		}
		served = append(served, job.queue())
	}
	// Also poll listed queues that no job uses. After a job has moved to another queue, the old one
	// still holds its delayed tasks, retries and scheduled runs.
	for _, queue := range a.Queues {
		if len(served) > 0 && (len(config.Queues) == 0 || slices.Contains(config.Queues, queue.ID)) {
			served = append(served, queue.ID)
		}
	}
	for _, queue := range config.Queues {
		if !slices.Contains(served, queue) {
			return config, invalid("Worker.Queues", fmt.Sprintf("no job with a handler is in %q", queue))
		}
	}
	if len(served) == 0 {
		return config, invalid("Application", "has no job to run: call Handle of a job first")
	}
	slices.Sort(served)
	config.Queues = slices.Compact(served)
	return config, nil
}

func (a *Application) attach(job *implementation, handlers map[string]Handler) error {
	name := job.Name()
	switch {
	case handlers[name] != nil || handlers[name+failureSuffix] != nil:
		return invalid("Worker.Handlers", fmt.Sprintf("%q is also a job: leave one out", name))
	case job.newHandler == nil:
		return invalid(name, "has only a failure handler: call its Handle too")
	case job.jobOptions().HasFailureHandler && job.onFailure == nil:
		return invalid(name, "is defined with HasFailureHandler: call its OnFailure too")
	}
	concurrency := cmp.Or(a.Worker.Concurrency, defaultConcurrency)
	handler, err := job.newHandler(concurrency, cmp.Or(a.BatchWaitMax, math.MaxInt64))
	if job.onFailure != nil {
		handlers[name+failureSuffix], handler = job.onFailure, warnIfCallbackMissing(name, handler)
	}
	handlers[name] = handler
	return err
}
