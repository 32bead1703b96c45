// Package storetest holds the tests that every webhook.Store has to pass.
package storetest

import (
	"database/sql"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/webhook"
)

// Answering returns work that succeeds.
func Answering(answer string) webhook.Work {
	return func(*sql.Tx) (string, bool, error) { return answer, true, nil }
}

// Run tests the stores that newStore creates. Those stores may share one table.
func Run(t *testing.T, newStore func(keep time.Duration) webhook.Store) {
	store := newStore(0)
	expect := func(t *testing.T, token int64, work webhook.Work, want string, wantErr error) {
		t.Helper()
		if got, err := store.Once(t.Context(), t.Name(), token, work); got != want || !errors.Is(err, wantErr) {
			t.Fatalf("token %d: got %q, %v; want %q, %v", token, got, err, want, wantErr)
		}
	}
	t.Run("a final answer is replayed", func(t *testing.T) {
		expect(t, 5, Answering("first"), "first", nil)
		expect(t, 6, Answering("second"), "first", nil)
		expect(t, 4, Answering("third"), "first", nil)
	})
	t.Run("a failure keeps only its token", func(t *testing.T) {
		broken := errors.New("broken")
		expect(t, 5, func(*sql.Tx) (string, bool, error) { return "", true, broken }, "", broken)
		expect(t, 4, Answering("stale"), "", webhook.ErrStale)
		expect(t, 6, func(*sql.Tx) (string, bool, error) { return "later", false, nil }, "later", nil)
		expect(t, 5, Answering("stale"), "", webhook.ErrStale)
		expect(t, 6, Answering("done"), "done", nil)
	})
	t.Run("a key is busy while its work runs", func(t *testing.T) {
		expect(t, 1, func(*sql.Tx) (string, bool, error) {
			expect(t, 2, Answering("inner"), "", webhook.ErrBusy)
			return "outer", true, nil
		}, "outer", nil)
	})
	t.Run("of many attempts at once, one works", func(t *testing.T) { raceForOneKey(t, store) })
	t.Run("a key is forgotten in the end", func(t *testing.T) {
		store = newStore(time.Millisecond)
		expect(t, 5, Answering("first"), "first", nil)
		for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
			if got, _ := store.Once(t.Context(), t.Name(), 1, Answering("anew")); got == "anew" {
				return
			}
		}
		t.Error("it is still there")
	})
}

func raceForOneKey(t *testing.T, store webhook.Store) {
	var runs atomic.Int32
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() {
			_, err := store.Once(t.Context(), t.Name(), 1, func(*sql.Tx) (string, bool, error) {
				runs.Add(1)
				return "done", true, nil
			})
			if err != nil && !errors.Is(err, webhook.ErrBusy) {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if runs.Load() != 1 {
		t.Errorf("the work ran %d times", runs.Load())
	}
}
