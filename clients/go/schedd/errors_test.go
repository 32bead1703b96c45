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
