// The Go worker of failures.cluster.ts. trial.ts says what its jobs do.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

const checkInterval = 200 * time.Millisecond

func isHeld() bool {
	_, err := os.Stat("hold")
	return err == nil
}

func hold(ctx context.Context, job *schedd.Job) error {
	for stopping := job.Stopping(); isHeld(); {
		select {
		case <-stopping:
			job.Log().Info("noticed the stop")
			stopping = nil
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(checkInterval):
		}
	}
	return nil
}

func save(_ context.Context, job *schedd.Job) error {
	<-job.Stopping()
	return schedd.ErrWorkerStopped
}

func ignore(context.Context, *schedd.Job) error {
	for isHeld() {
		time.Sleep(checkInterval)
	}
	return nil
}

func crash(context.Context, *schedd.Job) error {
	os.Exit(9)
	return nil
}

func main() {
	app := &schedd.Application{Name: "trial"}
	app.Defaults.RetryOn = func(error) bool { return false }
	flag.DurationVar(&app.Worker.StopTimeout, "stop-timeout", 0, "")
	flag.Parse()
	began, err := os.OpenFile("began", os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		log.Fatal(err)
	}
	for name, work := range map[string]func(context.Context, *schedd.Job) error{
		"hold": hold, "save": save, "ignore": ignore, "crash": crash,
	} {
		schedd.Define[struct{}, any](name).Handle(app, func(ctx context.Context, job *schedd.Job, _ struct{}) (any, error) {
			if _, err := began.WriteString(job.Task.ID + "\n"); err != nil {
				return nil, err
			}
			return nil, work(ctx, job)
		})
	}
	if err := app.Work(context.Background()); err != nil {
		log.Fatal(err)
	}
}
