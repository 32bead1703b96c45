// If a case in here fails, finished work is failed or repeated because of its result, or an
// argument changes on its way through a cluster.

package scheddtest_test

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/arbitrary"
	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/scheddtest"
	"schedd.invalid/schedd.git/clients/go/webhook"
)

type explosive struct{}

func (explosive) MarshalJSON() ([]byte, error) { panic("not now") }

func buildResult(seed uint64) any {
	loop := map[string]any{}
	loop["self"] = loop
	hostile := []any{loop, explosive{}, json.RawMessage("{"), json.RawMessage("\"\xff\""), strings.Repeat("€", 30_000)}
	if at := int(seed % 60); at < len(hostile) {
		return hostile[at]
	}
	source := arbitrary.New(seed)
	return source.Value(source.Type(3)).Elem().Interface()
}

func anyResult(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	var callCount atomic.Int64
	work := func(seed uint64) any {
		callCount.Add(1)
		return buildResult(seed)
	}
	define := func(name string) *schedd.Definition[uint64, any] { return schedd.Define[uint64, any]("return-" + name) }
	alone, once, together := define("alone"), define("once"), define("together")
	alone.Handle(app, func(_ context.Context, _ *schedd.Job, seed uint64) (any, error) { return work(seed), nil })
	once.HandleOnce(app, &webhook.MemoryStore{}, func(_ context.Context, _ *schedd.Job, _ *sql.Tx, seed uint64) (any, error) {
		return work(seed), nil
	})
	together.HandleBatch(app, schedd.BatchHandler[uint64, any]{Size: 5, Wait: time.Millisecond,
		Handle: func(_ context.Context, items []schedd.BatchItem[uint64]) (all []schedd.Outcome[any], _ error) {
			for _, item := range items {
				all = append(all, schedd.Outcome[any]{Result: work(item.Input)})
			}
			return all, nil
		}})
	cluster.Work(app)
	seeds := arbitrary.Seeds(60)
	// Each result is either readable or reported as invalid, and the same for all kinds of handler.
	firstRead := map[uint64]string{}
	for _, job := range []*schedd.Definition[uint64, any]{alone, once, together} {
		for i, run := range must(job.EnqueueMany(t.Context(), app.Client, seeds, schedd.EnqueueOptions{Retry: oneAttempt})) {
			result, err := run.Result(t.Context())
			read := arbitrary.Dump(reflect.ValueOf(&result))
			if job == alone {
				firstRead[seeds[i]] = read
			}
			if err != nil && !errors.Is(err, schedd.ErrInvalidResult) || read != firstRead[seeds[i]] {
				t.Errorf("SEED=%d, %s: %s, %v", seeds[i], job.Name(), read, err)
			}
		}
	}
	expect(t, callCount.Load(), "180")
}

func anyArgument(t *testing.T, cluster *scheddtest.Cluster, app *schedd.Application) {
	type input struct {
		Text  string
		Cents map[int64]*float64
		Times []time.Time
		Extra any
		Bytes *[]byte
		//lint:ignore U1000 The generator sets it by reflection.
		hidden [1]bool
	}
	describe := schedd.Define[input, string]("describe", schedd.JobOptions{Strict: true})
	describe.Handle(app, func(_ context.Context, _ *schedd.Job, in input) (string, error) {
		return arbitrary.Dump(reflect.ValueOf(&in)), nil
	})
	cluster.Work(app)
	acceptedCount := 0
	for _, seed := range arbitrary.Seeds(300) {
		sent := arbitrary.New(seed).Value(reflect.TypeFor[input]())
		run, err := describe.Enqueue(t.Context(), app.Client, sent.Elem().Interface().(input))
		if errors.Is(err, schedd.ErrInvalidArgument) {
			continue
		}
		acceptedCount++
		if got, err := must(run, err).Result(t.Context()); got != arbitrary.Dump(sent) {
			t.Errorf("SEED=%d: sent %s, got %s, %v", seed, arbitrary.Dump(sent), got, err)
		}
	}
	expect(t, acceptedCount > 20, "true")
}
