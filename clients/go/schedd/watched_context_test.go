package schedd

import (
	"context"
	"testing"
)

func TestALookAtAnyContextCountsForTheWholeBatch(t *testing.T) {
	looks := map[string]func(batch, item context.Context){
		"none":    func(batch, item context.Context) { _, _ = batch.Value(1), item.Value(1) },
		"batch":   func(batch, _ context.Context) { _ = batch.Err() },
		"item":    func(_, item context.Context) { <-item.Done() },
		"cause":   func(_, item context.Context) { _ = context.Cause(item) },
		"derived": func(_, item context.Context) { context.AfterFunc(item, func() {}) },
	}
	for name, look := range looks {
		ended, abort := context.WithCancelCause(context.Background())
		abort(ErrAttemptTimedOut)
		var batches collector[int, int]
		batches.Handle = func(ctx context.Context, items []BatchItem[int]) ([]Outcome[int], error) {
			look(ctx, items[0].Context)
			return make([]Outcome[int], len(items)), nil
		}
		first, second := &watchedContext{inner: ended}, &watchedContext{inner: ended}
		batches.call([]*member[int, int]{
			{BatchItem[int]{Context: first}, make(chan Outcome[int], 1)},
			{BatchItem[int]{Context: second}, make(chan Outcome[int], 1)},
		})
		if seen := second.findSeenStop(); (seen == nil) != (name == "none") {
			t.Errorf("with the look %q, the other item has seen the stop %v", name, seen)
		}
	}
}
