package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

type stepScript struct {
	Actions []stepAction `json:"actions"`
}

type stepAction struct {
	Do     string       `json:"do"`
	Name   string       `json:"name,omitempty"`
	How    string       `json:"how,omitempty"`
	Fails  int          `json:"fails,omitempty"`
	Millis int64        `json:"millis,omitempty"`
	Size   int          `json:"size,omitempty"`
	Inner  []stepAction `json:"inner,omitempty"`
}

var scriptJob = schedd.Define[stepScript, string]("script", schedd.JobOptions{
	Retry:       schedd.RetryPolicy{Waits: []time.Duration{100 * time.Millisecond, 100 * time.Millisecond}},
	ExemptWaits: []string{"removed", "round-*"},
})

func runScript(ctx context.Context, job *schedd.Job, in stepScript) (_ string, err error) {
	answers := make([]string, len(in.Actions))
	for i, action := range in.Actions {
		if answers[i], err = action.perform(ctx, job); err != nil {
			return "", err
		}
	}
	return strings.Join(answers, " "), nil
}

func (a stepAction) perform(ctx context.Context, job *schedd.Job) (string, error) {
	switch a.Do {
	case "run":
		result, err := schedd.RunStep(ctx, job, a.Name, func(own context.Context, step *schedd.Job) (any, error) {
			if a.How == "nested-unnamed" {
				return nil, job.Sleep(ctx, "inner", 0)
			}
			return a.work(own, job, step)
		})
		return fmt.Sprint(result), err
	case "sleep":
		return "slept", job.Sleep(ctx, a.Name, time.Duration(a.Millis)*time.Millisecond)
	case "wait":
		value, _, err := schedd.WaitFor[string](ctx, job, a.Name, time.Hour)
		return value, err
	case "dawdle":
		time.Sleep(time.Duration(a.Millis) * time.Millisecond)
	case "call":
		return scriptJob.Call(ctx, job, a.Name, stepScript{a.Inner})
	case "enqueue":
		handle, err := scriptJob.EnqueueStep(ctx, job, a.Name, stepScript{a.Inner})
		if err != nil {
			return "", err
		}
		return handle.ID, nil
	case "parallel":
		answers, branches := make([]string, len(a.Inner)), []func(context.Context) error{}
		for i, inner := range a.Inner {
			branches = append(branches, func(ctx context.Context) (err error) {
				answers[i], err = inner.perform(ctx, job)
				return err
			})
		}
		err := job.Parallel(ctx, branches...)
		return strings.Join(answers, "|"), err
	}
	if a.Do == "first" && job.Attempt > 1 || a.Do == "unless-old" && job.Task.Labels["code"] == "old" {
		return "skipped", nil
	}
	answer, err := runScript(ctx, job, stepScript{a.Inner})
	if failed, ok := errors.AsType[*schedd.StepFailed](err); a.Do == "try" && ok {
		return "caught:" + failed.Step, nil
	}
	if a.Do == "swallow" && err != nil {
		return "swallowed", nil
	}
	return answer, err
}

func (a stepAction) work(ctx context.Context, job, step *schedd.Job) (any, error) {
	step.Log().Info(step.IdempotencyKey)
	select {
	case <-time.After(time.Duration(a.Millis) * time.Millisecond):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	switch {
	case a.How == "nested":
		return nil, job.Sleep(ctx, "inner", 0)
	case a.How == "start":
		return nil, job.Start(ctx, schedd.Members{})
	case a.How == "unstorable":
		return math.NaN(), nil
	case a.How == "permanent" && job.Task.RedriveCount == 0:
		return nil, schedd.Permanent(errors.New("no"))
	case step.Attempt <= a.Fails:
		return nil, errors.New("no")
	case a.How == "last":
		return job.LastAttempt || step.LastAttempt, nil
	}
	return fmt.Sprint(a.Name, "@", job.Attempt, strings.Repeat("x", a.Size)), nil
}
