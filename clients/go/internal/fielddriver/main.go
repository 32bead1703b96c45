// Command fielddriver takes the steps of test-cluster/every-field through this client's typed
// calls. Its arguments are the endpoint and the namespace; route.ts there describes the steps.
package main

import (
	"context"
	"encoding/json"
	"log"
	"maps"
	"os"
	"slices"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
	"schedd.invalid/schedd.git/clients/go/schedd"
)

type step struct {
	Op, Kind, ID string
	Value        json.RawMessage
}

func main() {
	client := must(schedd.NewClient(schedd.Config{Endpoints: os.Args[1:2], Namespace: os.Args[2]}))
	var steps []step
	check(json.NewDecoder(os.Stdin).Decode(&steps))
	results := make([]json.RawMessage, len(steps))
	for i, s := range steps {
		log.SetPrefix(s.Op + " " + string(s.Value) + ": ")
		results[i] = must(protojson.Marshal(take(client, s)))
	}
	check(json.NewEncoder(os.Stdout).Encode(results))
}

func take(client *schedd.Client, s step) any {
	switch s.Kind {
	case "Task":
		return call(client.Tasks, s, func(task *schedd.Task) *string { return &task.ID })
	case "Schedule":
		return call(client.Schedules, s, func(schedule *schedd.Schedule) *string { return &schedule.ID })
	case "Queue":
		return call(client.Queues, s, func(queue *schedd.Queue) *string { return &queue.ID })
	case "Attempt":
		return valueOf[schedd.Attempt](s)
	}
	return valueOf[schedd.DeadLetter](s)
}

type collection[T any] interface {
	Create(context.Context, T, ...schedd.Option) (*T, error)
	Update(context.Context, T, []string, ...schedd.Option) (*T, error)
	Get(context.Context, string) (*T, error)
}

func call[T any](resources collection[T], s step, idOf func(*T) *string) any {
	ctx := context.Background()
	if s.Op == "get" {
		return must(resources.Get(ctx, s.ID))
	}
	value := valueOf[T](s)
	switch s.Op {
	case "create":
		return idOf(must(resources.Create(ctx, value)))
	case "update":
		var fields map[string]any
		check(json.Unmarshal(s.Value, &fields))
		*idOf(&value) = s.ID
		return must(resources.Update(ctx, value, slices.Sorted(maps.Keys(fields))))
	}
	return value
}

// valueOf drops what the struct has no field for, which the test then misses.
func valueOf[T any](s step) (value T) {
	check(protojson.Unmarshal(s.Value, &value))
	return value
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
