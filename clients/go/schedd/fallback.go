package schedd

import (
	"fmt"
	"maps"
	"time"
)

const (
	// fallbacksMax bounds the refusals of one attempt's outcome; a snooze has the most steps to go.
	fallbacksMax = 4
	day          = 24 * time.Hour
	waitMax      = 366 * day
	// Nodes before 0.6.0 refuse a longer retry_after.
	olderRetryAfterMax = 7 * day
)

// fallbackFor replaces an outcome that a node has refused as invalid by the nearest that it may
// accept (CLIENT-20), and says what has changed. No change means that nothing is left to try.
func fallbackFor(outcome report, why string) (_ report, change string) {
	switch outcome.verb {
	case ":complete":
		note := completedWith("the result was left out: " + why)
		note["truncated"] = true
		return report{":complete", object{"completed": note}}, "it completes without its result"
	case ":snooze":
		asked := outcome.fields["snoozed"].(object)["delay"].(time.Duration)
		if wait := min(max(asked, time.Second), waitMax); wait != asked {
			return snoozed(wait), "it is put off by " + spanText(wait)
		}
		failed := object{"message": "the task could not be put off: " + why, "retryAfter": asked}
		return failedWith(failed), "it fails, and its retry waits as long"
	case ":fail":
		failed := maps.Clone(outcome.fields["failed"].(object))
		return failedWith(failed), askForLess(failed, why)
	}
	return outcome, ""
}

func askForLess(failed object, why string) (change string) {
	asked, _ := failed["retryAfter"].(time.Duration)
	for _, most := range []time.Duration{waitMax, olderRetryAfterMax} {
		if asked > most {
			change = "its retry waits " + spanText(most) + " or its backoff"
			failed["retryAfter"] = most
			failed["message"] = fmt.Sprintf("%s (%s: %s)", failed["message"], change, why)
			return change
		}
	}
	// Nodes before 0.6.0 refuse these fields.
	if failed["interrupted"] == true || failed["timedOut"] == true {
		failed["interrupted"], failed["timedOut"] = false, false
		return "it counts as an ordinary failure"
	}
	if failed["errorType"] != nil {
		delete(failed, "errorType")
		return "its error has no type"
	}
	return ""
}

func spanText(wait time.Duration) string {
	if wait >= day {
		return fmt.Sprintf("%d days", wait/day)
	}
	return fmt.Sprintf("%g s", wait.Seconds())
}
