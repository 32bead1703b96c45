// If a test in here fails, DedupeHandler records work that was told to stop, or repeats work.

package schedd

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"schedd.invalid/schedd.git/clients/go/webhook"
)

func TestDedupeStoresAnyResult(t *testing.T) {
	for want, result := range map[string]any{
		"<nil>": nil, "[]byte{}": []byte(nil), `"text"`: "text", "left out": make(chan int),
	} {
		runs := 0
		once := DedupeHandler(&webhook.MemoryStore{}, DedupeOptions{}, func(context.Context, *Job, *sql.Tx) (any, error) {
			runs++
			return result, nil
		})
		for token := range int64(2) {
			got, err := once(t.Context(), &Job{FencingToken: token})
			if err != nil || runs != 1 || !strings.Contains(fmt.Sprintf("%#v", got), want) {
				t.Errorf("%s: %#v and %v after %d runs", want, got, err, runs)
			}
		}
	}
}

func TestDedupeRecordsNothingAfterALostLease(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	var once Handler
	options := DedupeOptions{Wait: time.Nanosecond}
	once = DedupeHandler(&webhook.MemoryStore{}, options, func(_ context.Context, job *Job, _ *sql.Tx) (any, error) {
		if _, err := once(t.Context(), job); !errors.Is(err, webhook.ErrBusy) {
			t.Errorf("beside a running attempt: %v", err)
		}
		cancel(ErrLeaseLost)
		return fmt.Sprint(job.FencingToken), nil
	})
	if _, err := once(ctx, &Job{FencingToken: 1}); !errors.Is(err, ErrLeaseLost) {
		t.Errorf("the first attempt returns %v", err)
	}
	if got, err := once(t.Context(), &Job{FencingToken: 2}); got != "2" {
		t.Errorf("the second attempt returns %v and %v", got, err)
	}
}

// contextStore fails like a database whose transaction has ended with its context.
type contextStore struct{ webhook.MemoryStore }

func (s *contextStore) Once(ctx context.Context, key string, token int64, work webhook.Work) (string, error) {
	return s.MemoryStore.Once(ctx, key, token, func(tx *sql.Tx) (string, bool, error) {
		answer, isFinal, err := work(tx)
		return answer, isFinal, cmp.Or(err, ctx.Err())
	})
}

func TestDedupeCommitsOnlyUnawareWorkAfterACancel(t *testing.T) {
	for name, c := range map[string]struct {
		cause, want error
		reads       bool
		takes       time.Duration
	}{
		"unaware":    {ErrTaskCancelled, nil, false, time.Second},
		"aware":      {ErrTaskCancelled, ErrTaskCancelled, true, time.Second},
		"too slow":   {ErrTaskCancelled, ErrTaskCancelled, false, time.Hour},
		"terminated": {ErrRunTerminated, ErrRunTerminated, false, time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, abort := context.WithCancelCause(t.Context())
			defer abort(nil)
			ctx, _, cancel := withAttemptTimeout(ctx, time.Minute)
			defer cancel()
			once := DedupeHandler(&contextStore{}, DedupeOptions{}, func(ctx context.Context, _ *Job, _ *sql.Tx) (any, error) {
				abort(c.cause)
				time.Sleep(c.takes)
				return c.reads && ctx.Err() != nil, nil
			})
			watched := &watchedContext{inner: ctx}
			if _, err := once(watched, &Job{}); err != c.want || watched.wasRead.Load() != c.reads {
				t.Errorf("%s: returns %v, and was read: %v", name, err, watched.wasRead.Load())
			}
		})
	}
}
