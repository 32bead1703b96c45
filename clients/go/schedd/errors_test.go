// If a test in here fails, a call that stops retrying says the wrong thing about its outcome.

package schedd

import "testing"

func TestUnansweredReadIsNotCalledAWrite(t *testing.T) {
	t.Parallel()
	for requestID, want := range map[string]string{
		"":    "node 2 did not answer",
		"r-1": "the write was sent, but nobody confirmed it: node 2 did not answer",
	} {
		err := &Error{Code: ErrOutcomeUnknown, Message: "node 2 did not answer"}
		err.TryAgain, err.RequestID = TryAgainSameRequestID, requestID
		equal(t, err.accountForEarlierTry(err).Message, want)
	}
}

func TestAViolationHasItsReason(t *testing.T) {
	err := parseError([]byte(`{"error": {"status": "INVALID_ARGUMENT", "details": [{"fieldViolations": [
		{"field": "task.queue", "description": "is unknown", "reason": "QUEUE_NOT_FOUND"}]}]}}`))
	equal(t, err.Violations, []Violation{{Field: "task.queue", Description: "is unknown", Reason: "QUEUE_NOT_FOUND"}})
	equal(t, err.Code, ErrInvalidArgument)
}
