// The schedules of a job: its own, and those for single customers.

package schedd

import (
	"context"
	"fmt"
	"time"
)

// When says when a schedule runs. It needs exactly one of Cron, Every and Monthly.
type When struct {
	Cron    string
	Every   time.Duration
	Monthly Monthly
	// TimeZone is like "Europe/Berlin". Default UTC.
	TimeZone string
	// StartTime and EndTime bound the runs, if they are not zero.
	StartTime, EndTime time.Time
	// Overlap decides if the run before has not ended. Default [OverlapSkip].
	Overlap OverlapPolicy
	// Catchup decides about runs that were missed while the cluster was down.
	Catchup CatchupPolicy
}

// Monthly is one time in each month.
type Monthly struct {
	// Day is 1 to 31.
	Day int
	// At is like "09:00". Default midnight.
	At string
	// ShortMonths is required for a day above 28: [ShortMonthsLastDay] or [ShortMonthsSkip].
	ShortMonths ShortMonths
}

// Scheduled gives the job a schedule of its own, and returns d. Call it with Define. An
// [Application] declares it as "APPLICATION:JOB", and removes it when its code has it no more.
func (d *Definition[In, Out]) Scheduled(when When, input In) *Definition[In, Out] {
	d.when, d.input = &when, input
	return d
}

// Schedule creates or replaces a schedule of this job, such as one for a customer. It lasts until
// Unschedule, whatever the application declares.
func (d *Definition[In, Out]) Schedule(ctx context.Context, client *Client, id string, when When, input In) (*Schedule, error) {
	schedule, err := d.scheduleOf(id, when, input)
	if err != nil {
		return nil, err
	}
	return client.Schedules.Apply(ctx, *schedule)
}

// Unschedule deletes a schedule, if it is there.
func (d *Definition[In, Out]) Unschedule(ctx context.Context, client *Client, id string) error {
	return client.Schedules.Delete(ctx, id, AllowMissing())
}

func (d *Definition[In, Out]) scheduleOf(id string, when When, input In) (*Schedule, error) {
	if d.digest != nil {
		return nil, d.digestCannot("have a schedule")
	}
	spec, err := when.spec()
	if err != nil {
		return nil, err
	}
	template, err := d.templateOf(input, "input")
	if err != nil {
		return nil, err
	}
	return &Schedule{ID: id, Spec: spec, Task: template, OverlapPolicy: when.Overlap, Catchup: when.Catchup}, nil
}

func (w When) spec() (ScheduleSpec, error) {
	spec := ScheduleSpec{TimeZone: w.TimeZone, StartTime: w.StartTime, EndTime: w.EndTime}
	if w.Cron != "" {
		spec.Cron = append(spec.Cron, w.Cron)
	}
	if w.Every != 0 {
		spec.Intervals = []Interval{{Every: w.Every}}
	}
	if w.Monthly != (Monthly{}) {
		cron, err := w.Monthly.cron()
		if err != nil {
			return spec, err
		}
		spec.Cron, spec.ShortMonths = append(spec.Cron, cron), w.Monthly.ShortMonths
	}
	if len(spec.Cron)+len(spec.Intervals) != 1 {
		return spec, invalid("When", "needs exactly one of Cron, Every and Monthly")
	}
	return spec, nil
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
