// Code generated from proto/job-options.ts by `npm run generate`. DO NOT EDIT.

package schedd

import "time"

// JobOptions apply to all tasks of a job. An option that is zero takes the application's default,
// or else the queue's setting.
type JobOptions struct {
	// The queue of the task, by default "default". If only a call names a queue, add it to the
	// application's queues, so that its workers poll it.
	Queue string
	// The priority among the READY tasks of a queue, from 0 (the default) to 9, which is the most
	// urgent. It rises slowly while the task waits, so that no task starves.
	Priority int
	// Labels for filtering. The labels of a call are added to the job's.
	Labels map[string]string
	// Data that is stored with the task and given to workers, but is not searchable. At most 64;
	// keys at most 63 characters, values at most 4096, 16 KiB in all. The BASIC view omits this.
	Metadata map[string]string
	// How failed attempts are retried. The queue's policy supplies whatever is not set.
	Retry RetryPolicy
	// A job expires if it has not started this long after it was due.
	StartDeadline time.Duration
	// The time limit of each attempt. The default is the queue's, or else 30 seconds.
	Timeout time.Duration
	// If true, an attempt whose outcome is unknown, as after a crash, is not repeated.
	AtMostOnce bool
	// Up to 8 messages to send about the task's outcome.
	Callbacks []Callback
	// Jobs with the same key share the key limit of their queue. Use [Definition.KeyedBy] to
	// compute the key from the input.
	ConcurrencyKey string
	// The key and weight by which the task shares its queue's capacity with others. Unset means the
	// concurrency key is also the fairness key, with weight 1.
	Fairness Fairness
	// HasFailureHandler makes producers request a call of the [Definition.OnFailure] handler.
	HasFailureHandler bool
	// ExemptWaits names the waits for signals that this code has removed, or before which it has
	// inserted a step. A job that has stored any other wait begins no step until its handler has
	// asked for that wait, since the code may be too old to know it. A name that ends in "*" stands
	// for all with that beginning.
	ExemptWaits []string
	// RetryOn says which errors are worth another attempt. Any other error or panic makes the task a
	// dead letter at once. It is not asked about [RetryAfter], [Snooze], or an attempt that was told
	// to stop. By default all errors are retried.
	RetryOn func(error) bool
	// Strict refuses likely mistakes, such as an input that would arrive changed. By default the job
	// warns once through log/slog. The environment variable SCHEDD_STRICT=1 makes all jobs strict.
	Strict bool
}

// EnqueueOptions apply to a single call. An option that is not zero overrides the job's.
type EnqueueOptions struct {
	// An id of your own, such as "trial-42". By default a new id is generated.
	ID string
	// The queue of the task, by default "default". If only a call names a queue, add it to the
	// application's queues, so that its workers poll it.
	Queue string
	// The time at which the job is due. The default is now.
	At time.Time
	// How long from now the job is due. Give either a delay or a time.
	In time.Duration
	// The priority among the READY tasks of a queue, from 0 (the default) to 9, which is the most
	// urgent. It rises slowly while the task waits, so that no task starves.
	Priority int
	// Labels for filtering. The labels of a call are added to the job's.
	Labels map[string]string
	// Data that is stored with the task and given to workers, but is not searchable. At most 64;
	// keys at most 63 characters, values at most 4096, 16 KiB in all. The BASIC view omits this.
	Metadata map[string]string
	// How failed attempts are retried. The queue's policy supplies whatever is not set.
	Retry RetryPolicy
	// A job expires if it has not started this long after it was due.
	StartDeadline time.Duration
	// The time limit of each attempt. The default is the queue's, or else 30 seconds.
	Timeout time.Duration
	// If true, an attempt whose outcome is unknown, as after a crash, is not repeated.
	AtMostOnce bool
	// Prevents a second task with the same key. If unset, only ID makes the task unique. The key
	// stays in the queue in which the task was created, even if the task moves.
	Dedupe Dedupe
	// Delays the task by an offset within a window. The default is the queue's jitter. The offset
	// is chosen on creation, and NextAttemptTime includes it.
	Jitter Jitter
	// How long the task is kept after it has finished, from 1 minute to 366 days. The default is
	// the queue's retention. If nobody has set one, it is unset: a FAILED task then stays, and any
	// other is kept for 7 days. The minimum ensures that a request which is retried after a lost
	// response still finds the task.
	Retention time.Duration
	// Up to 8 messages to send about the task's outcome.
	Callbacks []Callback
	// An optional key of at most 128 bytes. Tasks with the same ordering key in a queue run one at
	// a time, in the order of ScheduleTime and then of creation. A task that is being retried holds
	// up the later ones until it has ended. With an ordering key there is no jitter, and the queue
	// cannot be changed. ID must be empty, because the server chooses an id that belongs to the
	// key's shard.
	OrderingKey string
	// Jobs with the same key share the key limit of their queue. Use [Definition.KeyedBy] to
	// compute the key from the input.
	ConcurrencyKey string
	// The key and weight by which the task shares its queue's capacity with others. Unset means the
	// concurrency key is also the fairness key, with weight 1.
	Fairness Fairness
	// The caller's trace context, which is sent with every attempt.
	TraceContext TraceContext
	// What happens if the id is taken. By default the call fails.
	IfExists IfExists
	// RequestID works like [WithRequestID]. Only Enqueue and EnqueueMany use it.
	RequestID string
}

