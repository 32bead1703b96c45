// Command worker runs the tasks of the handler "greet". On SIGTERM it finishes its running tasks.
//
//	SCHEDD_ENDPOINTS=http://127.0.0.1:7402 go run ./examples/worker
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

type greeting struct {
	Name string `json:"name"`
}

func greet(ctx context.Context, _ *schedd.Job, payload greeting) (any, error) {
	fmt.Println("greeting", payload.Name)
	select {
	case <-time.After(time.Second): // Stands for the real work.
		return "Hello, " + payload.Name, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func main() {
	client, err := schedd.NewClient(schedd.Config{
		Endpoints: strings.Split(os.Getenv("SCHEDD_ENDPOINTS"), ","),
		APIKey:    os.Getenv("SCHEDD_API_KEY"),
	})
	if err != nil {
		log.Fatal(err)
	}
	worker, err := client.NewWorker(schedd.WorkerConfig{
		Handlers: map[string]schedd.Handler{"greet": schedd.JSONHandler(greet)},
	})
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := worker.Run(ctx); err != nil {
		log.Fatal(err)
	}
}
