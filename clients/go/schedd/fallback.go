package schedd

import (
	"fmt"
	"maps"
	"time"
)

const (
	// fallbacksMax is the most fallbacks that one outcome can need.
	fallbacksMax = 2
	day          = 24 * time.Hour
	waitMax      = 366 * day
)

// chooseFallback returns a simpler report for an outcome that a node has refused as invalid. Otherwise
// the lease would expire, and finished work would run again (CLIENT-20). change describes the
// difference, and is empty if there is nothing left to try.
func chooseFallback(outcome report, why string) (_ report, change string) {
	switch outcome.verb {
	case ":complete":
		note := encodeResult(leftOutResult(why))
		return report{":complete", object{"completed": note}}, "it completes without its result"
	case ":snooze":
		snoozed := outcome.fields["snoozed"].(object)
		asked := snoozed["delay"].(time.Duration)
		if wait := min(max(asked, time.Second), waitMax); wait != asked {
			return buildSnoozeReport(wait), "it is put off by " + formatWait(wait)
		}
		failed := object{"message": "the task could not be put off: " + why, "retryAfter": asked}
		return buildFailureReport(failed), "it fails, and its retry waits as long"
	case ":fail":
		failed := maps.Clone(outcome.fields["failed"].(object))
		return buildFailureReport(failed), simplifyFailure(failed, why)
	}
	return outcome, ""
}

func simplifyFailure(failed object, why string) (change string) {
	if asked, _ := failed["retryAfter"].(time.Duration); asked > waitMax {
		change = "its retry waits " + formatWait(waitMax) + " or its backoff"
		failed["retryAfter"] = waitMax
		failed["message"] = fmt.Sprintf("%s (%s: %s)", failed["message"], change, why)
		return change
	}
	if failed["errorType"] != nil {
		delete(failed, "errorType")
		return "its error has no type"
	}
	return ""
}

func formatWait(wait time.Duration) string {
	if wait >= day {
		return fmt.Sprintf("%d days", wait/day)
	}
	return fmt.Sprintf("%g s", wait.Seconds())
}
