// Command jobprogram lets the conformance suite for jobs use this client.
// clients/conformance/jobs/README.md describes its jobs and commands.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"regexp"
	"sync"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

// command has the fields of all operations.
type command struct {
	Breaks                     bool
	ID, Lines, Tolerate        int
	Op, Job, TaskID, IfExists  string
	ScheduleID, Cron, TimeZone string
	InMs, TimeoutMs            time.Duration
	Labels                     map[string]string
	// The type of inputs depends on the job, so they are read from the whole line later.
	line json.RawMessage
}

type message map[string]any

var output sync.Mutex

func say(m message) {
	output.Lock()
	defer output.Unlock()
	exitAt(json.NewEncoder(os.Stdout).Encode(m))
}

func exitAt(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	if os.Args[len(os.Args)-1] == "work" {
		exitAt(newApplication().Work(context.Background()))
		return
	}
	client, err := schedd.NewClient(schedd.ConfigFromEnv())
	exitAt(err)
	jobs := map[string]producer{
		"add": producerOf(add), "later": producerOf(later), "repeat": producerOf(repeat), "ping": producerOf(ping),
		"charge": producerOf(charge), "report": producerOf(report), "double": producerOf(double),
		"list": producerOf(list), "minus": producerOf(minus), "fan": producerOf(fan), "gather": producerOf(gather),
		"hold": producerOf(hold),
	}
	for input := json.NewDecoder(os.Stdin); ; {
		var c command
		if err = input.Decode(&c.line); errors.Is(err, io.EOF) {
			return
		}
		exitAt(errors.Join(err, json.Unmarshal(c.line, &c)))
		go func() {
			if result, err := jobs[c.Job](context.Background(), client, c); err != nil {
				say(message{"id": c.ID, "error": describe(err)})
			} else {
				say(message{"id": c.ID, "ok": result})
			}
		}()
	}
}

type producer func(context.Context, *schedd.Client, command) (message, error)

func producerOf[In, Out any](job *schedd.Definition[In, Out]) producer {
	return func(ctx context.Context, client *schedd.Client, c command) (message, error) {
		var typed struct {
			Input  In
			Inputs []In
		}
		exitAt(json.Unmarshal(c.line, &typed))
		switch c.Op {
		case "enqueue":
			options := schedd.EnqueueOptions{ID: c.TaskID, In: c.InMs * time.Millisecond, Labels: c.Labels}
			options.IfExists = map[string]schedd.IfExists{"keep": schedd.IfExistsKeep, "replace": schedd.IfExistsReplace}[c.IfExists]
			handle, err := job.Enqueue(ctx, client, typed.Input, options)
			if err != nil {
				return nil, err
			}
			return message{"taskId": handle.ID}, nil
		case "enqueueMany":
			handles, err := job.EnqueueMany(ctx, client, typed.Inputs)
			var ids []string
			for i := 0; err == nil && i < len(handles); i++ {
				ids = append(ids, handles[i].ID)
			}
			return message{"taskIds": ids}, err
		case "group":
			return enqueueGroup(ctx, client, job, typed.Inputs, c)
		case "schedule":
			_, err := job.Schedule(ctx, client, c.ScheduleID, schedd.When{Cron: c.Cron, TimeZone: c.TimeZone}, typed.Input)
			return message{}, err
		case "unschedule":
			return message{}, job.Unschedule(ctx, client, c.ScheduleID)
		case "cancel":
			isCancelled, err := job.ByID(client, c.TaskID).Cancel(ctx)
			return message{"cancelled": isCancelled}, err
		case "result":
			return result(ctx, job.ByID(client, c.TaskID), c.TimeoutMs*time.Millisecond)
		case "watch":
			return watch(ctx, job.ByID(client, c.TaskID), c.Lines)
		}
		return nil, errors.New("no such operation: " + c.Op)
	}
}

func result[Out any](ctx context.Context, handle *schedd.JobHandle[Out], timeout time.Duration) (message, error) {
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	value, err := handle.Result(ctx)
	if _, isNone := any(value).(schedd.None); isNone {
		return message{}, err
	}
	return message{"value": value}, err
}

func watch[Out any](ctx context.Context, handle *schedd.JobHandle[Out], lineCount int) (message, error) {
	seen, lines := message{}, []message{}
	for update, err := range handle.Watch(ctx) {
		if err != nil {
			return nil, err
		}
		for _, line := range update.Lines {
			lines = append(lines, message{"level": short(line.Level), "message": line.Message})
		}
		seen["state"], seen["lines"] = short(update.Task.State), lines
		if p := update.Progress(); p != (schedd.Progress{}) {
			seen["progress"] = message{"done": p.Done, "total": p.Total, "message": p.Message}
		}
		if seen["progress"] != nil && len(lines) >= lineCount {
			break
		}
	}
	return seen, nil
}

func describe(err error) message {
	if failed := (*schedd.JobFailed)(nil); errors.As(err, &failed) {
		return message{
			"code": "JOB_FAILED", "message": err.Error(), "errorType": failed.ErrorType,
			"state": short(failed.State), "endReason": short(failed.EndReason),
		}
	}
	refusal := &schedd.Error{}
	errors.As(err, &refusal)
	return message{"code": refusal.Code, "message": err.Error()}
}

var enumPrefix = regexp.MustCompile(`^(TASK_STATE|END_REASON|LOG_LEVEL)_`)

func short[Name ~string](name Name) string { return enumPrefix.ReplaceAllString(string(name), "") }
