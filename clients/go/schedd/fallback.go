package schedd

import (
	"fmt"
	"maps"
	"time"
)

const (
	// fallbacksMax is the most fallbacks that one outcome can need. A snooze has the longest chain.
	fallbacksMax = 4
	day          = 24 * time.Hour
	waitMax      = 366 * day
	// Nodes before 0.6.0 refuse a longer retry_after.
	olderRetryAfterMax = 7 * day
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
		// Nodes before 0.8.0 refuse this field.
		if snoozed["keepAge"] == true {
			return buildSnoozeReport(asked), "its maximum age counts anew"
		}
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
	// Nodes before 0.7.0 refuse this field.
	if failed["unreadable"] != nil {
		delete(failed, "unreadable")
		return "it becomes a dead letter without being offered to other workers"
	}
	// Nodes before 0.8.0 refuse this field.
	if failed["leaseLost"] == true {
		delete(failed, "leaseLost")
		return "it counts as an ordinary failure"
	}
	asked, _ := failed["retryAfter"].(time.Duration)
	for _, most := range []time.Duration{waitMax, olderRetryAfterMax} {
		if asked > most {
			change = "its retry waits " + formatWait(most) + " or its backoff"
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

func formatWait(wait time.Duration) string {
	if wait >= day {
		return fmt.Sprintf("%d days", wait/day)
	}
	return fmt.Sprintf("%g s", wait.Seconds())
}
