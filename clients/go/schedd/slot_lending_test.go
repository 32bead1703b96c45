// If a test in here fails, a worker leases tasks that it has to give back, or runs more handlers than
// it has slots.

package schedd

import (
	"testing"
	"time"
)

// newParkedPass returns a pass in which one goroutine waits, on a worker with one slot.
func newParkedPass(grace time.Duration) (*steps, *slotLender) {
	lender := &slotLender{tokens: make(chan struct{}, 1), keepers: map[string]bool{}}
	lender.tokens <- struct{}{}
	s := &steps{slot: lender.enter("job"), grace: grace, parked: make(chan struct{})}
	s.order.mayHaveBranches = true
	return s, lender
}

func awaitTokens(t *testing.T, lender *slotLender, count int) {
	t.Helper()
	for giveUp := time.Now().Add(30 * time.Second); len(lender.tokens) != count; time.Sleep(time.Millisecond) {
		if time.Now().After(giveUp) {
			t.Fatalf("%d slots are in use, want %d", len(lender.tokens), count)
		}
	}
}

func TestPassLendsItsSlotOnlyAfterItsHandlerHasHadATurn(t *testing.T) {
	s, lender := newParkedPass(time.Hour)
	s.mutex.Lock()
	s.suspendWhenIdle()
	if len(lender.tokens) == 0 {
		t.Error("the slot was lent before the handler could ask for its next step")
	}
	s.mutex.Unlock()
	awaitTokens(t, lender, 0)
}

func TestHandlerThatOutlastsItsPassTakesUpItsSlotAgain(t *testing.T) {
	s, lender := newParkedPass(time.Millisecond)
	s.slot.lend()
	_ = s.stop(ErrSuspended)
	awaitTokens(t, lender, 1)
	s.slot.leave()
	lender.enter("job").lend()
	if len(lender.tokens) == 0 {
		t.Error("the next pass of that handler has lent its slot again")
	}
}
