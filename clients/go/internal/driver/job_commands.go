// This file runs the commands that enqueue and follow the jobs of jobs.go and job_groups.go.

package main

import (
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"sync"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

// jobClient is configured by the environment, like the client of an application.
var jobClient = sync.OnceValue(func() *schedd.Client { return must(schedd.NewClient(schedd.ConfigFromEnv())) })

var producers = map[string]producer{
	"add": newProducer(add), "later": newProducer(later), "repeat": newProducer(repeat), "ping": newProducer(ping),
	"charge": newProducer(charge), "report": newProducer(report), "double": newProducer(double),
	"list": newProducer(list), "minus": newProducer(minus), "fan": newProducer(fan), "gather": newProducer(gather),
	"hold": newProducer(hold),
}

type producer func(context.Context, *schedd.Client, command) (message, error)

func newProducer[In, Out any](job *schedd.Definition[In, Out]) producer {
	return func(ctx context.Context, client *schedd.Client, c command) (message, error) {
		input, inputs := decodeInput[In](c.Input), decodeInput[[]In](c.Inputs)
		switch c.Op {
		case "enqueue":
			options := schedd.EnqueueOptions{ID: c.TaskID, In: c.InMs.duration(), Labels: c.Labels}
			options.IfExists = map[string]schedd.IfExists{"keep": schedd.IfExistsKeep, "replace": schedd.IfExistsReplace}[c.IfExists]
			handle, err := job.Enqueue(ctx, client, input, options)
			if err != nil {
				return nil, err
			}
			return message{"taskId": handle.ID}, nil
		case "enqueueMany":
			handles, err := job.EnqueueMany(ctx, client, inputs)
			var ids []string
			for i := 0; err == nil && i < len(handles); i++ {
				ids = append(ids, handles[i].ID)
			}
			return message{"taskIds": ids}, err
		case "group":
			return enqueueGroup(ctx, client, job, inputs, c)
		case "schedule":
			_, err := job.Schedule(ctx, client, c.ScheduleID, schedd.When{Cron: c.Cron, TimeZone: c.TimeZone, Immediately: c.Immediately}, input)
			return message{}, err
		case "schedules":
			ids := []string{}
			for one, err := range job.Schedules(ctx, client) {
				if err != nil {
					return nil, err
				}
				ids = append(ids, one.ID)
			}
			return message{"scheduleIds": ids}, nil
		case "updateSchedule":
			changes := schedd.ScheduleChanges[In]{TimeZone: c.TimeZone, StartTime: c.StartTime}
			if c.Input != nil {
				changes.Input = &input
			}
			_, err := job.UpdateSchedule(ctx, client, c.ScheduleID, changes)
			return message{}, err
		case "pauseSchedule":
			_, err := job.PauseSchedule(ctx, client, c.ScheduleID, schedd.WithReason(c.Reason), schedd.Until(c.Until))
			return message{}, err
		case "resumeSchedule":
			var options []schedd.Option
			if c.CatchUp {
				options = append(options, schedd.CatchUp())
			}
			_, err := job.ResumeSchedule(ctx, client, c.ScheduleID, options...)
			return message{}, err
		case "unschedule":
			return message{}, job.Unschedule(ctx, client, c.ScheduleID)
		case "cancel":
			isCancelled, err := job.ByID(client, c.TaskID).Cancel(ctx)
			return message{"cancelled": isCancelled}, err
		case "result":
			return awaitResult(ctx, job.ByID(client, c.TaskID))
		case "progress":
			p, err := job.ByID(client, c.TaskID).ReportedProgress(ctx)
			return message{"done": p.Done, "total": p.Total, "message": p.Message}, err
		case "watch":
			return watch(ctx, job.ByID(client, c.TaskID), c.Lines)
		}
		return nil, errors.New("no such operation: " + c.Op)
	}
}

func decodeInput[T any](data json.RawMessage) (input T) {
	if data != nil {
		check(json.Unmarshal(data, &input))
	}
	return input
}

func awaitResult[Out any](ctx context.Context, handle *schedd.JobHandle[Out]) (message, error) {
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
			lines = append(lines, message{"level": trimEnumPrefix(line.Level), "message": line.Message})
		}
		seen["state"], seen["lines"] = trimEnumPrefix(update.Task.State), lines
		if p := update.Progress(); p != (schedd.Progress{}) {
			seen["progress"] = message{"done": p.Done, "total": p.Total, "message": p.Message}
		}
		if seen["progress"] != nil && len(lines) >= lineCount {
			break
		}
	}
	return seen, nil
}

var enumPrefix = regexp.MustCompile(`^(TASK_STATE|END_REASON|LOG_LEVEL)_`)

func trimEnumPrefix[Name ~string](name Name) string {
	return enumPrefix.ReplaceAllString(string(name), "")
}
