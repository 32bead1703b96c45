// If a test in here fails, a mistake in the use of a job shows late, or not at all.

package schedd

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

type refund struct {
	Rate float64 `json:"rate"`
}

var errTooMuch = errors.New("the rate is above 1")

func (r refund) Validate() error {
	if r.Rate > 1 {
		return errTooMuch
	}
	return nil
}

func succeed[In any](context.Context, *Job, In) (None, error) { return None{}, nil }

func TestWrongTypesDoNotCompile(t *testing.T) {
	t.Parallel()
	const program = `package main
		import ("context"; "schedd.invalid/schedd.git/clients/go/schedd")
		type In struct{ N int }
		type Other struct{ N int }
		var job, ctx = schedd.Define[In, string]("job"), context.TODO()
		func main() {
			run, _ := job.Enqueue(ctx, nil, %s{})
			var result %s
			result, _ = run.Result(ctx)
			println(result)
			job.Handle(nil, func(context.Context, *schedd.Job, %s) (out %s, err error) { return })
		}`
	compile := func(types ...any) string {
		file := filepath.Join(t.TempDir(), "main.go")
		check(t, os.WriteFile(file, fmt.Appendf(nil, program, types...), 0o600), nil)
		// Without linking.
		output, _ := exec.Command("go", "list", "-export", file).CombinedOutput()
		return string(output)
	}
	equal(t, compile("In", "string", "In", "string"), "command-line-arguments\n")
	contains(t, compile("Other", "string", "In", "string"), "main.go:7:36: cannot use Other{}")
	wrongResult := compile("In", "int", "In", "string")
	contains(t, wrongResult, "main.go:9:16: cannot use ")
	contains(t, wrongResult, "(value of type string) as int value")
	contains(t, compile("In", "string", "Other", "string"), "main.go:11:20: cannot use func")
	contains(t, compile("In", "string", "In", "int"), "main.go:11:20: cannot use func")
}

// The client is nil, so nothing can have been sent.
func TestBadInputIsRefusedByItsField(t *testing.T) {
	job, ctx := Define[refund, None]("refund"), t.Context()
	schedule := func(when When) error { return errorOf(job.Schedule(ctx, nil, "a", when, refund{})) }
	for field, err := range map[string]error{
		"input":               errorOf(job.Enqueue(ctx, nil, refund{2})),
		"input.rate":          errorOf(job.Enqueue(ctx, nil, refund{math.NaN()})),
		"inputs[1]":           errorOf(job.EnqueueMany(ctx, nil, []refund{{1}, {2}})),
		"ID":                  errorOf(job.EnqueueMany(ctx, nil, []refund{{1}}, EnqueueOptions{ID: "a"})),
		"options":             errorOf(job.Task(refund{}, EnqueueOptions{ID: "a"}, EnqueueOptions{In: time.Hour})),
		"input[0]":            errorOf(Define[[]string, None]("names", JobOptions{Strict: true}).Task([]string{"\xff"})),
		"Chain":               errorOf(Chain(job.With("", refund{})).Enqueue(ctx, nil)),
		"keyed":               errorOf(Chain(job.With("", refund{}), Define[string, None]("keyed").KeyedBy(strings.ToLower).Step()).Enqueue(ctx, nil)),
		"When":                schedule(When{Cron: "@daily", Every: time.Hour}),
		"Monthly.Day":         schedule(When{Monthly: Monthly{At: "09:00"}}),
		"Monthly.At":          schedule(When{Monthly: Monthly{Day: 1, At: "9am"}}),
		"Monthly.ShortMonths": schedule(When{Monthly: Monthly{Day: 29}}),
	} {
		check(t, err, ErrInvalidArgument)
		equal(t, err.(*Error).Violations[0].Field, field)
	}
	check(t, errorOf(job.Task(refund{2})), errTooMuch)
}

