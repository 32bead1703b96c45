package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

type (
	addends struct {
		A int64 `json:"a"`
		B int64 `json:"b"`
	}
	sum struct {
		Sum int64 `json:"sum"`
	}
	moment struct {
		At time.Time `json:"at"`
	}
	repetition struct {
		Count int `json:"count"`
	}
	bill struct {
		Customer string `json:"customer"`
	}
	pause struct {
		Millis int `json:"millis"`
	}
	number struct {
		N int `json:"n"`
	}
	doubled struct {
		Value int `json:"value"`
		Size  int `json:"size"`
	}
)

var (
	add    = schedd.Define[addends, sum]("add")
	later  = schedd.Define[moment, moment]("later")
	repeat = schedd.Define[repetition, string]("repeat")
	ping   = schedd.Define[schedd.None, schedd.None]("ping").Scheduled(schedd.When{
		Monthly:  schedd.Monthly{Day: 31, At: "09:00", ShortMonths: schedd.ShortMonthsLastDay},
		TimeZone: "Europe/Berlin",
	}, schedd.None{})
	charge = schedd.Define[bill, schedd.None]("charge", schedd.JobOptions{
		Queue:             "billing",
		Retry:             schedd.RetryPolicy{Waits: []time.Duration{100 * time.Millisecond, 200 * time.Millisecond}},
		Timeout:           45 * time.Second,
		Priority:          3,
		StartDeadline:     time.Hour,
		HasFailureHandler: true,
	}).KeyedBy(func(b bill) string { return b.Customer })
	report = schedd.Define[pause, schedd.None]("report")
	double = schedd.Define[number, doubled]("double")
)

func newApplication() *schedd.Application {
	app := &schedd.Application{Name: "conformance-go"}
	add.Handle(app, func(_ context.Context, _ *schedd.Job, in addends) (sum, error) {
		return sum{in.A + in.B}, nil
	})
	later.Handle(app, func(_ context.Context, _ *schedd.Job, in moment) (moment, error) {
		return moment{in.At.Add(time.Hour)}, nil
	})
	repeat.Handle(app, func(_ context.Context, _ *schedd.Job, in repetition) (string, error) {
		return strings.Repeat("x", in.Count), nil
	})
	ping.Handle(app, func(context.Context, *schedd.Job, schedd.None) (schedd.None, error) {
		return schedd.None{}, nil
	})
	charge.Handle(app, func(_ context.Context, _ *schedd.Job, in bill) (schedd.None, error) {
		return schedd.None{}, fmt.Errorf("the card of %s was declined", in.Customer)
	})
	charge.OnFailure(app, func(_ context.Context, _ *schedd.Job, in bill, failure *schedd.JobFailed) error {
		writeMessage(message{
			"event": "failure", "customer": in.Customer, "taskId": failure.TaskID, "message": failure.Message,
			"state": trimEnumPrefix(failure.State), "endReason": trimEnumPrefix(failure.EndReason),
		})
		return nil
	})
	report.Handle(app, runReport)
	double.HandleBatch(app, schedd.BatchHandler[number, doubled]{Size: 3, Wait: 2 * time.Second, Handle: doubleAll})
	handleGroups(app)
	scriptJob.Handle(app, runScript)
	return app
}

func runReport(ctx context.Context, job *schedd.Job, in pause) (schedd.None, error) {
	job.Log().Info("read", "rows", 3)
	job.Log().Warn("odd")
	job.ReportProgress(schedd.Progress{Done: 1, Total: 2, Message: "half"})
	select {
	case <-time.After(time.Duration(in.Millis) * time.Millisecond):
		job.Log().Info("done")
	case <-ctx.Done():
	}
	return schedd.None{}, ctx.Err()
}

func doubleAll(_ context.Context, items []schedd.BatchItem[number]) ([]schedd.Outcome[doubled], error) {
	outcomes := make([]schedd.Outcome[doubled], len(items))
	for i, item := range items {
		outcomes[i].Result = doubled{2 * item.Input.N, len(items)}
		if item.Input.N < 0 {
			outcomes[i].Err = schedd.Permanent(errors.New("negative"))
		}
	}
	return outcomes, nil
}
