// This file runs the commands that need PostgreSQL. test-cluster/interfaces/clients/once.cluster.ts
// checks their effects.

package main

import (
	"context"
	"database/sql"
	"errors"
	"log"
	"os"
	"strings"
	"syscall"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/webhook"
)

var full = schedd.Task{
	ID:       "full",
	IfExists: schedd.IfExistsReplace,
	Target: schedd.Target{Webhook: &schedd.WebhookTarget{
		URL: "http://127.0.0.1:9/", Method: schedd.HTTPMethodPut, Headers: map[string]string{"x_one": "1"}, Unsigned: true,
	}},
	Payload:      []byte(`{"id":1234567890123456789,"text":"é\u0000%s"}`),
	ScheduleTime: time.Date(time.Now().UTC().Year()+2, 1, 1, 0, 0, 0, 1, time.UTC),
	Priority:     3,
	Labels:       map[string]string{"snake_case": "kept"},
	Metadata:     map[string]string{"target": "kept"},
	RetryPolicy: schedd.RetryPolicy{
		MaxAttempts: 4,
		Waits:       []time.Duration{time.Second, 24 * time.Hour},
		Jitter:      new(float64),
		Rules: []schedd.RetryRule{{
			HTTPStatuses: []schedd.HTTPStatusRange{{First: 500, Last: 503}},
			Kinds:        []schedd.FailureKind{schedd.FailureHTTPStatus},
			Action:       schedd.ActionFail,
		}},
	},
	StartDeadline:     time.Minute,
	AttemptTimeout:    1500 * time.Millisecond,
	DeliveryGuarantee: schedd.DeliverAtLeastOnce,
	Retention:         time.Hour,
	Callbacks: []schedd.Callback{{
		Events:         []schedd.CallbackEvent{schedd.OnDeadLetter, schedd.OnMissed},
		Target:         schedd.ToWorker("full:failure"),
		IncludePayload: true,
	}},
	ConcurrencyKey: "customer",
	Fairness:       schedd.Fairness{Key: "tenant", Weight: 2},
	// A task that was read from the server has a state, which the outbox has to ignore.
	State: schedd.TaskPending,
}

var keyed = schedd.Task{
	Target:  schedd.ToWorker("keyed"),
	Payload: []byte{0, 0xff},
	Delay:   time.Hour,
	Dedupe:  schedd.Dedupe{Key: "key", Window: time.Minute, OnConflict: schedd.DedupeReturnExisting},
	Jitter:  schedd.Jitter{Max: time.Second, Mode: schedd.JitterRandom},
}

// likePgx imitates the Exec method of a pgx.Tx, which does not return an sql.Result.
type likePgx struct{ *sql.Tx }

func (tx likePgx) Exec(ctx context.Context, statement string, args ...any) (struct{}, error) {
	_, err := tx.ExecContext(ctx, statement, args...)
	return struct{}{}, err
}

func writeOutbox(ctx context.Context, url string) []string {
	db := must(sql.Open("postgres", url))
	outbox, target := schedd.Outbox{Namespace: "default"}, schedd.ToWorker("a")
	check(outbox.CreateTable(ctx, db))
	tx := must(db.Begin())
	must(outbox.Enqueue(ctx, tx, schedd.Task{ID: "undone", Target: target}))
	check(tx.Rollback())

	tx = must(db.Begin())
	for field, task := range map[string]schedd.Task{
		"Target":            {},
		"ID":                {Target: target, ID: "a b"},
		"IfExists":          {Target: target, IfExists: schedd.IfExistsKeep},
		"Priority":          {Target: target, Priority: 10},
		"Delay":             {Target: target, ScheduleTime: time.Now(), Delay: time.Second},
		"Payload":           {Target: target, Payload: make([]byte, 1<<20+1)},
		"DeliveryGuarantee": {Target: target, DeliveryGuarantee: "once"},
		"Target.Broker":     {Target: schedd.Target{Broker: &schedd.BrokerTarget{Connection: "broker"}}},
	} {
		_, err := outbox.Enqueue(ctx, tx, full, task)
		if !errors.Is(err, schedd.ErrInvalidArgument) || !strings.Contains(err.Error(), "tasks[1]."+field+": ") {
			log.Fatalf("a wrong %s gives %v", field, err)
		}
	}
	text := schedd.Task{Target: target, Payload: []byte("42"), ContentType: "text/plain; charset=utf-8"}
	ids := must(outbox.Enqueue(ctx, schedd.Pgx(likePgx{tx}), full, keyed, text))
	check(tx.Commit())
	return ids
}

func runOnceWorker(client *schedd.Client, url, role string) {
	db := must(sql.Open("postgres", url))
	charge := func(ctx context.Context, job *schedd.Job, tx *sql.Tx) (any, error) {
		must(tx.ExecContext(ctx, "insert into effects values ($1)", string(job.Task.Payload)))
		dieIf(role == "die-in-handler")
		return map[string]string{"by": role}, nil
	}
	once := schedd.DedupeHandler(&webhook.PostgresStore{DB: db}, schedd.DedupeOptions{Scope: "shop/"}, charge)
	handle := func(ctx context.Context, job *schedd.Job) (any, error) {
		defer dieIf(role == "die-after-commit")
		return once(ctx, job)
	}
	config := schedd.WorkerConfig{Handlers: map[string]schedd.Handler{"charge": handle}, LeaseTTL: 5 * time.Second}
	check(must(client.NewWorker(config)).Run(context.Background()))
}

func dieIf(condition bool) {
	if condition {
		check(syscall.Kill(os.Getpid(), syscall.SIGKILL))
		select {}
	}
}
