// This file divides an application's work into pools. A pool is an ordinary worker with slots of
// its own, so it asks only for tasks that it can start, and slow jobs cannot take the slots of
// others.

package schedd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"sync"
)

// pool says which tasks one worker of an application takes.
type pool struct {
	// name is appended to the worker's id. It is empty for the main pool.
	name        string
	concurrency int
	queues      []string
	jobs        []*implementation
	// hasPlainHandlers means that the pool also runs Worker.Handlers and Worker.Batches.
	hasPlainHandlers bool
}

// buildWorkers returns a worker for each pool that has work. They all get the given labels.
func (a *Application) buildWorkers(client *Client, labels map[string]string) (workers []*Worker, _ error) {
	jobs, queues, err := a.chooseWork()
	if err != nil {
		return nil, err
	}
	pools, err := a.planPools(jobs, queues)
	if err != nil {
		return nil, err
	}
	warnings := map[*implementation]*sync.Once{}
	handlerCount := len(a.Worker.Handlers) + len(a.Worker.Batches)
	for _, job := range jobs {
		warnings[job] = &sync.Once{}
		handlerCount++
	}
	for _, one := range pools {
		config, err := a.buildWorkerConfig(one, warnings)
		if err != nil {
			return nil, err
		}
		if len(config.Queues) == 0 || len(config.Handlers)+len(config.Batches) == 0 {
			continue
		}
		config.Labels = labels
		worker, err := client.NewWorker(config)
		if err != nil {
			return nil, err
		}
		// A task that names no handler must not go to a job just because it is alone in its pool.
		worker.hasOtherHandlers = handlerCount > 1
		for _, job := range one.jobs {
			if job.batchSize > 1 && config.Handlers[job.Name()] != nil {
				worker.runsBatches = true
			}
		}
		workers = append(workers, worker)
	}
	idle := &idleWatch{pools: workers}
	for _, worker := range workers {
		worker.outage, worker.suspects = workers[0].outage, workers[0].suspects
		worker.idle = idle
		if len(workers) > 1 {
			worker.config.Labels["schedd/pools"] = strconv.Itoa(len(workers))
		}
	}
	return workers, nil
}

// chooseWork returns the jobs that this process runs, and the queues that it polls.
func (a *Application) chooseWork() (jobs []*implementation, served []string, _ error) {
	chosen := a.Worker.Queues
	isChosen := func(queue string) bool { return len(chosen) == 0 || slices.Contains(chosen, queue) }
	if len(a.Worker.Handlers)+len(a.Worker.Batches) > 0 {
		if served = slices.Clone(chosen); len(served) == 0 {
			served = []string{"default"}
		}
	}
	for _, job := range a.listJobs() {
		if !isChosen(job.queue()) || job.newHandler == nil && job.newFailureHandler == nil {
			continue
		}
		if err := a.checkHandlers(job); err != nil {
			return nil, nil, err
		}
		jobs, served = append(jobs, job), append(served, job.queue())
	}
	// Also poll listed queues that no job uses. After a job has moved to another queue, the old one
	// still holds its delayed tasks, retries and scheduled runs.
	for _, queue := range a.Queues {
		if len(served) > 0 && isChosen(queue.ID) {
			served = append(served, queue.ID)
		}
	}
	for _, queue := range chosen {
		if !slices.Contains(served, queue) {
			return nil, nil, invalid("Worker.Queues", fmt.Sprintf("no job with a handler is in %q", queue))
		}
	}
	if len(served) == 0 {
		return nil, nil, invalid("Application", "has no job to run: call Handle of a job first")
	}
	slices.Sort(served)
	return jobs, slices.Compact(served), nil
}

func (a *Application) checkHandlers(job *implementation) error {
	switch name := job.Name(); {
	case a.Worker.Handlers[name] != nil || a.Worker.Handlers[name+failureSuffix] != nil:
		return invalid("Worker.Handlers", fmt.Sprintf("%q is also a job: leave one out", name))
	case job.newHandler == nil:
		return invalid(name, "has only a failure handler: call its Handle too")
	case job.jobOptions().HasFailureHandler && job.newFailureHandler == nil:
		return invalid(name, "is defined with HasFailureHandler: call its OnFailure too")
	}
	return nil
}

