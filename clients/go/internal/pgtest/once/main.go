// Command once is the program that test-cluster/clients/once-cases.ts describes.
package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"syscall"
	"time"

	_ "github.com/lib/pq"

	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/webhook"
)

var command = os.Args[1]

func main() {
	db := must(sql.Open("postgres", os.Getenv("DATABASE_URL")))
	if command == "write" {
		write(context.Background(), db)
	} else {
		work(context.Background(), db)
	}
}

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
	// As in a task that was read.
	State: schedd.TaskPending,
}

var keyed = schedd.Task{
	Target:  schedd.ToWorker("keyed"),
	Payload: []byte{0, 0xff},
	Delay:   time.Hour,
	Dedupe:  schedd.Dedupe{Key: "key", Window: time.Minute, OnConflict: schedd.DedupeReturnExisting},
	Jitter:  schedd.Jitter{Max: time.Second, Mode: schedd.JitterRandom},
}

// likePgx has the method of a pgx.Tx, whose result is a type of its own.
type likePgx struct{ *sql.Tx }

func (tx likePgx) Exec(ctx context.Context, statement string, args ...any) (struct{}, error) {
	_, err := tx.ExecContext(ctx, statement, args...)
	return struct{}{}, err
}

func write(ctx context.Context, db *sql.DB) {
	outbox, target := schedd.Outbox{Namespace: "default"}, schedd.ToWorker("a")
	must(0, outbox.CreateTable(ctx, db))
	tx := must(db.Begin())
	must(outbox.Enqueue(ctx, tx, schedd.Task{ID: "undone", Target: target}))
	must(0, tx.Rollback())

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
	must(0, tx.Commit())
	fmt.Println(strings.Join(ids, ","))
}

func work(ctx context.Context, db *sql.DB) {
	charge := func(ctx context.Context, job *schedd.Job, tx *sql.Tx) (any, error) {
		must(tx.ExecContext(ctx, "insert into effects values ($1)", string(job.Task.Payload)))
		dieIf("die-in-handler")
		return map[string]string{"by": command}, nil
	}
	once := schedd.DedupeHandler(&webhook.PostgresStore{DB: db}, schedd.DedupeOptions{Scope: "shop/"}, charge)
	handle := func(ctx context.Context, job *schedd.Job) (any, error) {
		defer dieIf("die-after-commit")
		return once(ctx, job)
	}
	client := must(schedd.NewClient(schedd.Config{Endpoints: []string{"http://" + os.Getenv("ENDPOINT")}}))
	config := schedd.WorkerConfig{Handlers: map[string]schedd.Handler{"charge": handle}, LeaseTTL: 5 * time.Second}
	must(0, must(client.NewWorker(config)).Run(ctx))
}

func dieIf(when string) {
	if command == when {
		must(0, syscall.Kill(os.Getpid(), syscall.SIGKILL))
		select {}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
