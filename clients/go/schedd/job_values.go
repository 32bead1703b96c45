// This file converts the values of job options for the generated code in job_options.go. Each
// conversion turns a zero option into a zero field, which means "not set".

package schedd

import (
	"reflect"
	"strings"
	"time"
)

// override sets a field to an option's value, unless the option is zero.
func override[T any](field *T, option T) {
	if !reflect.ValueOf(&option).Elem().IsZero() {
		*field = option
	}
}

func toGuarantee(atMostOnce bool) DeliveryGuarantee {
	if atMostOnce {
		return DeliverAtMostOnce
	}
	return ""
}

// toCronList reads one cron expression from each line that is not blank.
func toCronList(lines string) (expressions []string) {
	for line := range strings.SplitSeq(lines, "\n") {
		if strings.TrimSpace(line) != "" {
			expressions = append(expressions, line)
		}
	}
	return expressions
}

func toCalendars(uses *[]CalendarUse) []CalendarUse {
	if uses == nil {
		return nil
	}
	return *uses
}

func toIntervals(every time.Duration) []Interval {
	if every == 0 {
		return nil
	}
	return []Interval{{Every: every}}
}

func toRules(rule string) []string {
	if rule == "" {
		return nil
	}
	return []string{rule}
}
