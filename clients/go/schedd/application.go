// This file defines Application, which holds a set of jobs and runs a worker for them.

package schedd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"syscall"
	"time"
)

// Application owns a set of jobs, with their queues and schedules. Only Name is required. Register
// jobs with [Definition.Handle] or one of its variants, and then call Work.
//
// All programs with the same Name must register the same jobs, because each removes the jobs and
// schedules that it does not know. To divide the work, set Worker.Queues, or use Add for the jobs that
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
	// changes that the application makes to the cluster.
	Worker WorkerConfig
	// SkipDeclare leaves the cluster's jobs, queues and schedules unchanged. Set it if the worker's
	// API key may not change them.
	SkipDeclare bool
	// BatchWaitMax caps the Wait of all batch handlers, which speeds up tests.
	BatchWaitMax time.Duration
	// QueueConcurrency gives the named queues slots of their own, in addition to Worker.Concurrency,
	// which serves all other queues. Use it so that slow jobs cannot hold up the others.
	QueueConcurrency map[string]int
	// JobConcurrency does the same for the named jobs. A job's entry wins over that of its queue.
	JobConcurrency map[string]int
	// Middleware wraps every call of a job's function or failure handler. The first is the outermost.
	Middleware []Middleware
	// Defaults apply to each job that does not set the option itself.
	Defaults JobDefaults
	// HealthAddress, such as ":8080", is where Run serves /healthz and /readyz. By default it serves
	// nothing.
	HealthAddress string
	// Version tells this build's workers from others, so that a payload which one version cannot read
	// is offered to the other. Workers with different input types count as different anyway. The
	// default is SCHEDD_APP_VERSION, or else the commit that the program was built from.
	Version string

	jobs map[string]*implementation
}

// JobDefaults are the options that an application can set for all its jobs. Producers do not know
// them, so Retry and Timeout reach the tasks through the declaration.
type JobDefaults struct {
	Retry   RetryPolicy
	Timeout time.Duration
	RetryOn func(error) bool
}

// applyTo fills in the options that a job has left unset.
func (d JobDefaults) applyTo(template *TaskTemplate) {
	retry := d.Retry
	override(&retry, template.RetryPolicy)
	template.RetryPolicy, template.AttemptTimeout = retry, cmp.Or(template.AttemptTimeout, d.Timeout)
}

// AnyJob is a [*Definition] with any types.
type AnyJob interface {
	Name() string
	jobOptions() JobOptions
	// buildPolicy returns the fields that all tasks of the job share.
	buildPolicy() TaskTemplate
	// buildInputSchema returns the JSON Schema of the input, or "" if the job takes none.
	buildInputSchema() string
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
	newHandler        handlerMaker
	newFailureHandler func(jobSetup) Handler
	// batchSize is the number of slots that one call of the handler can need.
	batchSize int
}

// handlerMaker builds a job's handler. Each pool calls it, because pools do not share batches.
type handlerMaker func(jobSetup) (Handler, error)

func (i *implementation) queue() string { return cmp.Or(i.jobOptions().Queue, "default") }

// listJobs returns the jobs in the order of their names.
func (a *Application) listJobs() (jobs []*implementation) {
	for _, name := range slices.Sorted(maps.Keys(a.jobs)) {
		jobs = append(jobs, a.jobs[name])
	}
	return jobs
}

// Add registers jobs without a handler, so that they are declared with their schedules. It panics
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

func (a *Application) implement(job AnyJob, batchSize int, newHandler handlerMaker) {
	own := a.add(job)
	if own.newHandler != nil {
		panic(fmt.Sprintf("schedd: the job %s has two handlers", job.Name()))
	}
	own.newHandler, own.batchSize = newHandler, batchSize
}

// Signals closer together than this count as one. A terminal signals the whole process group, and a
// wrapper process may forward the same signal again.
const signalDebounce = 2 * time.Second

// Work calls Run, and also stops at SIGTERM or SIGINT. A further signal, at least two seconds later,
// ends the process at once, unless the program handles signals itself.
func (a *Application) Work(ctx context.Context) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, func() { time.AfterFunc(signalDebounce, stop) })
	return a.Run(ctx)
}

// Run declares the jobs, queues and schedules, and runs jobs until ctx ends or Worker.IdleTimeout
// is over. It then stops like [Worker.Run] and returns nil. It waits if the cluster is unreachable,
// and fails if the cluster refuses the declaration.
func (a *Application) Run(ctx context.Context) error {
	defer surviveBrokenOutput()()
	declarer, err := a.newDeclarer()
	if err != nil {
		return err
	}
	workers, err := a.buildWorkers(declarer.client, a.buildLabels(declarer.revision))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if a.HealthAddress != "" {
		server, err := serveHealth(ctx, a.HealthAddress, workers)
		if err != nil {
			return err
		}
		defer server.Close()
	}
	if !a.SkipDeclare {
		if err := declarer.start(ctx, workers); err != nil || ctx.Err() != nil {
			return err
		}
	}
	return runWorkers(ctx, workers)
}

func (a *Application) buildLabels(revision string) map[string]string {
	labels := map[string]string{}
	maps.Copy(labels, a.Worker.Labels)
	labels["schedd/application"], labels["schedd/revision"] = a.Name, revision
	labels["schedd/steps"] = "2"
	if version := cmp.Or(a.Version, os.Getenv("SCHEDD_APP_VERSION"), findBuildCommit()); version != "" {
		labels["schedd/version"] = version
	}
	return labels
}

// findBuildCommit returns "" unless the program was built in a checkout.
func findBuildCommit() string {
	if build, ok := debug.ReadBuildInfo(); ok {
		for _, setting := range build.Settings {
			if setting.Key == "vcs.revision" {
				return setting.Value
			}
		}
	}
	return ""
}
