package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

type (
	none = schedd.None
	note struct {
		Text string `json:"text"`
	}
	event struct {
		Key string `json:"key"`
		N   int    `json:"n"`
	}
)

var (
	list  = schedd.Define[none, []string]("list")
	hold  = schedd.Define[note, none]("hold")
	minus = schedd.Define[none, int64]("minus")
	fan   = schedd.Define[number, none]("fan", schedd.JobOptions{
		Retry: schedd.RetryPolicy{Waits: []time.Duration{100 * time.Millisecond}},
	})
	gather = schedd.Define[event, []int]("gather").Digested(schedd.Digest[event]{
		Key: func(e event) string { return e.Key }, Wait: time.Hour, Max: 3,
	})
)

func handleGroups(app *schedd.Application) {
	list.Handle(app, runList)
	minus.Handle(app, func(ctx context.Context, job *schedd.Job, _ none) (int64, error) {
		x, errX := add.ResultOf(ctx, job, "x")
		y, errY := add.ResultOf(ctx, job, "y")
		return x.Sum - y.Sum, errors.Join(errX, errY)
	})
	fan.Handle(app, func(ctx context.Context, job *schedd.Job, in number) (none, error) {
		inner := schedd.All(add.With("", addends{int64(job.Attempt), 1}), ping.With("", none{}), charge.With("eve", bill{"eve"}))
		inner.Tolerate = 1
		_ = job.Start(ctx, schedd.All(inner.Next(list.With("list", none{}))))
		x, y := add.With("x", addends{50, int64(in.N * job.Attempt)}), add.With("y", addends{8, 0})
		_ = job.Start(ctx, schedd.All(x, y, minus.With("", none{}).RunAfter("x", "y")))
		if job.Attempt == 1 {
			return none{}, errors.New("crash")
		}
		return none{}, nil
	})
	gather.HandleDigest(app, func(_ context.Context, _ *schedd.Job, events []event) (all []int, _ error) {
		for _, one := range events {
			all = append(all, one.N)
		}
		return all, nil
	})
}

func runList(ctx context.Context, job *schedd.Job, _ none) ([]string, error) {
	lines := []string{fmt.Sprint(job.Awaited().CompletedCount, " of ", job.Awaited().TotalCount)}
	for one, err := range add.Results(ctx, job) {
		if err != nil {
			return nil, err
		}
		lines = append(lines, fmt.Sprintf("%s: %d %d", one.Name, one.Input.A, one.Result.Sum))
	}
	for one, err := range job.Failures(ctx) {
		if err != nil {
			return nil, err
		}
		lines = append(lines, one.Name+": "+one.LastError.Message)
	}
	return lines, nil
}

func enqueueGroup[In, Out any](ctx context.Context, client *schedd.Client, job *schedd.Definition[In, Out], inputs []In, c command) (message, error) {
	each := func(yield func(schedd.Member, error) bool) {
		for _, input := range inputs {
			if !yield(job.With("", input), nil) {
				return
			}
		}
		if c.Breaks {
			yield(schedd.Member{}, errors.New("broken"))
		}
	}
	members := schedd.Stream(each)
	members.Tolerate, members.Timeout = c.Tolerate, c.TimeoutMs.duration()
	handle, err := list.EnqueueAfter(ctx, client, members, none{}, schedd.EnqueueOptions{ID: c.TaskID, IfExists: schedd.IfExistsKeep})
	if err != nil {
		return nil, err
	}
	listed := 0
	for _, err := range handle.Children(ctx) {
		check(err)
		listed++
	}
	progress, err := handle.Progress(ctx)
	return message{"total": progress.TotalCount, "listed": listed}, err
}
