package schedd

import (
	"context"
	"iter"
	"net/http"
	"time"
)

// Schedules creates, reads and changes schedules.
type Schedules struct{ client *Client }

// Create creates a schedule. It fails with ErrScheduleExists if the id is taken. It takes
// [AllowExisting].
func (s Schedules) Create(ctx context.Context, schedule Schedule, options ...Option) (*Schedule, error) {
	schedule.Task.ContentType = detectContentType(schedule.Task.Payload, schedule.Task.ContentType)
	r := s.client.newRequest(http.MethodPost, "schedules", object{"schedule": &schedule}, options...)
	return fetch[Schedule](ctx, s.client, r, "schedule")
}

// Apply creates the schedule, or replaces its definition. A paused schedule stays paused. It is
// safe for every instance of a program to call Apply at startup.
func (s Schedules) Apply(ctx context.Context, schedule Schedule, options ...Option) (*Schedule, error) {
	return s.Update(ctx, schedule, scheduleFields, append([]Option{AllowMissing()}, options...)...)
}

// Update changes the fields that the mask names, such as "spec.cron", to their values in schedule.
// With a nil mask, it changes those that are not zero, also inside Spec, Task and policies. A new
// cron expression, interval or rule then replaces the schedule's only kind of timing, whereas a
// mask leaves the kinds that it does not name.
func (s Schedules) Update(ctx context.Context, schedule Schedule, mask []string, options ...Option) (*Schedule, error) {
	schedule.Task.ContentType = detectContentType(schedule.Task.Payload, schedule.Task.ContentType)
	fields := object{"schedule": &schedule, "updateMask": mask}
	r := s.client.newRequest(http.MethodPatch, "schedules", fields, options...).on(schedule.ID, "")
	return fetch[Schedule](ctx, s.client, r, "schedule")
}

// Get returns a schedule, or fails with ErrScheduleNotFound.
func (s Schedules) Get(ctx context.Context, id string) (*Schedule, error) {
	r := s.client.newRequest(http.MethodGet, "schedules", nil).on(id, "")
	return fetch[Schedule](ctx, s.client, r, "schedule")
}

// List yields the matching schedules in the order of their ids.
func (s Schedules) List(ctx context.Context, filter ScheduleFilter, options ListOptions) iter.Seq2[*Schedule, error] {
	r := s.client.newRequest(http.MethodGet, "schedules", options.toRequestFields(filter))
	return list[Schedule](ctx, s.client, r, "schedules")
}

// Pause skips all occurrences until Resume. It takes [WithReason], [Until] and [WithEtag].
func (s Schedules) Pause(ctx context.Context, id string, options ...Option) (*Schedule, error) {
	r := s.client.newRequest(http.MethodPost, "schedules", nil, options...).on(id, ":pause")
	return fetch[Schedule](ctx, s.client, r, "schedule")
}

// Resume ends a pause. It takes [CatchUp] and [WithEtag].
func (s Schedules) Resume(ctx context.Context, id string, options ...Option) (*Schedule, error) {
	r := s.client.newRequest(http.MethodPost, "schedules", nil, options...).on(id, ":resume")
	return fetch[Schedule](ctx, s.client, r, "schedule")
}

// Trigger starts a run now, also during a pause. The overlap policy may skip it.
func (s Schedules) Trigger(ctx context.Context, id string, options ...Option) (*Task, error) {
	r := s.client.newRequest(http.MethodPost, "schedules", nil, options...).on(id, ":trigger")
	return fetch[Task](ctx, s.client, r, "task")
}

// BackfillOptions limits a backfill, and says how its runs take place.
type BackfillOptions struct {
	// Force also runs the times that have no record, although they may have run before.
	Force bool
	// DryRun only counts the occurrences that would run.
	DryRun bool
	// OverlapPolicy applies to these runs. The default skips none of them.
	OverlapPolicy OverlapPolicy
	// NewestFirst starts with the newest occurrence.
	NewestFirst bool
	// MaxAffected refuses the backfill if more occurrences would run. The default is 10,000.
	MaxAffected int64
	// MaxPerSecond limits how fast tasks are created. The default is 10.
	MaxPerSecond float64
}

