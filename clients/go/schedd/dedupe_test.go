// If a test in here fails, DedupeHandler records work that was told to stop, or repeats work.

package schedd

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"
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
