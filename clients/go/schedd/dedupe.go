package schedd

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"schedd.invalid/schedd.git/clients/go/webhook"
)

// DedupeOptions are the options of [DedupeHandler].
type DedupeOptions struct {
	// Scope is a prefix for the keys, for when namespaces or clusters share a store.
	Scope string
	// Wait is how long an attempt waits for another that is still running. Default 10 seconds.
	Wait time.Duration
}

// DedupeHandler makes a handler succeed at most once per task; later attempts get its result.
//
// With a [webhook.PostgresStore], tx is the transaction that records the result: write through it,
// and do not commit it. It rolls back if the handler fails or ctx ends. But if the task is cancelled,
// a handler that never checks ctx, or passes it on, may still commit until its timeout. Workers in
// Go, Python and TypeScript can share a store.
func DedupeHandler(
	store webhook.Store,
	options DedupeOptions,
	handle func(ctx context.Context, job *Job, tx *sql.Tx) (result any, err error),
) Handler {
	return func(ctx context.Context, job *Job) (any, error) {
		// The first task with an id is stored under that id. A later task that reuses the id gets a
		// key that includes its creation time. A retry checks that key first, because the first
		// task's entry may have expired in the meantime. The keys match those of
		// sdk/worker/worker-dedupe.ts.
		idKey := options.Scope + job.IdempotencyKey
		ownKey, createdMs := idKey+"/undefined", int64(0)
		// The creation time is ignored for a schedule's run, whose id contains its time. If a
		// restore recreates the run, it is still the same run.
		if job.Task.ScheduleID == "" && !job.Task.CreateTime.IsZero() {
			createdMs = job.Task.CreateTime.UnixMilli()
			ownKey = fmt.Sprint(idKey, "/", createdMs)
		}
		guard, release := newRollbackGuard(ctx)
		defer release()
		work := func(tx *sql.Tx) (string, bool, error) {
			if err := guard.begin(); err != nil {
				return "", false, err
			}
			result, err := handle(ctx, job, tx)
			if err = cmp.Or(err, guard.findCause(), job.starts.finish()); err != nil {
				return "", false, err
			}
			return encodeStoredResult(result, createdMs), true, nil
		}
		doNothing := func(*sql.Tx) (string, bool, error) { return "", false, nil }
		once := func(key string, work webhook.Work) (*storedResult, error) {
			return awaitTurn(guard.ctx, cmp.Or(options.Wait, 10*time.Second), func() (string, error) {
				return store.Once(guard.ctx, key, job.FencingToken, work)
			})
		}

		var stored *storedResult
		var err error
		if job.Attempt > 1 && createdMs != 0 {
			stored, err = once(ownKey, doNothing)
		}
		if err == nil && stored == nil {
			stored, err = once(idKey, work)
		}
		if err == nil && stored.CreatedMs != 0 && stored.CreatedMs != createdMs {
			stored, err = once(ownKey, work)
		}
		if err != nil {
			return nil, guard.explain(err)
		}
		return stored.result(), nil
	}
}

// awaitTurn repeats a call to the store while another attempt holds the key. It returns nil if the
// store's answer is empty.
func awaitTurn(ctx context.Context, wait time.Duration, ask func() (string, error)) (stored *storedResult, _ error) {
	giveUpAt := time.Now().Add(wait)
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, 500*time.Millisecond) {
		answer, err := ask()
		if !errors.Is(err, webhook.ErrBusy) {
			if err == nil && answer != "" {
				err = json.Unmarshal([]byte(answer), &stored)
			}
			return stored, err
		}
		if time.Until(giveUpAt) < pause {
			return nil, RetryAfter(time.Second, err)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// storedResult is a handler's result in the format that the clients of all languages store.
type storedResult struct {
	// CreatedMs distinguishes tasks with the same id. A result without it applies to all of them.
	CreatedMs int64           `json:"createdMs,omitempty"`
	Value     json.RawMessage `json:"value,omitempty"`
	Bytes     *[]byte         `json:"base64,omitempty"`
}

// encodeStoredResult encodes a result for the store. It never fails, because that would roll back
// finished work.
func encodeStoredResult(result any, createdMs int64) string {
	stored := storedResult{CreatedMs: createdMs}
	if data, isBytes := result.([]byte); isBytes {
		data = append([]byte{}, data...) // A nil slice would be encoded as null.
		stored.Bytes = &data
	} else if why, isLeftOut := result.(leftOutResult); isLeftOut {
		stored.Value, _ = json.Marshal(why.note())
	} else if result != nil {
		var err error
		if stored.Value, err = marshalSafely(result); err != nil {
			stored.Value, _ = json.Marshal(leftOutResult(err.Error()).note())
		}
	}
	answer, _ := json.Marshal(stored)
	return string(answer)
}

func (s *storedResult) result() any {
	var text string
	switch {
	case s.Bytes != nil:
		return *s.Bytes
	case len(s.Value) == 0:
		return nil
	case s.Value[0] == '"' && json.Unmarshal(s.Value, &text) == nil:
		return text
	}
	return s.Value
}