// Backfill runs the missed occurrences of a past period, and none that has run. The period includes
// From and excludes Until. If it cannot tell whether a time has run, the call fails with
// ErrBackfillRefused, or its operation fails, before anything runs.
func (s Schedules) Backfill(ctx context.Context, id string, period TimeRange, how BackfillOptions, options ...Option) (*Operation, error) {
	fields := object{
		"startTime": period.From, "endTime": period.Until, "force": how.Force, "dryRun": how.DryRun,
		"overlapPolicy": how.OverlapPolicy, "newestFirst": how.NewestFirst,
		"maxAffected": how.MaxAffected, "maxPerSecond": how.MaxPerSecond,
	}
	r := s.client.newRequest(http.MethodPost, "schedules", fields, options...).on(id, ":backfill")
	return fetch[Operation](ctx, s.client, r, "operation")
}

// Delete deletes a schedule. It takes [CancelTasks], [AllowMissing] and [WithEtag].
func (s Schedules) Delete(ctx context.Context, id string, options ...Option) error {
	_, err := s.remove(ctx, id, options...)
	return err
}

// remove deletes a schedule, and returns the task ids of its runs that are under way.
func (s Schedules) remove(ctx context.Context, id string, options ...Option) ([]string, error) {
	r := s.client.newRequest(http.MethodDelete, "schedules", nil, options...).on(id, "")
	var answer struct {
		RunningTaskIDs []string `api:"runningTaskIds"`
	}
	err := s.client.call(ctx, r, &answer)
	return answer.RunningTaskIDs, err
}

// OccurrenceFilter selects a schedule's past occurrences. Its zero value matches all.
type OccurrenceFilter struct {
	// States matches any of these states.
	States []TaskState
	// NominalTime matches the occurrences that were scheduled for a time in this range.
	NominalTime TimeRange
}

// Occurrences yields a schedule's runs and skipped occurrences, newest first. The schedule
// remembers its newest 400 outcomes after their tasks are gone. Those have Remembered set, and no
// payload or result. [Schedules.ExplainPeriod] says if a time is older.
func (s Schedules) Occurrences(ctx context.Context, id string, filter OccurrenceFilter, options ListOptions) iter.Seq2[*Task, error] {
	fields := options.toRequestFields(nil)
	delete(fields, "filter")
	fields["states"], fields["nominalTime"] = filter.States, filter.NominalTime
	r := s.client.newRequest(http.MethodGet, "schedules", fields).on(id, "/occurrences")
	return list[Task](ctx, s.client, r, "tasks")
}

// Explain says why a schedule did or did not run at a time. If at is zero, it describes the
// schedule's present state.
func (s Schedules) Explain(ctx context.Context, id string, at time.Time) ([]Explanation, error) {
	return s.explain(ctx, object{"scheduleId": id, "atTime": at})
}

// ExplainPeriod says why a schedule did or did not run on a day such as "2027-03-03", or in a month
// such as "2027-03". The period is taken in timeZone or, if that is empty, in the schedule's zone.
func (s Schedules) ExplainPeriod(ctx context.Context, id, period, timeZone string) ([]Explanation, error) {
	if period == "" {
		return nil, invalid("period", "is required: give a day such as 2027-03-03, or a month such as 2027-03")
	}
	return s.explain(ctx, object{"scheduleId": id, "period": period, "periodTimeZone": timeZone})
}

func (s Schedules) explain(ctx context.Context, question object) ([]Explanation, error) {
	// This POST is a read, so it gets no request id.
	r := &request{method: http.MethodPost, path: s.client.path("schedules:explain"), fields: question}
	var answer struct{ Explanations []Explanation }
	err := s.client.call(ctx, r, &answer)
	return answer.Explanations, err
}

// Occurrence is one of the times at which a schedule is due.
type Occurrence struct {
	Time time.Time `api:"nominalTime"`
	// SkipReason is a value such as "SKIP_REASON_CALENDAR". It is empty if the occurrence would
	// run.
	SkipReason string
}

// Preview returns the next count occurrences of spec, up to 1,000. If from is zero, it starts now.
func (s Schedules) Preview(ctx context.Context, spec ScheduleSpec, from time.Time, count int) ([]Occurrence, error) {
	// This POST is a read, so it gets no request id.
	r := &request{
		method: http.MethodPost,
		path:   s.client.path("schedules:matchingTimes"),
		fields: object{"spec": spec, "startTime": from, "count": count},
	}
	var answer struct{ Times []Occurrence }
	err := s.client.call(ctx, r, &answer)
	return answer.Times, err
}