// planPools returns the main pool, and one for each entry of QueueConcurrency and JobConcurrency. A
// job's own pool takes its tasks from all queues.
func (a *Application) planPools(jobs []*implementation, queues []string) ([]pool, error) {
	names := make([]string, len(jobs))
	for i, job := range jobs {
		names[i] = job.Name()
	}
	err := cmp.Or(checkPoolSizes("QueueConcurrency", a.QueueConcurrency, queues), checkPoolSizes("JobConcurrency", a.JobConcurrency, names))
	if err != nil {
		return nil, err
	}
	main := pool{concurrency: cmp.Or(a.Worker.Concurrency, defaultConcurrency), hasPlainHandlers: true}
	var others []pool
	for _, job := range jobs {
		if size, ok := a.JobConcurrency[job.Name()]; ok {
			others = append(others, pool{":job:" + job.Name(), size, queues, []*implementation{job}, false})
		} else {
			main.jobs = append(main.jobs, job)
		}
	}
	for _, queue := range queues {
		if size, ok := a.QueueConcurrency[queue]; ok {
			others = append(others, pool{":queue:" + queue, size, []string{queue}, main.jobs, true})
		} else {
			main.queues = append(main.queues, queue)
		}
	}
	if len(others) > 0 && a.Worker.Handlers["*"] != nil {
		return nil, invalid("Worker.Handlers", `has "*", which would also take the tasks of other pools: name its handlers, or run it in a worker of its own`)
	}
	return append(others, main), nil
}

func checkPoolSizes(field string, sizes map[string]int, served []string) error {
	for _, name := range slices.Sorted(maps.Keys(sizes)) {
		if !slices.Contains(served, name) {
			return invalid(field, fmt.Sprintf("has %q, but this worker serves only %q", name, served))
		}
		if sizes[name] < 1 || sizes[name] > concurrencyMax {
			return invalid(fmt.Sprintf("%s[%q]", field, name), fmt.Sprintf("must be 1 to %d", concurrencyMax))
		}
	}
	return nil
}

func (a *Application) buildWorkerConfig(p pool, warnings map[*implementation]*sync.Once) (WorkerConfig, error) {
	config := a.Worker
	config.Queues, config.Concurrency, config.Handlers = p.queues, p.concurrency, map[string]Handler{}
	config.ID = extendID(cmp.Or(config.ID, newWorkerID()), p.name, workerIDBytesMax)
	if p.hasPlainHandlers && len(p.queues) > 0 {
		maps.Copy(config.Handlers, a.Worker.Handlers)
	} else {
		config.Batches = nil
	}
	for _, job := range p.jobs {
		// A batch has to fit only the pool that serves its job's own queue. Other pools leave it out.
		if job.batchSize > p.concurrency && !slices.Contains(p.queues, job.queue()) {
			continue
		}
		setup := jobSetup{p.concurrency, cmp.Or(a.BatchWaitMax, math.MaxInt64), a.Middleware, job.jobOptions().RetryOn, warnings[job]}
		if setup.retryOn == nil {
			setup.retryOn = a.Defaults.RetryOn
		}
		handler, err := job.newHandler(setup)
		if err != nil {
			return config, err
		}
		if job.newFailureHandler != nil {
			config.Handlers[job.Name()+failureSuffix] = job.newFailureHandler(setup)
			handler = warnIfCallbackMissing(job.Name(), handler)
		}
		config.Handlers[job.Name()] = handler
	}
	return config, nil
}

// runWorkers runs the workers until ctx ends. If the cluster refuses one, the others stop too.
func runWorkers(ctx context.Context, workers []*Worker) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ended := make(chan error)
	for _, worker := range workers {
		go func() { ended <- worker.Run(ctx) }()
	}
	var first error
	for range workers {
		first = cmp.Or(first, <-ended)
		cancel()
	}
	return first
}
