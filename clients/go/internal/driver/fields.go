// This file takes the steps of test-cluster/interfaces/every-field/route.ts through the client's
// typed calls.

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"log"
	"maps"
	"reflect"
	"slices"
	"strings"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
	"schedd.invalid/schedd.git/clients/go/schedd"
)

type step struct {
	Op, Kind, ID      string
	Value, Definition json.RawMessage
}

func takeStep(client *schedd.Client, s step) any {
	if s.Op == "createByJob" {
		return createByJob(client, s)
	}
	switch s.Kind {
	case "Task":
		return call(client.Tasks, s, func(task *schedd.Task) *string { return &task.ID })
	case "Schedule":
		return call(client.Schedules, s, func(schedule *schedd.Schedule) *string { return &schedule.ID })
	case "Queue":
		return call(client.Queues, s, func(queue *schedd.Queue) *string { return &queue.ID })
	case "Attempt":
		return decodeModel[schedd.Attempt](s.Value)
	}
	return decodeModel[schedd.DeadLetter](s.Value)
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
	value := decodeModel[T](s.Value)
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

// decodeModel drops any field that the struct lacks, so the test reports that field as lost.
func decodeModel[T any](data []byte) (value T) {
	check(protojson.Unmarshal(data, &value))
	return value
}

func createByJob(client *schedd.Client, s step) string {
	ctx := context.Background()
	job := schedd.Define[none, none]("sample", toOptions[schedd.JobOptions](decodeModel[schedd.Task](s.Definition)))
	if s.Kind == "Task" {
		return must(job.Enqueue(ctx, client, none{}, toOptions[schedd.EnqueueOptions](decodeModel[schedd.Task](s.Value)))).ID
	}
	schedule := decodeModel[schedd.Schedule](s.Value)
	id, spec := schedule.ID, schedule.Spec
	schedule.ID, schedule.Spec = "", schedd.ScheduleSpec{}
	return must(job.Schedule(ctx, client, id, toOptions[schedd.When](schedule, spec), none{})).ID
}

// optionNames lists the options of jobs that are not named like their fields.
var optionNames = map[string]string{
	"RetryPolicy": "Retry", "AttemptTimeout": "Timeout", "DeliveryGuarantee": "AtMostOnce", "Delay": "In",
	"ScheduleTime": "At", "Intervals": "Every", "RRules": "RRule", "OverlapPolicy": "Overlap",
}

// toOptions sets an option for each field of the models that is not zero.
func toOptions[Options any](models ...any) (options Options) {
	for _, model := range models {
		for _, field := range reflect.VisibleFields(reflect.TypeOf(model)) {
			value := reflect.ValueOf(model).FieldByIndex(field.Index)
			if value.IsZero() {
				continue
			}
			option := reflect.ValueOf(&options).Elem().FieldByName(cmp.Or(optionNames[field.Name], field.Name))
			if !option.IsValid() {
				log.Fatalf("%T has no option for %s", options, field.Name)
			}
			option.Set(reflect.ValueOf(toOptionValue(field.Name, value.Interface())))
		}
	}
	return options
}

func toOptionValue(field string, value any) any {
	switch field {
	case "Calendars":
		uses := value.([]schedd.CalendarUse)
		return &uses
	case "DeliveryGuarantee":
		return value == schedd.DeliverAtMostOnce
	case "Intervals":
		return value.([]schedd.Interval)[0].Every
	case "Cron", "RRules":
		return strings.Join(value.([]string), "\n")
	}
	return value
}
