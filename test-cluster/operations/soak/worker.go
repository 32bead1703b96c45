// The soak run's Go worker. It prints a line for each job that it starts.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

type input struct {
	ID     string `json:"id"`
	Ms     int    `json:"ms"`
	Filler string `json:"filler"`
}

func work(_ context.Context, _ *schedd.Job, in input) (any, error) {
	fmt.Println(in.ID, len(in.Filler))
	time.Sleep(time.Duration(in.Ms) * time.Millisecond)
	return nil, nil
}

func main() {
	client, err := schedd.NewClient(schedd.Config{Endpoints: strings.Split(os.Args[1], ",")})
	if err != nil {
		log.Fatal(err)
	}
	worker, err := client.NewWorker(schedd.WorkerConfig{
		Handlers:    map[string]schedd.Handler{"go": schedd.JSONHandler(work)},
		Concurrency: 20,
	})
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(worker.Run(context.Background()))
}