func TestMistakesInAnApplicationShowAtItsStart(t *testing.T) {
	plain, failing := Define[None, None]("a"), Define[None, None]("b", JobOptions{HasFailureHandler: true})
	onFailure := func(context.Context, *Job, None, *JobFailed) error { return nil }
	batch := BatchHandler[None, None]{Size: 11, Wait: time.Second}
	batch.Handle = func(context.Context, []BatchItem[None]) ([]Outcome[None], error) { return nil, nil }
	// If a mistake goes unnoticed, Run returns nil without a call.
	ended, end := context.WithCancel(t.Context())
	end()
	for want, mistake := range map[string]func(*Application){
		"export them":         func(*Application) { Define[struct{ cents int }, None]("a") },
		"cannot be named":     func(*Application) { Define[None, None]("*") },
		"two jobs named a":    func(app *Application) { app.Add(plain, Define[int, None]("a")) },
		"two handlers":        func(app *Application) { plain.Handle(app, succeed); plain.Handle(app, succeed) },
		"would never run":     func(app *Application) { plain.OnFailure(app, onFailure) },
		"call its OnFailure":  func(app *Application) { failing.Handle(app, succeed) },
		"call its Handle":     func(app *Application) { failing.OnFailure(app, onFailure) },
		"no job to run":       func(app *Application) { app.Add(plain) },
		"give at least 11":    func(app *Application) { plain.HandleBatch(app, batch) },
		`is in "mial"`:        func(app *Application) { plain.Handle(app, succeed); app.Worker.Queues = []string{"mial"} },
		`has "mial"`:          func(app *Application) { plain.Handle(app, succeed); app.QueueConcurrency = map[string]int{"mial": 1} },
		`["a"]: must be 1`:    func(app *Application) { plain.Handle(app, succeed); app.JobConcurrency = map[string]int{"a": 0} },
		"of 5 leaves no room": func(app *Application) { plain.HandleBatch(app, batch); app.JobConcurrency = map[string]int{"a": 5} },
		"HealthAddress":       func(app *Application) { plain.Handle(app, succeed); app.HealthAddress = "127.0.0.1:-1" },
		"of the job c":        func(app *Application) { app.Add(Define[None, None]("c").Scheduled(When{}, None{})) },
	} {
		func() {
			defer func() { contains(t, fmt.Sprint(recover()), want) }()
			app := &Application{Name: "shop"}
			mistake(app)
			panic(fmt.Sprint(app.Run(ended)))
		}()
	}
}

type recordedSQL struct{ text string }

func (r *recordedSQL) ExecContext(_ context.Context, statement string, args ...any) (sql.Result, error) {
	r.text += fmt.Sprint(statement, args)
	return nil, nil
}

func TestEnqueueTxWritesTheJobToTheOutbox(t *testing.T) {
	job, tx := Define[refund, None]("refund", JobOptions{HasFailureHandler: true}), &recordedSQL{}
	check(t, errorOf(job.EnqueueTx(t.Context(), tx, refund{2})), errTooMuch)
	equal(t, tx.text, "")
	equal(t, must(job.EnqueueTx(t.Context(), tx, refund{1}, EnqueueOptions{ID: "r-1"})), "r-1")
	contains(t, tx.text, "insert into schedd_outbox")
	contains(t, tx.text, `"refund:failure"`)
}

func TestTheOutboxTakesTheIDsThatANodeTakes(t *testing.T) {
	var ids struct{ Valid, Invalid []string }
	check(t, json.Unmarshal(must(os.ReadFile("../../../test-cluster/interfaces/conformance/vectors/task-ids.json")), &ids), nil)
	job := Define[refund, None]("refund")
	for _, id := range ids.Valid {
		equal(t, must(job.EnqueueTx(t.Context(), &recordedSQL{}, refund{1}, EnqueueOptions{ID: id})), id)
	}
	for _, id := range ids.Invalid {
		_, err := job.EnqueueTx(t.Context(), &recordedSQL{}, refund{1}, EnqueueOptions{ID: id})
		check(t, err, ErrInvalidArgument)
	}
}

func TestNotesKeepTheNewestLinesUntilTheyAreConfirmed(t *testing.T) {
	n := newOutput()
	numbers := func() []int {
		unsent, _ := n.unsent()
		return []int{unsent.Log[0].LineNumber, unsent.Log[len(unsent.Log)-1].LineNumber}
	}
	for range 250 {
		n.add(LogLine{Message: "a"})
	}
	equal(t, numbers(), []int{51, 250})
	_, sent := n.unsent()
	n.add(LogLine{Message: "while it is on its way"})
	equal(t, numbers(), []int{52, 251})
	n.confirm(sent)
	equal(t, numbers(), []int{251, 251})
	for range 9 {
		n.add(LogLine{Message: strings.Repeat("€", 9000)})
	}
	equal(t, numbers(), []int{253, 260})
	_, sent = n.unsent()
	n.confirm(sent)
	unsent, _ := n.unsent()
	equal(t, unsent, nil)
}

// Released programs may compare a When, so it must not gain a slice or a map.
var _ map[When]bool

func TestCallOverridesJobOptions(t *testing.T) {
	job := Define[None, None]("mail", JobOptions{
		Queue: "slow", Priority: 3, Labels: map[string]string{"a": "1", "b": "1"}, HasFailureHandler: true,
	})
	callbacks := []Callback{{Events: []CallbackEvent{OnSuccess}, Target: ToWorker("next")}}
	task := must(job.Task(None{}, EnqueueOptions{Queue: "fast", Labels: map[string]string{"b": "2"}, Callbacks: callbacks}))
	equal(t, task.Queue, "fast")
	equal(t, task.Priority, 3)
	equal(t, task.Labels, map[string]string{"a": "1", "b": "2"})
	equal(t, task.Callbacks[0].Target, ToWorker("next"))
	equal(t, task.Callbacks[1].Target, ToWorker("mail:failure"))
	equal(t, must(job.Task(None{})).Labels["b"], "1")
}
