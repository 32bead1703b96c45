// This file refuses the durations that can only be a number without a unit. A time.Duration counts
// nanoseconds, so `Timeout: 30` compiles, and would time out every attempt.

package schedd

import (
	"regexp"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
)

const unitAdvice = "A time.Duration counts nanoseconds: for an hour write time.Hour, not 3600"

// limitField matches the paths of timeouts, intervals and backoffs. It leaves out delays and waits
// for signals, which the server rounds up, because time.Until may return a tiny one.
var limitField = regexp.MustCompile(
	`(^|\.)(attemptTimeout|startDeadline|timeout|leaseTtl|every|maxAge|minBackoff|maxBackoff|backoff|waits\[\d+\])$`)

// checkLimit refuses a timeout, interval or backoff of less than a millisecond. Zero means unset.
func checkLimit(field string, limit time.Duration) *Error {
	if limit <= 0 || limit >= time.Millisecond {
		return nil
	}
	return invalid(field, "is "+limit.String()+", which is less than a millisecond. "+unitAdvice)
}

// checkLimits applies checkLimit to all such fields of a message, and returns the first refusal.
func checkLimits(message any) (refusal *Error) {
	protojson.EachDuration(message, func(path string, d time.Duration) {
		if refusal == nil && d < time.Millisecond && limitField.MatchString(path) {
			refusal = checkLimit(path, d)
		}
	})
	return refusal
}
