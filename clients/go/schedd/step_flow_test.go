// If this fails, a job that waits until a time becomes a dead letter in a rolling upgrade.

package schedd

import (
	"errors"
	"testing"
)

func TestWaitUntilIsRetriedIfAnOlderNodeRefusesIt(t *testing.T) {
	for field, isFinal := range map[string]bool{"signalUntil": false, "signal_until": true} {
		err := convertRefusal("paid", &Error{Violations: []Violation{{Field: field}}})
		if _, ok := errors.AsType[*StepFailed](err); ok != isFinal {
			t.Errorf("the refusal of %s has become %v", field, err)
		}
	}
}
