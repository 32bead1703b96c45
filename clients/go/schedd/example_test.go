package schedd_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

// This program defines a job, runs a worker for it, and waits for one result. Like the other
// examples, it needs a cluster, such as that of `schedd dev`.
func Example() {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	client, err := schedd.NewClient(schedd.ConfigFromEnv())
	if err != nil {
		log.Fatal(err)
	}

	greet := schedd.Define[string, string]("greet")
	app := &schedd.Application{Name: "hello", Client: client}
	greet.Handle(app, func(_ context.Context, _ *schedd.Job, name string) (string, error) {
		return "hello " + name, nil
	})
	go func() {
		if err := app.Run(ctx); err != nil {
			log.Fatal(err)
		}
	}()

	handle, err := greet.Enqueue(ctx, client, "Ada")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(handle.Result(ctx))
	// Output: hello Ada <nil>
}

// Each customer can have a schedule of their own. A second call with the same id replaces it.
func ExampleDefinition_Schedule() {
	client, err := schedd.NewClient(schedd.ConfigFromEnv())
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	report := schedd.Define[string, schedd.None]("report")
	mondays := schedd.When{Cron: "0 9 * * MON", TimeZone: "Europe/Berlin"}
	schedule, err := report.Schedule(context.Background(), client, "report-ada", mondays, "ada")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(schedule.ID, schedule.Spec.TimeZone)
	// Output: report-ada Europe/Berlin
}

// A task can call a URL, which needs no worker.
func ExampleTasks_Create() {
	client, err := schedd.NewClient(schedd.ConfigFromEnv())
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	task, err := client.Tasks.Create(context.Background(), schedd.Task{
		Target: schedd.ToWebhook("https://shop.example/hooks/reminder"),
		Delay:  24 * time.Hour,
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(task.Queue)
	// Output: default
}

// An error names the field that is wrong, and says whether another try can help.
func ExampleError() {
	client, err := schedd.NewClient(schedd.ConfigFromEnv())
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	task := schedd.Task{Target: schedd.ToWorker("remind"), Priority: 10}
	_, err = client.Tasks.Create(context.Background(), task)
	if failure, ok := errors.AsType[*schedd.Error](err); ok {
		fmt.Println(failure.Code, failure.Violations[0].Field, failure.TryAgain)
	}
	// Output: INVALID_ARGUMENT task.priority no
}
