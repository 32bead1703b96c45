package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/webhook"
)

type session struct {
	name   string
	client *schedd.Client
	worker *schedd.Worker
	server *httptest.Server
	// The mutex is for the race detector, which cannot see that the suite sends the commands that
	// set and use these fields one after the other.
	sync.Mutex
}

var sessions sync.Map

func execute(ctx context.Context, c command) (message, error) {
	if c.Job != "" {
		return producers[c.Job](ctx, jobClient(), c)
	}
	known, _ := sessions.LoadOrStore(c.Session, &session{name: c.Session})
	s := known.(*session)
	s.Lock()
	client, worker, server := s.client, s.worker, s.server
	s.Unlock()
	requestID := schedd.WithRequestID(c.RequestID)
	switch c.Op {
	case "connect":
		return nil, s.connect(c)
	case "startApplication", "stopApplication", "releaseJobs":
		return nil, runApplicationCommand(c)
	case "close":
		if server != nil {
			server.CloseClientConnections()
			server.Listener.Close()
		}
		if worker != nil {
			now, cancel := context.WithCancel(ctx)
			cancel()
			go worker.Shutdown(now)
		}
		client.Close()
	case "createTask":
		return describeTask(client.Tasks.Create(ctx, buildTask(c), requestID))
	case "createBatch":
		_, err := client.Tasks.CreateBatch(ctx, []schedd.Task{buildTask(c), buildTask(c)}, requestID)
		return nil, err
	case "getTask":
		return describeTask(client.Tasks.Get(ctx, c.TaskID))
	case "cancelTask":
		return describeTask(client.Tasks.Cancel(ctx, c.TaskID, requestID, schedd.WithEtag(c.Etag)))
	case "waitTask":
		return describeTask(client.Tasks.Wait(ctx, c.TaskID))
	case "listTasks":
		return listTasks(ctx, client, c)
	case "createSchedule":
		return createSchedule(ctx, client, c)
	case "abort":
		if cancel, ok := calls.Load(c.Call); ok {
			cancel.(context.CancelFunc)()
		}
	case "startWorker":
		return nil, s.startWorker(c)
	case "stopWorker":
		_ = worker.Shutdown(ctx) // Its error only says that handlers had to be aborted.
	case "startReceiver":
		return s.startReceiver(c)
	case "finish":
		finish(c.Run, c.Outcome)
	case "verify":
		return verify(c)
	case "takeStep":
		return message{"value": json.RawMessage(must(protojson.Marshal(takeStep(client, c.Step))))}, nil
	case "writeOutbox":
		return message{"taskIds": writeOutbox(ctx, c.DatabaseURL)}, nil
	case "startOnceWorker":
		go runOnceWorker(client, c.DatabaseURL, c.Role)
	default:
		log.Fatalf("unknown operation %q", c.Op)
	}
	return nil, nil
}

func (s *session) connect(c command) (err error) {
	s.Lock()
	defer s.Unlock()
	s.client, err = schedd.NewClient(c.addSecurity(schedd.Config{
		Endpoints:      c.Rest,
		Namespace:      c.Namespace,
		APIKey:         c.APIKey,
		Timeout:        c.DeadlineMs.duration(),
		AttemptTimeout: c.AttemptTimeoutMs.duration(),
		OnWarning:      func(w schedd.Warning) { s.reportText(w.Message) },
	}))
	return err
}

func buildTask(c command) schedd.Task {
	task := schedd.Task{
		ID: c.TaskID, Target: schedd.ToWorker("job"), Labels: c.Labels, Priority: c.Priority,
		Payload: []byte(c.Payload), ContentType: "text/plain",
	}
	if c.DueMs != 0 {
		task.ScheduleTime = time.UnixMilli(c.DueMs)
	}
	return task
}

func describeTask(task *schedd.Task, err error) (message, error) {
	if err != nil {
		return nil, err
	}
	return message{
		"taskId":  task.ID,
		"state":   trimEnumPrefix(task.State),
		"payload": string(task.Payload),
		"dueMs":   task.ScheduleTime.UnixMilli(),
	}, nil
}

func listTasks(ctx context.Context, client *schedd.Client, c command) (message, error) {
	ids := []string{}
	filter := schedd.TaskFilter{LabelSelector: c.LabelSelector}
	for task, err := range client.Tasks.List(ctx, filter, schedd.ListOptions{PageSize: c.PageSize}) {
		if err != nil {
			return nil, err
		}
		ids = append(ids, task.ID)
	}
	return message{"taskIds": ids}, nil
}

func createSchedule(ctx context.Context, client *schedd.Client, c command) (message, error) {
	schedule, err := client.Schedules.Create(ctx, schedd.Schedule{
		ID:   c.ScheduleID,
		Spec: schedd.ScheduleSpec{Cron: []string{c.Cron}, TimeZone: c.TimeZone},
		Task: schedd.TaskTemplate{Target: schedd.ToWorker("job")},
	}, schedd.WithRequestID(c.RequestID))
	if err != nil {
		return nil, err
	}
	return message{"scheduleId": schedule.ID}, nil
}

func verify(c command) (message, error) {
	verifier, err := webhook.NewVerifier(c.Secrets...)
	if err != nil {
		return nil, errors.Join(webhook.Fault("BAD_SECRET"), err)
	}
	verifier.Now = func() time.Time { return time.UnixMilli(c.NowMs) }
	id, err := verifier.Verify(toHeader(c.Headers), c.BodyBase64)
	return message{"id": id}, err
}

func toHeader(fields map[string]string) http.Header {
	header := http.Header{}
	for name, value := range fields {
		header.Set(name, value)
	}
	return header
}
