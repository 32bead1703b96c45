// This file has the programs that misbehave on purpose.

package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

const droppedCount = 30

func runBadDay(day string) {
	if day == "clients" {
		dropClients()
		return
	}
	check(newBadApplication(day == "throwing").Work(context.Background()))
}

var unusableKeyCount atomic.Int32

func readKey() (string, error) {
	key, err := os.ReadFile(os.Getenv("BAD_DAY_KEY_FILE"))
	if err != nil || strings.Contains(string(key), "\n") {
		fmt.Println("the key is unusable")
		unusableKeyCount.Add(1)
	}
	if err != nil {
		panic(err)
	}
	return string(key), nil
}

func breakCallback(name string) {
	fmt.Println("calling", name)
	panic(name + " is broken")
}

type brokenHandler struct{ slog.Handler }

func (brokenHandler) Handle(context.Context, slog.Record) error {
	breakCallback("log")
	return nil
}

// flakyTransport panics in its first request.
type flakyTransport struct{ wasUsed atomic.Bool }

func (t *flakyTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if !t.wasUsed.Swap(true) {
		breakCallback("transport")
	}
	return http.DefaultTransport.RoundTrip(request)
}

type apiError struct{ cause error }

func (e *apiError) Error() string { return e.cause.Error() }

func (e *apiError) Unwrap() error { return e.cause }

type unprintable struct{}

func (e unprintable) Error() string { panic(e) }

type brokenUnwrap struct{}

func (brokenUnwrap) Error() string { return "declined" }

func (brokenUnwrap) Unwrap() error { panic("Unwrap is broken") }

func failOddly(kind string) error {
	var typedNil *apiError
	switch kind {
	case "panicWithStruct":
		panic(struct{ Status int }{503})
	case "panicWithTypedNil":
		panic(typedNil)
	case "panicWithUnprintable":
		panic(unprintable{})
	case "panicWithNil":
		panic(nil)
	}
	return map[string]error{
		"joined":            errors.Join(errors.New("refused A"), errors.New("refused B")),
		"typedNil":          typedNil,
		"permanentTypedNil": schedd.Permanent(typedNil),
		"brokenMessage":     unprintable{},
		"brokenUnwrap":      brokenUnwrap{},
		"empty":             errors.New(""),
	}[kind]
}

type oddInput struct {
	Kind string `json:"kind"`
}

func newBadApplication(hasBrokenCallbacks bool) *schedd.Application {
	app, config := &schedd.Application{Name: "bad-day"}, schedd.ConfigFromEnv()
	config.Token = readKey
	if hasBrokenCallbacks {
		config.Transport = &flakyTransport{}
		config.OnWarning = func(schedd.Warning) { breakCallback("onWarning") }
		app.Worker.OnError = func(error) { breakCallback("onError") }
		app.Worker.OnHandlerError = func(*schedd.Job, error) { breakCallback("onHandlerError") }
		app.Worker.Logger = slog.New(brokenHandler{slog.Default().Handler()})
		app.Defaults.RetryOn = func(error) bool { breakCallback("retryOn"); return false }
	}
	app.Client = must(schedd.NewClient(config))
	app.Middleware = []schedd.Middleware{func(ctx context.Context, call *schedd.JobCall, next func(context.Context) error) error {
		if call.Name == "wrapped" {
			breakCallback("middleware")
		}
		return next(ctx)
	}}
	add := func(name string, run func(ctx context.Context, job *schedd.Job, kind string) error) {
		schedd.Define[oddInput, schedd.None](name).Handle(app, func(ctx context.Context, job *schedd.Job, in oddInput) (schedd.None, error) {
			return schedd.None{}, run(ctx, job, in.Kind)
		})
	}
	add("succeed", func(_ context.Context, job *schedd.Job, _ string) error {
		fmt.Println("succeeding")
		job.Log().Info("succeeding")
		return nil
	})
	add("wrapped", func(context.Context, *schedd.Job, string) error { return nil })
	add("fail", func(context.Context, *schedd.Job, string) error { return errors.New("declined") })
	add("warn", func(ctx context.Context, _ *schedd.Job, _ string) error {
		_, err := createSchedule(ctx, app.Client, command{Cron: "0 9 31 * *"})
		return err
	})
	add("outlast", func(context.Context, *schedd.Job, string) error {
		before := unusableKeyCount.Load()
		fmt.Println("outlast begins")
		for unusableKeyCount.Load() == before {
			time.Sleep(10 * time.Millisecond)
		}
		fmt.Println("outlast returns")
		return nil
	})
	add("odd", func(_ context.Context, _ *schedd.Job, kind string) error { return failOddly(kind) })
	add("oddStep", func(ctx context.Context, job *schedd.Job, kind string) error {
		_, err := schedd.RunStep(ctx, job, "odd", func(context.Context, *schedd.Job) (schedd.None, error) {
			return schedd.None{}, failOddly(kind)
		})
		return err
	})
	return app
}

// dropClients counts both descriptors and goroutines.
func dropClients() {
	countResources := func() int { return len(must(os.ReadDir("/dev/fd"))) + runtime.NumGoroutine() }
	config := schedd.ConfigFromEnv()
	config.Token = readKey
	call := func() { must(must(schedd.NewClient(config)).Queues.Get(context.Background(), "default")) }
	call()
	before := countResources()
	for range droppedCount {
		call()
	}
	fmt.Println("dropped", droppedCount)
	for range 100 {
		runtime.GC()
		time.Sleep(200 * time.Millisecond)
		fmt.Println("left", countResources()-before)
	}
	fmt.Println("gave up")
}
