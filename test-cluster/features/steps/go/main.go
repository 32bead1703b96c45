// The model's Go worker, which interprets programs as program-job.ts does. Its arguments are the lease
// time in seconds and the number of slots.
package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"schedd.invalid/schedd.git/clients/go/schedd"
)

// Ms is a pointer so that a zero stays in the payload of a child, where the model reads its timeouts.
type instruction struct {
	Type         string          `json:"type"`
	Name         string          `json:"name"`
	SharedName   string          `json:"sharedName,omitempty"`
	Doom         string          `json:"doom,omitempty"`
	FailureCount int             `json:"failureCount,omitempty"`
	WorkMs       int             `json:"workMs,omitempty"`
	PauseMs      int             `json:"pauseMs,omitempty"`
	Ms           *int            `json:"ms,omitempty"`
	Tool         int             `json:"tool,omitempty"`
	StartMs      int             `json:"startMs,omitempty"`
	Stalls       bool            `json:"stalls,omitempty"`
	IsRequired   bool            `json:"isRequired,omitempty"`
	Program      []instruction   `json:"program,omitempty"`
	Body         []instruction   `json:"body,omitempty"`
	Fallback     []instruction   `json:"fallback,omitempty"`
	Branches     [][]instruction `json:"branches,omitempty"`
}

type input struct {
	Program []instruction `json:"program,omitempty"`
	Value   string        `json:"value"`
	Path    string        `json:"path,omitempty"`
	Doom    string        `json:"doom,omitempty"`
}

type approval struct {
	By string `json:"by"`
}

var program = schedd.Define[input, string]("program", schedd.JobOptions{
	Retry: schedd.RetryPolicy{Waits: []time.Duration{millis(200), millis(200), millis(200)}},
})

const inHandlerTool = 6

var errDoomed = errors.New("doomed")

func millis(count int) time.Duration { return time.Duration(count) * time.Millisecond }

func mix(parts ...string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(parts, " "))))[:12]
}

type pass struct {
	job  *schedd.Job
	path string
}

func (p pass) report(kind, name, text string) {
	line, _ := json.Marshal(map[string]any{
		"taskId": p.job.Task.ID, "path": p.path, "jobKey": p.job.IdempotencyKey, "token": p.job.FencingToken,
		"redriveCount": p.job.Task.RedriveCount, "type": kind, "name": name, "text": text,
	})
	fmt.Println(string(line))
}

func handle(ctx context.Context, job *schedd.Job, in input) (value string, err error) {
	p := pass{job, cmp.Or(in.Path, job.Task.ID)}
	p.report("begin", "", "")
	switch in.Doom {
	case "child":
		err = schedd.Permanent(errDoomed)
	case "misuse":
		err = job.Sleep(ctx, "doomed", 20_000*24*time.Hour)
	default:
		value, err = p.interpret(ctx, in.Program, in.Value)
	}
	if !errors.Is(err, schedd.ErrSuspended) {
		p.report("end", "", "")
	}
	return value, err
}

func (p pass) interpret(ctx context.Context, instructions []instruction, value string) (_ string, err error) {
	for _, one := range instructions {
		if value, err = p.execute(ctx, one, value); !errors.Is(err, schedd.ErrSuspended) {
			p.report("left", one.Name, "")
		}
		if err != nil {
			return "", err
		}
	}
	return value, nil
}

func (p pass) execute(ctx context.Context, one instruction, value string) (string, error) {
	child := input{one.Program, value, p.path + "/" + one.Name, one.Doom}
	switch {
	case one.Type == "sleep":
		return value, p.job.Sleep(ctx, one.Name, millis(*one.Ms))
	case one.Type == "signal":
		answer, arrived, err := schedd.WaitFor[approval](ctx, p.job, one.Name, millis(*one.Ms))
		if arrived != (answer.By != "") {
			answer.By = "a value that contradicts arrived"
		}
		if err == nil {
			p.report("got", one.Name, answer.By)
		}
		if err == nil && !arrived && one.IsRequired {
			err = schedd.Permanent(errors.New("unanswered"))
		}
		return value, err
	case one.Type == "call" || one.Doom == "child" || one.Doom == "misuse":
		return program.Call(ctx, p.job, one.Name, child)
	case one.Doom == "taken":
		_, err := program.EnqueueStep(ctx, p.job, one.Name, child, schedd.EnqueueOptions{ID: "doomed-id"})
		return value, err
	case one.Type == "enqueue":
		child.Path = p.path + "+" + one.Name
		handle, err := program.EnqueueStep(ctx, p.job, one.Name, child)
		if err == nil {
			p.report("saw", one.Name, handle.ID)
		}
		return value, err
	case one.Type == "parallel":
		return p.join(ctx, one, value)
	case one.Type == "race":
		return value, p.race(ctx, one, value)
	case one.Type == "catch":
		_, err := p.interpret(ctx, one.Body, value)
		var failed *schedd.StepFailed
		if !errors.As(err, &failed) || !strings.Contains(failed.Error(), "doomed") {
			return "", cmp.Or(err, schedd.Permanent(errors.New("a step has succeeded that cannot")))
		}
		p.report("chose", one.Name, fmt.Sprint(failed.Type, ": ", failed, ", caused by ", failed.Cause))
		return p.interpret(ctx, one.Fallback, value)
	}
	return p.run(ctx, one, value)
}

