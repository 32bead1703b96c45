// An application: a set of jobs, and the worker that runs them.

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

// Application owns jobs, their queues and their schedules. Only Name is required. Give it its jobs
// with [Definition.Handle] and the like, and then call Work.
//
// Programs with one Name have to have the same jobs, since each removes the schedules that it lacks.
// To divide the work, use Worker.Queues, or Add for the jobs that another program runs.
type Application struct {
	// Name has 1 to 63 characters of [A-Za-z0-9_.-].
	Name string
	// Client is by default made from [ConfigFromEnv].
	Client *Client
	// Queues have settings. One that only a job names is created with the defaults.
	Queues []Queue
	// Worker has the worker's settings. Its Queues are by default those of all jobs with a handler,
	// and those listed above.
	// Its Handlers run beside the jobs, and its Logger also hears what the application changes.
	Worker WorkerConfig
	// SkipDeclare is for a worker whose key may not change queues and schedules.
	SkipDeclare bool
	// BatchWaitMax shortens the Wait of the jobs' batches, as tests want.
	BatchWaitMax time.Duration

	jobs map[string]*implementation
}

// AnyJob is a [*Definition] with any types.
type AnyJob interface {
	Name() string
	jobOptions() JobOptions
	// ownSchedule returns nil if there is none.
	ownSchedule(id string) (*Schedule, error)
}

func (d *Definition[In, Out]) jobOptions() JobOptions { return d.options }

func (d *Definition[In, Out]) ownSchedule(id string) (*Schedule, error) {
	if d.when == nil {
		return nil, nil
	}
	return d.scheduleOf(id, *d.when, d.input)
}

// implementation is a job with what an application has attached to it.
type implementation struct {
	AnyJob
	newHandler handlerMaker
	onFailure  Handler
}

// handlerMaker is called for each worker, which collects batches of its own.
type handlerMaker func(concurrency int, batchWaitMax time.Duration) (Handler, error)

func (i *implementation) queue() string { return cmp.Or(i.jobOptions().Queue, "default") }

// Add makes jobs part of the application without a handler: their queues and schedules are declared.
// It panics if the application has another job of the same name.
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

// Work is Run until ctx ends or the process gets SIGTERM or SIGINT. A second signal ends the process
// at once, unless the program handles signals too.
func (a *Application) Work(ctx context.Context) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop)
	return a.Run(ctx)
}

// Run declares, and runs jobs until ctx ends; then it stops as [Worker.Run] does, and returns nil.
// It waits for a cluster that is out of reach, and fails if the cluster refuses the declaration.
func (a *Application) Run(ctx context.Context) error {
	declarer, err := a.newDeclarer()
	if err != nil {
		return err
	}
	config, err := a.workerConfig()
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

func (a *Application) workerConfig() (WorkerConfig, error) {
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
	// A queue that a job has left still holds its delayed tasks, retries and schedules.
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
		handlers[name+failureSuffix], handler = job.onFailure, expectingCallback(name, handler)
	}
	handlers[name] = handler
	return err
}
