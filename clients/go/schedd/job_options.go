// Code generated from proto/job-options.ts by `npm run generate`. DO NOT EDIT.

package schedd

import "time"

// JobOptions apply to all tasks of a job. An option that is zero takes the queue's setting.
type JobOptions struct {
	// The queue of the task, by default "default". If only a call names a queue, add it to the
	// application's queues, so that its workers poll it.
	Queue string
	// 0 to 9; 9 IS THE MOST URGENT. Default 0. Among READY tasks of a queue; waiting raises it
	// slowly, so that nothing starves.
	Priority int
	// Labels for filtering. The labels of a call are added to the job's.
	Labels map[string]string
	// Kept with the task, given to workers, not searchable. At most 64; keys at most 63 characters,
	// values at most 4096, 16 KiB in all. Not in BASIC.
	Metadata map[string]string
	// How failed attempts are retried. The queue's policy supplies whatever is not set.
	Retry RetryPolicy
	// A job expires if it has not started this long after it was due.
	StartDeadline time.Duration
	// The time limit of each attempt. The default is the queue's, or else 30 seconds.
	Timeout time.Duration
	// If true, an attempt whose outcome is unknown, as after a crash, is not repeated.
	AtMostOnce bool
	// At most 8.
	Callbacks []Callback
	// Jobs with the same key share the key limit of their queue. Use [Definition.KeyedBy] to
	// compute the key from the input.
	ConcurrencyKey string
	// Unset: the concurrency key is also the fairness key, with weight 1.
	Fairness Fairness
	// HasFailureHandler makes producers request a call of the [Definition.OnFailure] handler.
	HasFailureHandler bool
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
	// 0 to 9; 9 IS THE MOST URGENT. Default 0. Among READY tasks of a queue; waiting raises it
	// slowly, so that nothing starves.
	Priority int
	// Labels for filtering. The labels of a call are added to the job's.
	Labels map[string]string
	// Kept with the task, given to workers, not searchable. At most 64; keys at most 63 characters,
	// values at most 4096, 16 KiB in all. Not in BASIC.
	Metadata map[string]string
	// How failed attempts are retried. The queue's policy supplies whatever is not set.
	Retry RetryPolicy
	// A job expires if it has not started this long after it was due.
	StartDeadline time.Duration
	// The time limit of each attempt. The default is the queue's, or else 30 seconds.
	Timeout time.Duration
	// If true, an attempt whose outcome is unknown, as after a crash, is not repeated.
	AtMostOnce bool
	// Unset: ID alone makes the task unique. The key stays that of the queue the task was created
	// in.
	Dedupe Dedupe
	// Unset: the queue's. The offset in the window is chosen on create; NextAttemptTime shows it.
	Jitter Jitter
	// How long the record stays after its end. Unset: the queue's. 1 minute to 366 days: a request
	// that is repeated after a lost response has to find the record of the first.
	Retention time.Duration
	// At most 8.
	Callbacks []Callback
	// Tasks with the same ordering key in a queue run one after the other, in the order of
	// ScheduleTime, then of creation; one that retries holds up the rest, one that has ended does
	// not. At most 128 bytes. Empty: no order. With an ordering key ID has to be empty (the
	// server's id then routes to the key's shard), there is no jitter, and the queue can not be
	// changed.
	OrderingKey string
	// Jobs with the same key share the key limit of their queue. Use [Definition.KeyedBy] to
	// compute the key from the input.
	ConcurrencyKey string
	// Unset: the concurrency key is also the fairness key, with weight 1.
	Fairness Fairness
	// Kept and sent with every attempt.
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
	// First possible time. Unset: the creation.
	StartTime time.Time
	// Last possible time, included. Unset: no end.
	EndTime time.Time
	// IANA name for cron, rules, calendars and intervals of whole days. Empty: `UTC`. What is not
	// known is refused.
	TimeZone string
	// For local times that do not exist. Default SHIFT_FORWARD.
	DSTGapPolicy DSTGapPolicy
	// For local times that exist twice. Default FIRST.
	DSTOverlapPolicy DSTOverlapPolicy
	// What happens if the previous run has not ended. By default the new run is skipped.
	Overlap OverlapPolicy
	// Runs at the same time; the overlap policy holds from this many on. 0: 1. At most 1000.
	MaxConcurrentRuns int
	// Occurrences that BUFFER_ALL keeps waiting. 0: 1000. At most 10,000.
	BufferLimit int
	// What happens to runs that were missed while the cluster was down.
	Catchup CatchupPolicy
	// Monthly runs the job on one day of each month.
	Monthly Monthly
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
	override(&target.Spec.StartTime, o.StartTime)
	override(&target.Spec.EndTime, o.EndTime)
	override(&target.Spec.TimeZone, o.TimeZone)
	override(&target.Spec.DSTGapPolicy, o.DSTGapPolicy)
	override(&target.Spec.DSTOverlapPolicy, o.DSTOverlapPolicy)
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