func (p pass) join(ctx context.Context, one instruction, value string) (_ string, err error) {
	values := make([]string, len(one.Branches))
	var branches []func(context.Context) error
	for i, branch := range one.Branches {
		branches = append(branches, func(ctx context.Context) (err error) {
			values[i], err = p.interpret(ctx, branch, value)
			return err
		})
	}
	if one.Tool%3 == 0 && one.Tool != inHandlerTool {
		err = p.job.Parallel(ctx, branches...)
		return mix(values...), err
	}
	group := new(errgroup.Group)
	if one.Tool%3 == 2 {
		group, ctx = errgroup.WithContext(ctx)
	}
	errs := make([]error, len(branches))
	var endedCount atomic.Int32
	for i, branch := range branches {
		if i == 0 && one.Tool == inHandlerTool {
			continue
		}
		group.Go(func() error {
			time.Sleep(millis(one.StartMs))
			errs[i] = branch(ctx)
			endedCount.Add(1)
			return errs[i]
		})
	}
	if one.Tool == inHandlerTool {
		if errs[0] = branches[0](ctx); errs[0] == nil && one.StartMs > 0 {
			p.report("chose", one.Name, fmt.Sprint(endedCount.Load(), " had ended"))
		}
	}
	// If one goroutine has no answer in this pass, the handler is not past the others' failures.
	if err = group.Wait(); slices.Contains(errs, schedd.ErrSuspended) {
		err = schedd.ErrSuspended
	}
	if one.Tool == inHandlerTool && err != schedd.ErrSuspended {
		err = cmp.Or(errs...)
	}
	return mix(values...), err
}

func (p pass) race(ctx context.Context, one instruction, value string) error {
	type end struct {
		branch int
		err    error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ends := make(chan end, len(one.Branches))
	for i, branch := range one.Branches {
		go func() {
			_, err := p.interpret(ctx, branch, value)
			ends <- end{i, err}
		}()
	}
	winner := <-ends
	if winner.err == nil {
		p.report("chose", one.Name, fmt.Sprint("won by ", winner.branch))
	}
	return winner.err
}

func (p pass) run(ctx context.Context, one instruction, value string) (string, error) {
	p.report("ask", one.Name, "")
	time.Sleep(millis(one.PauseMs))
	answer, err := schedd.RunStep(ctx, p.job, cmp.Or(one.SharedName, one.Name), func(ctx context.Context, step *schedd.Job) (any, error) {
		// Like a call to a service, the function does nothing if its context has already ended.
		if !one.Stalls && ctx.Err() != nil {
			return nil, ctx.Err()
		}
		p.report("work", one.Name, step.IdempotencyKey)
		if one.Type == "unstorable" {
			return math.NaN(), nil
		}
		if one.Stalls {
			ctx = context.Background()
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(millis(one.WorkMs)):
		}
		if err := findFailure(one, step); err != nil {
			p.report("threw", one.Name, "")
			return nil, err
		}
		return fmt.Sprint(mix(value, one.Name), "@", step.FencingToken), nil
	})
	if err != nil || one.Type == "unstorable" {
		return value, err
	}
	p.report("saw", one.Name, fmt.Sprint(answer))
	value, _, _ = strings.Cut(fmt.Sprint(answer), "@")
	return value, nil
}

func findFailure(one instruction, step *schedd.Job) error {
	switch {
	case one.Doom == "permanent":
		return schedd.Permanent(errDoomed)
	case one.Doom == "retries":
		return errDoomed
	case one.Type == "broken" && step.Task.RedriveCount == 0:
		return schedd.Permanent(errors.New("broken"))
	case step.Attempt <= one.FailureCount:
		return errors.New("flaky")
	}
	return nil
}

func main() {
	leaseTTL, err := time.ParseDuration(os.Args[1] + "s")
	if err != nil {
		log.Fatal(err)
	}
	slotCount, err := strconv.Atoi(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	slog.SetDefault(slog.New(slog.DiscardHandler))
	config := schedd.WorkerConfig{Concurrency: slotCount, LeaseTTL: leaseTTL}
	app := &schedd.Application{Name: "model", SkipDeclare: true, Worker: config}
	program.Handle(app, handle)
	if err := app.Work(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
