// These tests check the numbers by which the cluster sorts outcomes. A failure means that a race can
// have another winner in a replay.

package schedd

import "testing"

func TestOutcomeSentBeforeAnyGoroutineKeepsItsPlace(t *testing.T) {
	s, first, second := &steps{acceptsSequence: true}, object{}, object{}
	err := s.store(&ticket{}, first, func(object) error {
		// A goroutine takes its first step while the handler's own outcome is on its way.
		s.order.hasGoroutines = true
		return s.store(&ticket{}, second, func(object) error { return nil })
	})
	if err != nil || first["sequence"] != 1 || second["sequence"] != 2 {
		t.Fatalf("the outcomes were sent as %v and %v, with the error %v", first, second, err)
	}
}
