package main

import (
	"cmp"
	"context"
	"errors"
	"net/http/httptest"
	"sync"
	"sync/atomic"

	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/webhook"
)

type outcome struct {
	Type, Text string
	DelayMs    millis
	Status     int
	Headers    map[string]string
}

var (
	runCount atomic.Int32
	// runs maps the number of a handler's call to the channel for its outcome.
	runs   sync.Map
	causes = map[error]string{
		schedd.ErrTaskCancelled:   "CANCELLED",
		schedd.ErrAttemptTimedOut: "TIMED_OUT",
		schedd.ErrLeaseLost:       "LEASE_LOST",
		schedd.ErrWorkerStopped:   "WORKER_STOPPED",
		schedd.ErrRunReplaced:     "REPLACED",
		schedd.ErrRunTerminated:   "TERMINATED",
	}
)

func finish(run int, with outcome) {
	waiting, _ := runs.Load(run)
	waiting.(chan outcome) <- with
}

// handle announces the call of a handler, and waits for its outcome.
func (s *session) handle(ctx context.Context, started message) outcome {
	run, waiting := int(runCount.Add(1)), make(chan outcome, 1)
	runs.Store(run, waiting)
	started["event"], started["session"], started["run"] = "started", s.name, run
	writeMessage(started)
	defer context.AfterFunc(ctx, func() {
		writeMessage(message{"event": "aborted", "session": s.name, "run": run, "cause": causes[context.Cause(ctx)]})
	})()
	return <-waiting
}

func (s *session) startWorker(c command) (err error) {
	s.Lock()
	defer s.Unlock()
	s.worker, err = s.client.NewWorker(schedd.WorkerConfig{
		Handlers:       map[string]schedd.Handler{"job": s.runJob, "unaware": s.runUnaware},
		Concurrency:    c.Concurrency,
		LeaseTTL:       c.LeaseTTLMs.duration(),
		OnError:        func(err error) { s.reportText(err.Error()) },
		Queues:         []string{cmp.Or(c.Queue, "default")},
		OnHandlerError: func(*schedd.Job, error) {},
	})
	if err == nil {
		go s.worker.Run(context.Background())
	}
	return err
}

func (s *session) reportText(text string) {
	writeMessage(message{"event": "said", "session": s.name, "text": text})
}

func (s *session) runUnaware(_ context.Context, job *schedd.Job) (any, error) {
	return s.runJob(context.Background(), job)
}

func (s *session) runJob(ctx context.Context, job *schedd.Job) (any, error) {
	o := s.handle(ctx, message{
		"taskId": job.Task.ID, "payload": string(job.Task.Payload),
		"attempt": job.Attempt, "lastAttempt": job.LastAttempt, "fencingToken": job.FencingToken,
	})
	switch o.Type {
	case "throw":
		return nil, errors.New(o.Text)
	case "permanent":
		return nil, schedd.Permanent(errors.New(o.Text))
	case "retryAfter":
		return nil, schedd.RetryAfter(o.DelayMs.duration(), errors.New(o.Text))
	case "snooze":
		return nil, schedd.Snooze(o.DelayMs.duration())
	}
	return o.Text, nil
}

func (s *session) startReceiver(c command) (message, error) {
	receiver, err := webhook.NewReceiver(webhook.Config{
		Secrets: c.Secrets,
		Store:   &webhook.MemoryStore{},
		Handler: s.receive,
		Wait:    c.WaitMs.duration(),
		OnError: func(string, error) {},
	})
	if err != nil {
		return nil, err
	}
	s.Lock()
	defer s.Unlock()
	s.server = httptest.NewServer(receiver)
	return message{"url": s.server.URL}, nil
}

func (s *session) receive(ctx context.Context, d *webhook.Delivery) (*webhook.Response, error) {
	var awaited []int
	if a := d.Awaited; a != nil {
		awaited = []int{a.Completed, a.Failed, a.Cancelled, a.Unfinished}
	}
	o := s.handle(ctx, message{
		"taskId": d.ID, "payload": string(d.Body), "attempt": d.Attempt, "fencingToken": d.FencingToken,
		"awaited": awaited,
	})
	if o.Type != "respond" {
		return nil, errors.New(o.Text)
	}
	return &webhook.Response{Status: o.Status, Header: toHeader(o.Headers), Body: []byte(o.Text)}, nil
}