// When says when a schedule runs. It needs exactly one of Cron, Every, Monthly and RRule.
type When struct {
	// One or more cron expressions, such as "0 3 * * *". Put each expression on a line of its own.
	Cron string
	// The fixed interval between runs.
	Every time.Duration
	// An RFC 5545 recurrence rule, such as "FREQ=MONTHLY;BYDAY=-1FR".
	RRule string
	// Calendars of the namespace that exclude, select or move days. At most 16. It is a pointer so
	// that When stays comparable.
	Calendars *[]CalendarUse
	// The earliest possible time. The default is the time of creation.
	StartTime time.Time
	// The last possible time, included. By default there is no end.
	EndTime time.Time
	// The IANA time zone for cron expressions, rules, calendars and intervals of whole days. The
	// default is `UTC`. An unknown name is refused.
	TimeZone string
	// What happens to a local time that does not exist because the clocks go forward. The default
	// is SHIFT_FORWARD.
	DSTGapPolicy DSTGapPolicy
	// What happens to a local time that occurs twice because the clocks go back. The default is
	// FIRST.
	DSTOverlapPolicy DSTOverlapPolicy
	// What happens to a day in Cron or RRules that some months lack, such as the 31st. The default
	// is SKIP, with a warning.
	ShortMonths ShortMonths
	// What happens if the previous run has not ended. By default the new run is skipped.
	Overlap OverlapPolicy
	// How many runs may be unfinished at the same time before the overlap policy applies. The
	// default is 1. At most 1000.
	MaxConcurrentRuns int
	// The maximum number of occurrences that BUFFER_ALL keeps waiting. The default is 1000. At most
	// 10,000.
	BufferLimit int
	// What happens to runs that were missed while the cluster was down.
	Catchup CatchupPolicy
	// Monthly runs the job on one day of each month.
	Monthly Monthly
	// Immediately starts an extra run at once if the schedule is new. Replacing a schedule starts
	// none. Only [Definition.Schedule] takes it.
	Immediately bool
}

func (o JobOptions) applyTo(target *TaskTemplate) {
	override(&target.Queue, o.Queue)
	override(&target.Priority, o.Priority)
	override(&target.Labels, o.Labels)
	override(&target.Metadata, o.Metadata)
	override(&target.RetryPolicy, o.Retry)
	override(&target.StartDeadline, o.StartDeadline)
	override(&target.AttemptTimeout, o.Timeout)
	override(&target.DeliveryGuarantee, toGuarantee(o.AtMostOnce))
	override(&target.Callbacks, o.Callbacks)
	override(&target.ConcurrencyKey, o.ConcurrencyKey)
	override(&target.Fairness, o.Fairness)
}

func (o EnqueueOptions) applyTo(target *Task) {
	override(&target.ID, o.ID)
	override(&target.Queue, o.Queue)
	override(&target.ScheduleTime, o.At)
	override(&target.Delay, o.In)
	override(&target.Priority, o.Priority)
	override(&target.Labels, o.Labels)
	override(&target.Metadata, o.Metadata)
	override(&target.RetryPolicy, o.Retry)
	override(&target.StartDeadline, o.StartDeadline)
	override(&target.AttemptTimeout, o.Timeout)
	override(&target.DeliveryGuarantee, toGuarantee(o.AtMostOnce))
	override(&target.Dedupe, o.Dedupe)
	override(&target.Jitter, o.Jitter)
	override(&target.Retention, o.Retention)
	override(&target.Callbacks, o.Callbacks)
	override(&target.OrderingKey, o.OrderingKey)
	override(&target.ConcurrencyKey, o.ConcurrencyKey)
	override(&target.Fairness, o.Fairness)
	override(&target.TraceContext, o.TraceContext)
	override(&target.IfExists, o.IfExists)
}

func (o When) applyTo(target *Schedule) {
	override(&target.Spec.Cron, toCronList(o.Cron))
	override(&target.Spec.Intervals, toIntervals(o.Every))
	override(&target.Spec.RRules, toRules(o.RRule))
	override(&target.Spec.Calendars, toCalendars(o.Calendars))
	override(&target.Spec.StartTime, o.StartTime)
	override(&target.Spec.EndTime, o.EndTime)
	override(&target.Spec.TimeZone, o.TimeZone)
	override(&target.Spec.DSTGapPolicy, o.DSTGapPolicy)
	override(&target.Spec.DSTOverlapPolicy, o.DSTOverlapPolicy)
	override(&target.Spec.ShortMonths, o.ShortMonths)
	override(&target.OverlapPolicy, o.Overlap)
	override(&target.MaxConcurrentRuns, o.MaxConcurrentRuns)
	override(&target.BufferLimit, o.BufferLimit)
	override(&target.Catchup, o.Catchup)
}

func (t TaskTemplate) toTask() (task Task) {
	task.Queue = t.Queue
	task.Target = t.Target
	task.Payload = t.Payload
	task.ContentType = t.ContentType
	task.Priority = t.Priority
	task.Labels = t.Labels
	task.Metadata = t.Metadata
	task.RetryPolicy = t.RetryPolicy
	task.StartDeadline = t.StartDeadline
	task.AttemptTimeout = t.AttemptTimeout
	task.DeliveryGuarantee = t.DeliveryGuarantee
	task.Callbacks = t.Callbacks
	task.ConcurrencyKey = t.ConcurrencyKey
	task.Fairness = t.Fairness
	return task
}
