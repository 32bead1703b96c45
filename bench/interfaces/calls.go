// Command calls uses one feature of the Go client for features.ts, and prints the number of its items.
package main

import (
	"context"
	"fmt"
	"iter"
	"log"
	"os"
	"slices"
	"strconv"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
)

func main() {
	url, namespace, feature := os.Args[1], os.Args[2], os.Args[3]
	count := must(strconv.Atoi(os.Args[4]))
	config := schedd.Config{Endpoints: []string{url}, Namespace: namespace, Timeout: time.Minute}
	client, ctx := must(schedd.NewClient(config)), context.Background()
	target := schedd.ToWorker("nobody")
	switch feature {
	case "create tasks":
		tasks := slices.Repeat([]schedd.Task{{Target: target, Delay: 6 * time.Hour}}, count)
		printCreated(must(client.Tasks.CreateBatch(ctx, tasks)))
	case "create schedules":
		schedules := slices.Repeat([]schedd.Schedule{{
			Spec: schedd.ScheduleSpec{Cron: []string{"0 3 29 2 *"}},
			Task: schedd.TaskTemplate{Target: target},
		}}, count)
		printCreated(must(client.Schedules.CreateBatch(ctx, schedules)))
	case "list tasks":
		printListed(client.Tasks.List(ctx, schedd.TaskFilter{}, schedd.ListOptions{}))
	case "list schedules":
		printListed(client.Schedules.List(ctx, schedd.ScheduleFilter{}, schedd.ListOptions{}))
	}
}

func printCreated(results []schedd.BatchResult) {
	isRefused := func(result schedd.BatchResult) bool { return result.Err != nil }
	fmt.Println(len(slices.DeleteFunc(results, isRefused)))
}

func printListed[T any](items iter.Seq2[T, error]) {
	count := 0
	for item, err := range items {
		must(item, err)
		count++
	}
	fmt.Println(count)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
