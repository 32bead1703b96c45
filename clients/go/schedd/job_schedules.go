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
	"regexp"
	"slices"
	"strings"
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
// affect it, so it lasts until Unschedule. If another declared job has a schedule with this id, it
// fails with ErrScheduleExists.
func (d *Definition[In, Out]) Schedule(ctx context.Context, client *Client, id string, when When, input In) (*Schedule, error) {
	schedule, err := d.buildSchedule(id, when, input)
	if err != nil {
		return nil, err
	}
	if err := d.checkUninherited(ctx, client, id, when); err != nil {
		return nil, err
	}
	// Other calls need no read, since the server refuses to replace another job's schedule.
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

// ScheduleChanges says what [Definition.UpdateSchedule] changes. A zero field changes nothing.
type ScheduleChanges[In any] struct {
	// Input is the input of later runs, and of the next attempts of unfinished ones. An attempt in
	// flight keeps the old input, and so does a run that has stored a step.
	Input *In
	// TimeZone is an IANA time zone.
	TimeZone string
	// StartTime is the earliest possible time of a run.
	StartTime time.Time
}

// UpdateSchedule gives one of this job's schedules another input, zone or start time. Everything
// else stays, including a pause.
func (d *Definition[In, Out]) UpdateSchedule(ctx context.Context, client *Client, id string, changes ScheduleChanges[In]) (*Schedule, error) {
	schedule := Schedule{ID: id, Spec: ScheduleSpec{TimeZone: changes.TimeZone, StartTime: changes.StartTime}}
	var mask []string
	if changes.TimeZone != "" {
		mask = append(mask, "spec.time_zone")
	}
	if !changes.StartTime.IsZero() {
		mask = append(mask, "spec.start_time")
	}
	if changes.Input != nil {
		template, err := d.buildTemplate(*changes.Input, "Input")
		if err != nil {
			return nil, err
		}
		schedule.Task = template
		mask = append(mask, "task_template.payload", "task_template.content_type")
		if d.computeKey != nil {
			mask = append(mask, "task_template.concurrency_key")
		}
	}
	if mask == nil {
		return nil, invalid("changes", "are empty: give Input, TimeZone or StartTime")
	}
	if err := d.requireOwnSchedule(ctx, client, id); err != nil {
		return nil, err
	}
	return client.Schedules.Update(ctx, schedule, mask, Option{"updatePendingTasks", changes.Input != nil})
}

// PauseSchedule skips the runs of one of this job's schedules until ResumeSchedule. A run that has
// begun still gets its retries. It takes [WithReason] and [Until].
func (d *Definition[In, Out]) PauseSchedule(ctx context.Context, client *Client, id string, options ...Option) (*Schedule, error) {
	if err := d.requireOwnSchedule(ctx, client, id); err != nil {
		return nil, err
	}
	return client.Schedules.Pause(ctx, id, options...)
}

// ResumeSchedule ends the pause of one of this job's schedules, if it is paused. It takes [CatchUp].
func (d *Definition[In, Out]) ResumeSchedule(ctx context.Context, client *Client, id string, options ...Option) (*Schedule, error) {
	if err := d.requireOwnSchedule(ctx, client, id); err != nil {
		return nil, err
	}
	return client.Schedules.Resume(ctx, id, options...)
}

// Unschedule deletes a schedule if it exists. If it belongs to another declared job, it fails with
// ErrScheduleExists. Runs that are under way go on, and [Definition.UnscheduleAndListRuns] names them.
func (d *Definition[In, Out]) Unschedule(ctx context.Context, client *Client, id string) error {
	_, err := d.UnscheduleAndListRuns(ctx, client, id)
	return err
}

// UnscheduleAndListRuns is like Unschedule, and returns the task ids of the runs that are under way.
func (d *Definition[In, Out]) UnscheduleAndListRuns(ctx context.Context, client *Client, id string) ([]string, error) {
	if _, err := d.readAndCheckOwner(ctx, client, id); err != nil {
		return nil, err
	}
	running, err := client.Schedules.remove(ctx, id, AllowMissing(), Option{"jobId", d.name}, Option{"jobQueue", d.queue()})
	// A server of 0.12.0 does not check the owner, and names the field only in its words.
	if errors.Is(err, ErrInvalidArgument) && strings.Contains(err.Error(), `there is no parameter "job`) {
		return client.Schedules.remove(ctx, id, AllowMissing())
	}
	return running, err
}

// Schedules yields this job's schedules, without their inputs. It looks in its application's present
// and former queues, which the server knows, and also in formerQueues. It
// leaves out the schedule of [Definition.Scheduled], which deploys create and remove.
func (d *Definition[In, Out]) Schedules(ctx context.Context, client *Client, formerQueues ...string) iter.Seq2[*Schedule, error] {
	return func(yield func(*Schedule, error) bool) {
		queues, err := d.readQueues(ctx, client, d.queue())
		if err != nil {
			yield(nil, err)
			return
		}
		queues = append(append(queues, d.queue()), formerQueues...)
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

func (d *Definition[In, Out]) queue() string { return cmp.Or(d.options.Queue, "default") }

// readQueues asks for all queues of the job with this name that has the given one. A definition
// does not know its application, so the server infers it from that queue.
func (d *Definition[In, Out]) readQueues(ctx context.Context, client *Client, queue string) ([]string, error) {
	r := client.newRequest(http.MethodGet, "jobs", object{"queue": queue}).on(d.name, "/queues")
	var answer struct{ Queues []string }
	err := client.call(ctx, r, &answer)
	return answer.Queues, err
}

// requireOwnSchedule fails unless the schedule exists and runs this job.
func (d *Definition[In, Out]) requireOwnSchedule(ctx context.Context, client *Client, id string) error {
	schedule, err := client.Schedules.Get(ctx, id)
	if err != nil {
		return err
	}
	if findScheduledHandler(schedule) != d.name {
		return invalid("id", describeOwner(schedule))
	}
	queue := cmp.Or(schedule.Task.Queue, "default")
	if queue == d.queue() {
		return nil
	}
	// Either a deploy has moved the job, or another application has a job of the same name.
	queues, err := d.readQueues(ctx, client, queue)
	if err != nil || len(queues) == 0 || slices.Contains(queues, d.queue()) {
		return err
	}
	return invalid("id", fmt.Sprintf("the schedule %s belongs to another application's job %s", id, d.name))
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
	return schedule, d.warnOrRefuse("FOREIGN_SCHEDULE", "id", describeOwner(schedule))
}

func describeOwner(schedule *Schedule) string {
	owner := "no job"
	if handler := findScheduledHandler(schedule); handler != "" {
		owner = "the job " + handler
	}
	return fmt.Sprintf("the schedule %s belongs to %s; Schedules lists this job's own", schedule.ID, owner)
}

func findScheduledHandler(schedule *Schedule) string {
	if worker := schedule.Task.Target.Worker; worker != nil {
		return worker.Handler
	}
	return ""
}

// zonelessCron matches lines of cron expressions whose times are the same in every zone, because
// each zone's offset is a multiple of 15 minutes.
var zonelessCron = regexp.MustCompile(`^(\*(/(1|3|5|15))? \* \* \* \*(\n|$))+$`)

// followsUTC is false for times that are the same in every zone. Their schedule has not chosen a
// zone, although it shows UTC.
func followsUTC(spec ScheduleSpec) bool {
	isLocal := func(cron string) bool { return !zonelessCron.MatchString(cron) }
	isWholeDays := func(one Interval) bool { return one.Every%(24*time.Hour) == 0 }
	hasLocalTimes := slices.ContainsFunc(spec.Cron, isLocal) || slices.ContainsFunc(spec.Intervals, isWholeDays)
	hasDates := len(spec.RRules) > 0 || len(spec.Calendars) > 0 || !spec.EndTime.IsZero()
	return cmp.Or(spec.TimeZone, "UTC") == "UTC" && (hasLocalTimes || hasDates)
}

// checkUninherited refuses a when that leaves out an option of the job's declared schedule, which
// the caller may expect it to inherit. It passes if the stored schedule has its default
// already, since a program may repeat the call at each start.
func (d *Definition[In, Out]) checkUninherited(ctx context.Context, client *Client, id string, when When) error {
	if d.when == nil {
		return nil
	}
	const why = "is set in Scheduled, which covers only the declared schedule: pass it to Schedule too"
	// Only such an expression, or an interval that is not whole days, means the same in every zone.
	hasZonelessTimes := zonelessCron.MatchString(when.Cron) || when.Every%(24*time.Hour) != 0
	dependsOnZone := !hasZonelessTimes || when.Calendars != nil && len(*when.Calendars) > 0
	zone := cmp.Or(d.when.TimeZone, "UTC")
	lacksZone := zone != "UTC" && when.TimeZone == "" && dependsOnZone
	lacksOverlap := cmp.Or(d.when.Overlap, OverlapSkip) != OverlapSkip && when.Overlap == ""
	lacksCatchup := cmp.Or(d.when.Catchup.Mode, CatchupOnce) != CatchupOnce && when.Catchup.Mode == ""
	if !lacksZone && !lacksOverlap && !lacksCatchup {
		return nil
	}
	stored, err := client.Schedules.Get(ctx, id)
	if err != nil && !errors.Is(err, ErrScheduleNotFound) {
		return err
	}
	isNew := err != nil || findScheduledHandler(stored) != d.name
	if lacksZone && (isNew || !followsUTC(stored.Spec)) {
		// Inheriting the zone would move the runs of every schedule that a program writes again.
		return invalid("When.TimeZone", fmt.Sprintf(`%s, as %q or "UTC"`, why, zone))
	}
	if lacksOverlap && (isNew || stored.OverlapPolicy != OverlapSkip) {
		return invalid("When.Overlap", why)
	}
	if lacksCatchup && (isNew || stored.Catchup.Mode != CatchupOnce) {
		return invalid("When.Catchup", why)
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
