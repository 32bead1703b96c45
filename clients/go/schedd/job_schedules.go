// This file implements the schedules of a job: the one in its definition, and those that a program
// creates at run time, such as one for each customer.

package schedd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"time"
)

// Creating a schedule and starting its first run are two calls. This key in the schedule's metadata
// lets the next caller start the run if the creator died between them. It is also the run's request
// id, which each schedule remembers, so callers that race start only one run.
const firstRun = "schedd-first-run"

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
	if when.Immediately {
		panic(invalid("When.Immediately", "is for Schedule, not for Scheduled"))
	}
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
	if err := d.checkUninherited(when); err != nil {
		return nil, err
	}
	// Other calls need no read, since the server warns when a schedule changes its job.
	if when.Immediately || d.isStrict() {
		before, err := d.readAndCheckOwner(ctx, client, id)
		if err != nil {
			return nil, err
		}
		if when.Immediately && (before == nil || awaitsFirstRun(before)) {
			schedule.Metadata = map[string]string{firstRun: "immediately"}
		}
	}
	stored, err := client.Schedules.Apply(ctx, *schedule)
	if err == nil && awaitsFirstRun(stored) && stored.State == ScheduleActive {
		_, err = client.Schedules.Trigger(ctx, id, WithRequestID(firstRun))
	}
	return stored, err
}

func awaitsFirstRun(schedule *Schedule) bool {
	return schedule.Metadata[firstRun] != "" && schedule.Stats.RunCount == 0
}

// Unschedule deletes a schedule if it exists. If the schedule is not this job's, a strict job
// refuses, and any other deletes it with a warning.
func (d *Definition[In, Out]) Unschedule(ctx context.Context, client *Client, id string) error {
	if _, err := d.readAndCheckOwner(ctx, client, id); err != nil {
		return err
	}
	return client.Schedules.Delete(ctx, id, AllowMissing())
}

// Schedules yields this job's schedules, without their inputs. It looks in its application's present
// and former queues, which the server knows, and also in formerQueues. It
// leaves out the schedule of [Definition.Scheduled], which deploys create and remove.
func (d *Definition[In, Out]) Schedules(ctx context.Context, client *Client, formerQueues ...string) iter.Seq2[*Schedule, error] {
	return func(yield func(*Schedule, error) bool) {
		queues, err := d.readQueues(ctx, client)
		if err != nil {
			yield(nil, err)
			return
		}
		queues = append(queues, formerQueues...)
		for one, err := range client.Schedules.List(ctx, ScheduleFilter{Target: d.name, Queues: queues}, ListOptions{}) {
			// The filter also matches a webhook's host or a broker connection with the job's name.
			if err == nil && (findScheduledHandler(one) != d.name || one.Labels["schedd/declared"] != "") {
				continue
			}
			if !yield(one, err) {
				return
			}
		}
	}
}

// readQueues asks for the job's queues. A definition does not know its application, so the server
// infers that from the job's own queue.
func (d *Definition[In, Out]) readQueues(ctx context.Context, client *Client) ([]string, error) {
	own := cmp.Or(d.options.Queue, "default")
	r := client.newRequest(http.MethodGet, "jobs", object{"queue": own}).on(d.name, "/queues")
	var answer struct{ Queues []string }
	if err := client.call(ctx, r, &answer); err != nil {
		return nil, err
	}
	return append(answer.Queues, own), nil
}

// readAndCheckOwner returns nil if no schedule has the id.
func (d *Definition[In, Out]) readAndCheckOwner(ctx context.Context, client *Client, id string) (*Schedule, error) {
	schedule, err := client.Schedules.Get(ctx, id)
	if errors.Is(err, ErrScheduleNotFound) {
		return nil, nil
	}
	if err != nil || findScheduledHandler(schedule) == d.name {
		return schedule, err
	}
	owner := "no job"
	if handler := findScheduledHandler(schedule); handler != "" {
		owner = "the job " + handler
	}
	why := fmt.Sprintf("the schedule %s belongs to %s; Schedules lists this job's own", id, owner)
	return schedule, d.warnOrRefuse("FOREIGN_SCHEDULE", "id", why)
}

func findScheduledHandler(schedule *Schedule) string {
	if worker := schedule.Task.Target.Worker; worker != nil {
		return worker.Handler
	}
	return ""
}

// checkUninherited reports the options of the job's declared schedule that a caller may expect when
// to inherit.
func (d *Definition[In, Out]) checkUninherited(when When) error {
	if d.when == nil {
		return nil
	}
	const why = "is set in Scheduled, which covers only the declared schedule: pass it to Schedule too"
	if d.when.TimeZone != "" && when.TimeZone == "" && when.Every == 0 {
		d.warn("ZONE_NOT_INHERITED", "When.TimeZone", why)
	}
	if cmp.Or(d.when.Overlap, OverlapSkip) != OverlapSkip && when.Overlap == "" {
		return d.warnOrRefuse("OVERLAP_NOT_INHERITED", "When.Overlap", why)
	}
	return nil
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
		w.Monthly.ShortMonths = cmp.Or(w.Monthly.ShortMonths, w.ShortMonths)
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
