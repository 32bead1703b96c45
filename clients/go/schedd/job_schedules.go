// This file implements the schedules of a job: the one in its definition, and those that a program
// creates at run time, such as one for each customer.

package schedd

import (
	"context"
	"fmt"
	"time"
)

// Monthly is one time in each month.
type Monthly struct {
	// Day is 1 to 31.
	Day int
	// At is a time of day such as "09:00". The default is midnight.
	At string
	// ShortMonths is required for a day above 28: [ShortMonthsLastDay] or [ShortMonthsSkip].
	ShortMonths ShortMonths
}

// Scheduled gives the job its own schedule, and returns d. Chain it to Define. An [Application]
// declares the schedule as "APPLICATION:JOB", and deletes it when it is removed from the code.
func (d *Definition[In, Out]) Scheduled(when When, input In) *Definition[In, Out] {
	d.when, d.input = &when, input
	return d
}

// Schedule creates or replaces a schedule of this job, such as one for a customer. Deploys do not
// affect it, so it lasts until Unschedule.
func (d *Definition[In, Out]) Schedule(ctx context.Context, client *Client, id string, when When, input In) (*Schedule, error) {
	schedule, err := d.buildSchedule(id, when, input)
	if err != nil {
		return nil, err
	}
	return client.Schedules.Apply(ctx, *schedule)
}

// Unschedule deletes a schedule if it exists.
func (d *Definition[In, Out]) Unschedule(ctx context.Context, client *Client, id string) error {
	return client.Schedules.Delete(ctx, id, AllowMissing())
}

func (d *Definition[In, Out]) buildSchedule(id string, when When, input In) (*Schedule, error) {
	if d.digest != nil {
		return nil, d.refuseForDigest("have a schedule")
	}
	schedule, err := when.toSchedule()
	if err != nil {
		return nil, err
	}
	template, err := d.buildTemplate(input, "input")
	if err != nil {
		return nil, err
	}
	template.Callbacks = d.addFailureCallback(template.Callbacks)
	schedule.ID, schedule.Task, schedule.Labels = id, template, template.Labels
	return schedule, nil
}

func (w When) toSchedule() (*Schedule, error) {
	schedule := &Schedule{}
	w.applyTo(schedule)
	spec := &schedule.Spec
	kindCount := min(len(spec.Cron), 1) + len(spec.Intervals) + len(spec.RRules)
	if w.Monthly != (Monthly{}) {
		cron, err := w.Monthly.cron()
		if err != nil {
			return nil, err
		}
		spec.Cron, spec.ShortMonths = []string{cron}, w.Monthly.ShortMonths
		kindCount++
	}
	if kindCount != 1 {
		return nil, invalid("When", "needs exactly one of Cron, Every, Monthly and RRule")
	}
	return schedule, nil
}

func (m Monthly) cron() (string, error) {
	at, err := time.Parse("15:04", m.At)
	switch {
	case err != nil && m.At != "":
		return "", invalid("Monthly.At", fmt.Sprintf(`%q is not a time of day like "09:00"`, m.At))
	case m.Day < 1 || m.Day > 31:
		return "", invalid("Monthly.Day", "must be 1 to 31")
	case m.Day > 28 && m.ShortMonths == "":
		const format = "is required, since some months have no day %d: give ShortMonthsLastDay or ShortMonthsSkip"
		return "", invalid("Monthly.ShortMonths", fmt.Sprintf(format, m.Day))
	}
	return fmt.Sprintf("%d %d %d * *", at.Minute(), at.Hour(), m.Day), nil
}
