// Code generated from the proto files by `npm run generate`. DO NOT EDIT.

package schedd

import "time"

// Task is one unit of work. Only Target is required.
type Task struct {
	// The task's id, which is unique in the namespace as long as the task is stored. 1 to 200
	// characters of `[A-Za-z0-9_.:~-]`. If it is empty on creation, the server generates one. It
	// derives that from `request_id`, if given, so that a retry gets the same id. Ids that the
	// server makes may have an `@`, such as `schedule_id@20271224T180000.000Z` for an occurrence.
	// With a prefix or a suffix, such an id is a valid id for a new task, up to 230 characters in
	// all. A deleted task with a dedupe or ordering key may be created again with the id that it
	// had.
	ID string `api:"taskId"`
	// The queue whose limits and order apply to the task. 1 to 100 characters of `[A-Za-z0-9_.-]`.
	// The default is `default`. A queue that does not exist is an error, unless the namespace
	// creates queues on use.
	Queue string
	// Where the attempts go.
	Target Target
	// The data that is delivered. At most 256 KiB unless the operator allows more by
	// `tasks.payloadBytesMax`, and never above 1 MiB. The BASIC view omits this.
	Payload []byte
	// Empty: application/json if the payload is JSON, otherwise application/octet-stream.
	ContentType string
	// When the task is due, from the year 2000 to 10 years ahead. It is due now if this is in the
	// past, or if neither this nor Delay is set. The time is rounded up to a millisecond, so that
	// the task is never early.
	ScheduleTime time.Time
	// Instead of ScheduleTime: this long after a node has taken the request. Give it a unit, as in
	// 3600 * time.Second.
	Delay time.Duration
	// The priority among the READY tasks of a queue, from 0 (the default) to 9, which is the most
	// urgent. It rises slowly while the task waits, so that no task starves.
	Priority int
	// Labels by which tasks can be found. At most 64; keys 1 to 63 characters of `[A-Za-z0-9_./-]`,
	// values at most 255.
	Labels map[string]string
	// Data that is stored with the task and given to workers, but is not searchable. At most 64;
	// keys at most 63 characters, values at most 4096, 16 KiB in all. The BASIC view omits this.
	Metadata map[string]string
	// How failed attempts are retried. The FULL view shows the effective policy, with inherited
	// values filled in.
	RetryPolicy RetryPolicy
	// The task is EXPIRED if it has not started this long after it was due. If unset, it is the
	// queue's, which is by default never. The range is 1 second to 366 days.
	StartDeadline time.Duration
	// How long one attempt may take. If unset, it is the queue's, which is by default 30 seconds.
	// It can be 1 second to 30 minutes for webhooks and brokers, and up to 24 hours for workers.
	AttemptTimeout time.Duration
	// Whether an attempt may be repeated. The default is AT_LEAST_ONCE.
	DeliveryGuarantee DeliveryGuarantee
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
	// Tasks with the same key in a queue share the key's rate and concurrency limits. At most 128
	// bytes. Empty means only the queue's limits.
	ConcurrencyKey string
	// The key and weight by which the task shares its queue's capacity with others. Unset means the
	// concurrency key is also the fairness key, with weight 1.
	Fairness Fairness
	// The caller's trace context, which is sent with every attempt.
	TraceContext TraceContext
	// What a creation does if a task with this ID exists. The default is FAIL.
	IfExists IfExists

	// The server sets the remaining fields, and ignores them in requests.

	// The lifecycle state of the task.
	State TaskState
	// A token that changes with every change of the task. Send it with a write to make that fail if
	// the task has changed since.
	Etag string
	// A number that starts at 1, and grows with every change of the task.
	Version uint64
	// When the creation was committed.
	CreateTime time.Time
	// When it last changed.
	UpdateTime time.Time
	// When the next attempt of a PENDING or RETRYING task is due, including jitter, or when a READY
	// task became due. It is unset while the task waits for other tasks.
	NextAttemptTime time.Time
	// Attempts that were started, the one in flight included; snoozed and released ones are not
	// counted.
	AttemptCount int
	// The attempt in flight, if the task is CLAIMED or RUNNING.
	InFlightAttempt *InFlightAttempt
	// The error of the last failed attempt. If the task ended while it was waiting for its host,
	// this describes that wait.
	LastError *AttemptError
	// When the first attempt was sent.
	StartTime time.Time
	// When it became terminal.
	EndTime time.Time
	// Why it became terminal.
	EndReason string
	// The schedule it is an occurrence of.
	ScheduleID string `api:"scheduleId"`
	// The scheduled time that this run represents, without jitter and dispatch delay.
	NominalTime time.Time
	// The origin of the task.
	TriggerSource TriggerSource
	// The reason why the task is SKIPPED.
	SkipReason string
	// The reason why the task is FAILED.
	DeadLetterReason string
	// The number of earlier missed occurrences that this run replaces, under the catch-up mode
	// ONCE.
	MissedCount int
	// The time of the first of the missed occurrences that this run replaces.
	FirstMissedTime time.Time
	// The reasons why a READY task is waiting. They are set when one task is read, but not in
	// lists.
	BlockedBy []BlockReason
	// What the last attempt of a COMPLETED task returned. Only the FULL view includes this.
	Result *Result
	// When the record will be deleted. It is unset for a dead letter that stays, and for the tasks
	// that it keeps.
	ExpireTime time.Time
	// The shard that keeps it.
	Shard int
	// How often a worker postponed it.
	SnoozeCount int
	// How often it was redriven from the dead letters.
	RedriveCount int
	// When the latest finished attempt was sent. It is unset if that was the first attempt, whose
	// time is StartTime.
	LastStartTime time.Time
	// The task's place in its group, if it is a child.
	Parent *ParentLink
	// The progress of the tasks that must finish before this one runs: its predecessors if it has
	// any, and otherwise its children.
	Awaited *GroupProgress
	// The progress of the children that this task's own attempts have started, which must finish
	// before the task ends.
	Started *GroupProgress
	// The number of events in the payload, if the task is a digest.
	EventCount int
	// The idempotency key, if `new_idempotency_key` has renewed it: the task's id, a plus sign and
	// a number. It is empty while the key is the task's id.
	RenewedIdempotencyKey string
	// True if the payload or target changed after an attempt that may have been processed under the
	// same idempotency key. A success then does not prove that the present payload was processed.
	ContentInDoubt bool
	// True if the task is between attempts because it has snoozed, sleeps or waits for a call, and
	// not because it failed.
	Snoozed bool
	// A summary of the job's steps. It is unset if the task has stored none.
	Steps *StepSummary
	// True if this is only the outcome that a schedule remembers of a run whose record is gone, or
	// whose rerun has completed. It says when and how the run ended, and has no target, payload,
	// result or error message. Only ListOccurrences and ExplainTask return these.
	Remembered bool
	// The reason of the pause that skipped this occurrence, if one was given. It may be cut at 64
	// characters.
	PauseReason string
	// Set by Create if the same request id or dedupe key had made the task before.
	Existing bool `api:"-"`
}

// Target says where the attempts of a task go. Exactly one kind is set.
type Target struct {
	// An HTTP request.
	Webhook *WebhookTarget
	// A message to a broker.
	Broker *BrokerTarget `api:"queue"`
	// A worker that asks for work.
	Worker *WorkerTarget
}

// WebhookTarget is an HTTP request with the task's payload as body, signed as Standard Webhooks
// 1.0.0 says. Success is a 2xx status, unless the retry rules say otherwise, or the response is
// 202 with `task-report-within: <seconds>`: then the receiver reports later (see
// AttemptReport). Redirects are not followed.
type WebhookTarget struct {
	// The http or https URL: at most 2048 characters, no user info. A fragment is not sent.
	// Private, loopback and link-local addresses are refused unless the operator allows them. That
	// check applies to the address that is actually connected to.
	URL string `api:"url"`
	// Like [net/http.MethodPut]; a node returns it as [HTTPMethodPut]. Default POST.
	Method string
	// Request headers, which are sent unchanged. At most 64; names at most 128 characters, values
	// at most 4096. Names are not case sensitive. Refused: hop-by-hop headers, `host`,
	// `content-length`, and those schedd sets itself (`webhook-*`, `schedule-id`, `scheduled-time`,
	// `task-*`, `trigger-source`, `idempotency-key`, and `content-type`, which is the task's
	// `content_type`). A `user-agent` replaces that of schedd.
	Headers map[string]string
	// The name of the webhook secret of the namespace that signs the request. Empty means the
	// namespace's secret `default`, if there is one; otherwise the request is not signed.
	SigningSecret string
	// The name of a credential of the namespace: bearer token, basic, OAuth client or TLS client
	// certificate. Empty means none.
	Credential string
	// If true, replaces `{{task_id}}`, `{{attempt}}`, `{{schedule_id}}`, `{{scheduled_time}}` in
	// the payload, which then must be valid UTF-8.
	TemplatePayload bool
	// How much of the response body is kept, in bytes. 0 means the namespace's default (4 KiB). At
	// most 64 KiB; what is longer is truncated, not an error. -1 means that nothing is kept.
	ResponseBytesMax int
	// If true, the request is not signed, even if the namespace has a secret.
	Unsigned bool
}

// The method of a webhook request. Empty: POST.
const (
	// POST, with the payload as body.
	HTTPMethodPost = "HTTP_METHOD_POST"
	// PUT, with the payload as body.
	HTTPMethodPut = "HTTP_METHOD_PUT"
	// PATCH, with the payload as body.
	HTTPMethodPatch = "HTTP_METHOD_PATCH"
	// GET; the payload must be empty.
	HTTPMethodGet = "HTTP_METHOD_GET"
	// DELETE; the payload must be empty.
	HTTPMethodDelete = "HTTP_METHOD_DELETE"
	// HEAD; the payload must be empty.
	HTTPMethodHead = "HTTP_METHOD_HEAD"
)

// BrokerTarget is a message published to a broker, confirmed by it. The broker's deduplication
// id is the task id.
type BrokerTarget struct {
	// The name of a connection of the namespace, see ConnectionService.
	Connection string
	// RabbitMQ.
	RabbitMQ *RabbitMQDestination `api:"rabbitmq"`
	// NATS JetStream.
	NATS *NATSDestination `api:"nats"`
	// A Redis stream.
	RedisStream *RedisStreamDestination
	// Kafka.
	Kafka *KafkaDestination
	// Amazon SQS, or a compatible service.
	SQS *SQSDestination `api:"sqs"`
	// Message headers or attributes. At most 64; names at most 128 characters, values at most 4096.
	// Refused are those that a WebhookTarget refuses.
	Headers map[string]string
}

// RabbitMQDestination says where a message goes in RabbitMQ. A message that no queue takes is a
// failed attempt.
type RabbitMQDestination struct {
	// The exchange. If empty, the default exchange is used, and the routing key names a queue.
	Exchange string
	// The routing key. At most 255 bytes.
	RoutingKey string
	// If true, the broker need not write the message to disk.
	Transient bool
}

// NATSDestination says where a message goes in NATS JetStream. A subject without a stream is a
// failed attempt.
type NATSDestination struct {
	// The subject, which must not contain wildcards.
	Subject string
}

// RedisStreamDestination says where a message goes in Redis.
type RedisStreamDestination struct {
	// The key of the stream.
	Key string
	// The stream is trimmed to about this many entries. 0 means never.
	MaxLength int64
}

// KafkaDestination says where a message goes in Kafka.
type KafkaDestination struct {
	// The topic.
	Topic string
	// The record's key. Empty means the ordering key of the task if it has one, otherwise the task
	// id.
	Key string
}

// SQSDestination says where a message goes in SQS.
type SQSDestination struct {
	// The queue's address.
	QueueURL string `api:"queueUrl"`
	// The message group id, for FIFO queues. Empty means the ordering key of the task if it has
	// one, otherwise the task id.
	MessageGroupID string `api:"messageGroupId"`
}

// WorkerTarget is a worker that leases tasks of the task's queue through WorkerService.
type WorkerTarget struct {
	// The name of the worker's function that runs the task. A worker can ask for only certain
	// handlers. 1 to 128 characters of `[A-Za-z0-9_.:~-]`. It may be empty if the worker has only
	// one.
	Handler string
}

// RetryPolicy says when and how often a failed attempt is retried. The task fails as soon as it
// reaches either MaxAttempts or MaxAge.
type RetryPolicy struct {
	// The total number of attempts, including the first, so 1 means no retry. At most 1000. If
	// unset, it is inherited, and by default only MaxAge limits the attempts. -1 means no limit,
	// and requires MaxAge.
	MaxAttempts int
	// How long the task is retried, from 1 second to 366 days. The period normally starts at the
	// due time. If the first attempt is late by more than a tenth of MaxAge, the period starts at
	// that attempt. If a worker or receiver postpones the task, the period restarts at the new
	// time. If unset, the value comes from the queue or namespace. The default is no limit if
	// MaxAttempts is set, and otherwise 3 days. A schedule's run has another default if the overlap
	// policy makes later runs wait for it or skips them: the run is retried until the next run is
	// due, but for at least 10 minutes.
	MaxAge time.Duration
	// The wait before the second attempt. If unset, it is inherited, and is by default 1 second.
	// The range is 100 ms to 24 hours.
	MinBackoff time.Duration
	// The longest wait between attempts, from MinBackoff to 7 days. If unset, it is inherited, and
	// is by default 10 minutes, or 1 hour if MaxAttempts is set.
	MaxBackoff time.Duration
	// The factor by which each wait grows, from 1.0 (a constant wait) to 10.0. It is stored with
	// two decimal places. If 0, it is inherited, and is by default 2.
	BackoffMultiplier float64
	// How far each wait varies at random, from 0 to 1. With 0.2, the task waits 80 % to 120 % of
	// the computed time. It is stored with two decimal places. If unset, it is inherited, and is by
	// default 0.2.
	Jitter *float64
	// If true, ignores `Retry-After` and `task-snooze-until` in the response.
	IgnoreRetryAfter bool
	// The longest wait that a response may ask for, at most 7 days. If unset, it is inherited, and
	// is by default 1 hour. If set, it also limits how long a response may postpone the task with
	// `task-snooze-until`. Like IgnoreRetryAfter, it protects against receivers that you do not
	// control. A worker's own `retry_after` is always obeyed.
	MaxRetryAfter time.Duration
	// Up to 32 rules that are tried in order before the default rules. The first match decides. By
	// default, 2xx succeeds and 410 is DISABLE_TARGET. 400, 406, 411 to 417, 422, 426, 428, 431 and
	// 451 are FAIL, since the same request would be refused again. 429, 502, 503 and 504 are
	// THROTTLE, and everything else is RETRY.
	Rules []RetryRule
	// An explicit wait before each retry, instead of a growing backoff: at most 32 waits, each 100
	// ms to 366 days. Unless the same policy sets them, MaxAttempts is the number of waits plus
	// one, and there is no MaxAge and no Jitter. If there are more attempts, the last wait repeats.
	// It cannot be combined with MinBackoff, MaxBackoff or BackoffMultiplier. An update that sets
	// the waits clears each of these six fields that it does not name, and an update that sets a
	// backoff removes the waits. If empty, the waits are inherited, unless a backoff is set.
	Waits []time.Duration
}

// RetryRule says what to do about one kind of outcome.
type RetryRule struct {
	// Matches an HTTP status in any of these ranges.
	HTTPStatuses []HTTPStatusRange `api:"httpStatuses"`
	// Matches any of these kinds of failure.
	Kinds []FailureKind
	// Matches any of these error types, as the worker names them. At most 16 of at most 128
	// characters.
	ErrorTypes []string
	// What to do when a status, a kind of failure or an error type matches.
	Action RetryAction
	// If set, the task waits this long instead of the computed backoff.
	Backoff time.Duration
}

// HTTPStatusRange: HTTP statuses from First to Last.
type HTTPStatusRange struct {
	// The first status of the range, from 100 to 599.
	First int
	// The last status of the range, from First to 599. 0 means the same as First.
	Last int
}

// FailureKind says how an attempt went wrong. Empty: not a failure, or not known.
type FailureKind string

const (
	// An HTTP status that is not a success.
	FailureHTTPStatus FailureKind = "FAILURE_KIND_HTTP_STATUS"
	// No outcome within the attempt timeout.
	FailureTimeout FailureKind = "FAILURE_KIND_TIMEOUT"
	// No connection: refused, reset, unreachable.
	FailureConnect FailureKind = "FAILURE_KIND_CONNECT"
	// The name could not be resolved.
	FailureDNS FailureKind = "FAILURE_KIND_DNS"
	// The TLS handshake failed.
	FailureTLS FailureKind = "FAILURE_KIND_TLS"
	// The cluster's configuration does not allow connections to the address.
	FailureBlocked FailureKind = "FAILURE_KIND_BLOCKED"
	// The broker refused the message or did not confirm it.
	FailureBroker FailureKind = "FAILURE_KIND_BROKER"
	// The worker reported an error.
	FailureWorker FailureKind = "FAILURE_KIND_WORKER"
	// The executor's lease ran out: the outcome is unknown.
	FailureLeaseLost FailureKind = "FAILURE_KIND_LEASE_LOST"
	// A secret, credential or connection that the target names is missing or unusable.
	FailureConfiguration FailureKind = "FAILURE_KIND_CONFIGURATION"
	// The target was disabled by an earlier response.
	FailureTargetDisabled FailureKind = "FAILURE_KIND_TARGET_DISABLED"
	// Tasks that this task waited for failed, or did not finish in time. This is a failure of the
	// task, and never of an attempt.
	FailureDependency FailureKind = "FAILURE_KIND_DEPENDENCY"
)

// RetryAction says what follows an attempt. Empty: RETRY.
type RetryAction string

const (
	// Try again after the backoff, if the limits allow.
	ActionRetry RetryAction = "RETRY_ACTION_RETRY"
	// The task is FAILED at once.
	ActionFail RetryAction = "RETRY_ACTION_FAIL"
	// As RETRY, and the target's host and the task's concurrency key get fewer attempts for a
	// while.
	ActionThrottle RetryAction = "RETRY_ACTION_THROTTLE"
	// The task is FAILED, and so is every task for the same URL and credential until the target is
	// enabled again (see TargetService). Other URLs of the host are not affected, since many
	// receivers can share a host.
	ActionDisableTarget RetryAction = "RETRY_ACTION_DISABLE_TARGET"
	// The attempt was a success.
	ActionSucceed RetryAction = "RETRY_ACTION_SUCCEED"
)

// DeliveryGuarantee says how often one task may be attempted. Empty: AT_LEAST_ONCE.
type DeliveryGuarantee string

const (
	// If the node or worker that runs an attempt is lost before it reports the outcome, the attempt
	// is repeated, with the same idempotency key, a higher attempt number and a higher fencing
	// token. Work that succeeded is repeated only if its outcome is unknown.
	DeliverAtLeastOnce DeliveryGuarantee = "DELIVERY_GUARANTEE_AT_LEAST_ONCE"
	// A failed attempt is retried only if it certainly never reached the target, for example
	// because no connection could be opened. If the outcome is unknown, the task becomes FAILED
	// with the reason OUTCOME_UNKNOWN. Any other failure is final too, because an error response
	// does not prove that the receiver did nothing.
	DeliverAtMostOnce DeliveryGuarantee = "DELIVERY_GUARANTEE_AT_MOST_ONCE"
)

// Dedupe: keeps a second task with the same key from being created.
type Dedupe struct {
	// The key: 1 to 200 bytes of UTF-8. It is unique within a namespace and queue or, if the task
	// has an ordering key, within that ordering key. `task_id` must be empty, because the server
	// chooses an id that belongs to the key's shard.
	Key string
	// How long the key is held, from the creation on. Unset means until the task is terminal. The
	// range is 1 second to 30 days.
	Window time.Duration
	// What happens when another task is created with the same key.
	OnConflict DedupeConflict
	// With DEBOUNCE: the longest that updates can postpone the task, from its creation. Unset means
	// unlimited. The range is 1 second to 30 days.
	MaxWait time.Duration
	// With COLLECT, the number of events at which the digest becomes due immediately, from 1 to
	// 1000. With 0 it waits for its due time.
	MaxCount int
}

// DedupeConflict says what happens when the dedupe key is held already. Empty: REJECT.
type DedupeConflict string

const (
	// The call fails with ALREADY_EXISTS, and the details have the id of the existing task.
	DedupeReject DedupeConflict = "DEDUPE_CONFLICT_REJECT"
	// The call returns the existing task, unchanged.
	DedupeReturnExisting DedupeConflict = "DEDUPE_CONFLICT_RETURN_EXISTING"
	// The existing task takes the new definition, time included, if no attempt has started;
	// otherwise ALREADY_EXISTS.
	DedupeReplace DedupeConflict = "DEDUPE_CONFLICT_REPLACE"
	// The existing task takes the new definition, including its time, and the window restarts. If
	// the task has already started, the new definition becomes a separate task, and the old one is
	// not retried. The latest definition is thus always delivered.
	DedupeDebounce DedupeConflict = "DEDUPE_CONFLICT_DEBOUNCE"
	// A digest: the payload, which must be JSON, is appended to the existing task with the same
	// target, whose payload is a JSON array. The first event sets the time and all other options.
	// If the run has begun, or the task has 1000 events or 256 KiB, the event begins the next
	// digest. Needs `delay` or `schedule_time`, and no `window`.
	DedupeCollect DedupeConflict = "DEDUPE_CONFLICT_COLLECT"
)

// Jitter is a delay within a window, which spreads out tasks that would otherwise be due at the
// same moment.
type Jitter struct {
	// Length of the window. The time moves later only, by less than this. At most 24 hours.
	Max time.Duration
	// How the offset in the window is chosen.
	Mode JitterMode
}

// JitterMode says how the offset in a jitter window is chosen. Empty: STABLE.
type JitterMode string

const (
	// A hash of the schedule's id, or the task's: the same offset every time.
	JitterStable JitterMode = "JITTER_MODE_STABLE"
	// A new offset every time.
	JitterRandom JitterMode = "JITTER_MODE_RANDOM"
)

// Callback is a message about the outcome of a task or a schedule, delivered as a task of its
// own.
type Callback struct {
	// The events that trigger it. At least one.
	Events []CallbackEvent
	// Where it goes: a webhook, a broker, or a worker's handler. Its payload is the JSON of an
	// Event.
	Target Target
	// For CONSECUTIVE_FAILURES, the number of failed runs in a row that triggers the callback, from
	// 2 to 1000.
	ConsecutiveFailures int
	// If true, the event contains the task's payload and result.
	IncludePayload bool
	// The queue in which the callback waits, and whose limits and pauses apply to it. The default
	// is the task's queue. Name another so that an alarm does not wait behind the backlog that it
	// reports.
	Queue string
}

// CallbackEvent says what a callback is for. Empty: not set.
type CallbackEvent string

const (
	// The task is COMPLETED.
	OnSuccess CallbackEvent = "CALLBACK_EVENT_SUCCESS"
	// An attempt failed.
	OnAttemptFailure CallbackEvent = "CALLBACK_EVENT_ATTEMPT_FAILURE"
	// The task is FAILED, that is, among the dead letters.
	OnDeadLetter CallbackEvent = "CALLBACK_EVENT_DEAD_LETTER"
	// The task is CANCELLED.
	OnCancelled CallbackEvent = "CALLBACK_EVENT_CANCELLED"
	// The task is EXPIRED or the occurrence SKIPPED. A schedule's run is not reported if a pause
	// was the cause.
	OnMissed CallbackEvent = "CALLBACK_EVENT_MISSED"
	// The schedule's runs failed several times in a row.
	OnConsecutiveFailures CallbackEvent = "CALLBACK_EVENT_CONSECUTIVE_FAILURES"
	// The schedule's run succeeded after CONSECUTIVE_FAILURES was sent.
	OnRecovery CallbackEvent = "CALLBACK_EVENT_RECOVERY"
)

// Fairness: fair queuing: how keys share the capacity of a queue.
type Fairness struct {
	// Keys get turns in proportion to their weights, however many tasks each has. At most 128
	// bytes.
	Key string
	// This key's relative share, from 1 to 100. The weight of the key's newest task applies. The
	// default is 1.
	Weight int
}

// TraceContext is the W3C trace context that is stored with a task. If tracing is off on the
// node, every attempt passes this context to the target unchanged. If tracing is on, the target
// gets the context of the attempt's own span, which is in the same trace. A worker finds the
// context in `WorkerAssignment.task.trace_context`.
type TraceContext struct {
	// The value of the Traceparent header. At most 128 characters.
	Traceparent string
	// The value of the Tracestate header. At most 512 characters.
	Tracestate string
}

// IfExists says what a creation does if its `task_id` is taken. An id is taken until its task's
// retention has passed. Empty: FAIL.
type IfExists string

const (
	// The call fails with TASK_EXISTS, and names the state of the existing task.
	IfExistsFail IfExists = "IF_EXISTS_FAIL"
	// The call returns the existing task unchanged, even if it has ended.
	IfExistsKeep IfExists = "IF_EXISTS_KEEP"
	// An existing task that waits for its first attempt takes the new definition. Any other is
	// replaced by a new task, and is cancelled first if it waits for a retry. During an attempt the
	// call fails with TASK_IN_FLIGHT. It fails with TASK_DELIVERED if the new target is a webhook
	// or a broker and an attempt succeeded or has an unknown outcome. The id is the idempotency
	// key, so the receiver would discard the new task as a duplicate.
	IfExistsReplace IfExists = "IF_EXISTS_REPLACE"
)

// TaskState is the lifecycle state of a task. Empty: not set.
type TaskState string

const (
	// Its time has not come, or it waits for other tasks.
	TaskPending TaskState = "TASK_STATE_PENDING"
	// Due; waits for capacity, its turn, or a worker. See `blocked_by`.
	TaskReady TaskState = "TASK_STATE_READY"
	// Granted to an executor that has not reported the start.
	TaskClaimed TaskState = "TASK_STATE_CLAIMED"
	// An executor is running it.
	TaskRunning TaskState = "TASK_STATE_RUNNING"
	// An attempt has failed or snoozed, and the next one is scheduled. RetryingKind tells the cases
	// apart.
	TaskRetrying TaskState = "TASK_STATE_RETRYING"
	// Terminal: an attempt succeeded.
	TaskCompleted TaskState = "TASK_STATE_COMPLETED"
	// Terminal: no further attempt is left or allowed. It is among its queue's dead letters and can
	// be redriven.
	TaskFailed TaskState = "TASK_STATE_FAILED"
	// Terminal: cancelled by a caller or by an overlap policy.
	TaskCancelled TaskState = "TASK_STATE_CANCELLED"
	// Terminal: it could not start before its start deadline.
	TaskExpired TaskState = "TASK_STATE_EXPIRED"
	// Terminal: an occurrence that did not run; `skip_reason` says why.
	TaskSkipped TaskState = "TASK_STATE_SKIPPED"
)

// InFlightAttempt is the attempt that an executor holds a lease for.
type InFlightAttempt struct {
	// The number of the attempt, counted from 1.
	Number int `api:"attemptNumber"`
	// The executor of the attempt: `node/<node id>` for webhooks and brokers, or `worker/<worker
	// id>` for workers.
	Executor string
	// The executor's session with the shard.
	SessionID string `api:"sessionId"`
	// Fencing token: grows with every grant of the task. A result with a lower one is refused.
	LeaseToken uint64
	// When it was granted.
	GrantTime time.Time
	// When it began; unset while CLAIMED.
	StartTime time.Time
	// When the attempt times out. If its handler is still running after that, when the task stops
	// waiting for it.
	DeadlineTime time.Time
	// When the lease runs out, unless the executor's session renews it.
	LeaseExpireTime time.Time
	// The task was cancelled or changed. A cancelled task shows its attempt until the worker has
	// stopped.
	CancelRequested bool
	// The worker's latest progress report. At most 1 KiB.
	Progress string
	// How much of the work is done, in a unit that the worker chooses.
	Done float64
	// How much work there is in total, or 0 if that is not known.
	Total float64
	// Where it was sent, without the headers. It is set only if the task's target has changed
	// since.
	EarlierTarget Target
	// When the payload that it carried was replaced. It is unset if the attempt carried the task's
	// present payload.
	PayloadReplaceTime time.Time
}

// AttemptError says why an attempt failed.
type AttemptError struct {
	// What kind of failure it was.
	Kind FailureKind
	// A human-readable message. At most 4096 characters; anything longer is truncated.
	Message string
	// The HTTP status, if there was a response.
	HTTPStatus int `api:"httpStatus"`
	// The type of the error, as the worker names it. At most 128 characters.
	ErrorType string
	// The number of the attempt that failed.
	AttemptNumber int
	// When the attempt failed.
	Time time.Time
	// The worker's stack trace. At most 8 KiB. Only for listed attempts, in FULL.
	Stack string
}

// Why a task is in its terminal state. Empty: the task is not terminal.
const (
	// An attempt succeeded (COMPLETED).
	EndReasonSucceeded = "END_REASON_SUCCEEDED"
	// `max_attempts` was reached (FAILED).
	EndReasonMaxAttempts = "END_REASON_MAX_ATTEMPTS"
	// `max_age` was reached (FAILED).
	EndReasonMaxAge = "END_REASON_MAX_AGE"
	// A failure that the retry rules do not retry (FAILED).
	EndReasonPermanentError = "END_REASON_PERMANENT_ERROR"
	// The target was disabled (FAILED).
	EndReasonTargetDisabled = "END_REASON_TARGET_DISABLED"
	// The outcome was lost with the executor and the task may run at most once, or a handler was
	// still running a day after the default timeout (FAILED).
	EndReasonOutcomeUnknown = "END_REASON_OUTCOME_UNKNOWN"
	// A caller cancelled it (CANCELLED).
	EndReasonCancelledByRequest = "END_REASON_CANCELLED_BY_REQUEST"
	// A later occurrence took its place, by the overlap policy, or it was to run the failure
	// handler of a job that has since been redriven or has succeeded (CANCELLED).
	EndReasonReplaced = "END_REASON_REPLACED"
	// The start deadline passed (EXPIRED).
	EndReasonStartDeadline = "END_REASON_START_DEADLINE"
	// The occurrence was skipped (SKIPPED).
	EndReasonSkipped = "END_REASON_SKIPPED"
	// The lease was lost too often (FAILED).
	EndReasonLeaseLost = "END_REASON_LEASE_LOST"
	// Its schedule was deleted with its tasks (CANCELLED).
	EndReasonScheduleDeleted = "END_REASON_SCHEDULE_DELETED"
	// Too many of the tasks that it waited for did not succeed (FAILED).
	EndReasonDependencyFailed = "END_REASON_DEPENDENCY_FAILED"
	// The tasks that it waited for had not finished by its deadline (FAILED).
	EndReasonWaitTimeout = "END_REASON_WAIT_TIMEOUT"
	// Its parent or another ancestor was cancelled (CANCELLED).
	EndReasonParentCancelled = "END_REASON_PARENT_CANCELLED"
)

// TriggerSource is the origin of the task. Empty: not set.
type TriggerSource string

const (
	// CreateTask or BatchCreateTasks.
	TriggerSourceAPI TriggerSource = "TRIGGER_SOURCE_API"
	// A regular occurrence of a schedule.
	TriggerSourceSchedule TriggerSource = "TRIGGER_SOURCE_SCHEDULE"
	// TriggerSchedule.
	TriggerSourceManual TriggerSource = "TRIGGER_SOURCE_MANUAL"
	// BackfillSchedule.
	TriggerSourceBackfill TriggerSource = "TRIGGER_SOURCE_BACKFILL"
	// An occurrence that was missed and caught up with.
	TriggerSourceCatchup TriggerSource = "TRIGGER_SOURCE_CATCHUP"
	// A redriven dead letter.
	TriggerSourceRedrive TriggerSource = "TRIGGER_SOURCE_REDRIVE"
	// A callback of another task or a schedule.
	TriggerSourceCallback TriggerSource = "TRIGGER_SOURCE_CALLBACK"
)

// Why an occurrence did not run. Empty: the task is not SKIPPED.
const (
	// The previous run had not finished, and the overlap policy is SKIP. Or a task that is older
	// than the schedule has the run's id.
	SkipReasonOverlap = "SKIP_REASON_OVERLAP"
	// The schedule, its queue or its namespace was paused.
	SkipReasonPaused = "SKIP_REASON_PAUSED"
	// Missed longer ago than the catch-up window.
	SkipReasonCatchupWindow = "SKIP_REASON_CATCHUP_WINDOW"
	// Missed, and `max_catchup_runs` newer ones had been missed too.
	SkipReasonCatchupLimit = "SKIP_REASON_CATCHUP_LIMIT"
	// It was missed, and the catch-up mode is SKIP, or is ONCE and a newer occurrence ran instead.
	SkipReasonCatchupPolicy = "SKIP_REASON_CATCHUP_POLICY"
	// The buffer of the overlap policy was full.
	SkipReasonBufferFull = "SKIP_REASON_BUFFER_FULL"
	// The time is excluded by the schedule or by a calendar.
	SkipReasonCalendar = "SKIP_REASON_CALENDAR"
	// The local time did not exist that day.
	SkipReasonDSTGap = "SKIP_REASON_DST_GAP"
	// A quota of the namespace was exhausted.
	SkipReasonQuota = "SKIP_REASON_QUOTA"
	// The schedule had ended: end time, runs used up, or deleted.
	SkipReasonScheduleEnded = "SKIP_REASON_SCHEDULE_ENDED"
)

// Why a FAILED task is among the dead letters. Empty: the task is not FAILED.
const (
	// `max_attempts` was reached.
	DeadLetterReasonMaxAttempts = "DEAD_LETTER_REASON_MAX_ATTEMPTS"
	// `max_age` was reached.
	DeadLetterReasonMaxAge = "DEAD_LETTER_REASON_MAX_AGE"
	// A failure that the retry rules do not retry.
	DeadLetterReasonPermanentError = "DEAD_LETTER_REASON_PERMANENT_ERROR"
	// The target was disabled.
	DeadLetterReasonTargetDisabled = "DEAD_LETTER_REASON_TARGET_DISABLED"
	// The lease was lost in every attempt.
	DeadLetterReasonLeaseLost = "DEAD_LETTER_REASON_LEASE_LOST"
	// The outcome was lost and the task may run at most once, or its handler outlasted the default
	// timeout by a day.
	DeadLetterReasonOutcomeUnknown = "DEAD_LETTER_REASON_OUTCOME_UNKNOWN"
	// Too many of the tasks that it waited for did not succeed.
	DeadLetterReasonDependencyFailed = "DEAD_LETTER_REASON_DEPENDENCY_FAILED"
	// The tasks that it waited for had not finished by its deadline.
	DeadLetterReasonWaitTimeout = "DEAD_LETTER_REASON_WAIT_TIMEOUT"
)

// BlockReason says what a READY task waits for. Empty: no reason is known.
type BlockReason string

const (
	// The queue is paused.
	BlockReasonQueuePaused BlockReason = "BLOCK_REASON_QUEUE_PAUSED"
	// The task's concurrency key is paused.
	BlockReasonKeyPaused BlockReason = "BLOCK_REASON_KEY_PAUSED"
	// The queue's rate limit.
	BlockReasonQueueRate BlockReason = "BLOCK_REASON_QUEUE_RATE"
	// The queue's concurrency limit.
	BlockReasonQueueConcurrency BlockReason = "BLOCK_REASON_QUEUE_CONCURRENCY"
	// The rate limit of the task's concurrency key.
	BlockReasonKeyRate BlockReason = "BLOCK_REASON_KEY_RATE"
	// The concurrency limit of the task's concurrency key.
	BlockReasonKeyConcurrency BlockReason = "BLOCK_REASON_KEY_CONCURRENCY"
	// An earlier task with the same ordering key.
	BlockReasonOrdering BlockReason = "BLOCK_REASON_ORDERING"
	// No worker that accepts this task has a free slot.
	BlockReasonNoWorker BlockReason = "BLOCK_REASON_NO_WORKER"
	// The circuit breaker of the target's host is open; only probes are sent.
	BlockReasonCircuitOpen BlockReason = "BLOCK_REASON_CIRCUIT_OPEN"
	// The executors have no free slots.
	BlockReasonCapacity BlockReason = "BLOCK_REASON_CAPACITY"
	// The overlap policy buffers it.
	BlockReasonOverlap BlockReason = "BLOCK_REASON_OVERLAP"
	// The namespace is paused, or a quota of its attempts is used up.
	BlockReasonNamespace BlockReason = "BLOCK_REASON_NAMESPACE"
	// The target's host signalled overload.
	BlockReasonHostThrottled BlockReason = "BLOCK_REASON_HOST_THROTTLED"
	// The target's host already has as many attempts in flight as it can handle.
	BlockReasonHostBusy BlockReason = "BLOCK_REASON_HOST_BUSY"
	// Targets of tasks with the same concurrency key signalled overload.
	BlockReasonKeyThrottled BlockReason = "BLOCK_REASON_KEY_THROTTLED"
	// The rate limit of the target's host.
	BlockReasonHostRate BlockReason = "BLOCK_REASON_HOST_RATE"
	// The concurrency limit of the target's host.
	BlockReasonHostConcurrency BlockReason = "BLOCK_REASON_HOST_CONCURRENCY"
	// The cluster is paused.
	BlockReasonClusterPaused BlockReason = "BLOCK_REASON_CLUSTER_PAUSED"
	// The task is AT_MOST_ONCE and was just changed. It waits up to 10 seconds for the continuous
	// backup to record that change.
	BlockReasonArchive BlockReason = "BLOCK_REASON_ARCHIVE"
)

// Result says what a successful attempt returned.
type Result struct {
	// The body of the response, or what the worker returned. At most 64 KiB.
	Data []byte
	// Media type of the data.
	ContentType string
	// The HTTP status; 0 for queues and workers.
	HTTPStatus int `api:"httpStatus"`
	// True if the data was longer and has been truncated.
	Truncated bool
	// Not reported: always empty. A broker's receipt is in Data, as JSON.
	Receipt string
	// The number of the attempt that returned this result.
	AttemptNumber int
	// When the result was returned.
	Time time.Time
}

// ParentLink is a child's place in its group.
type ParentLink struct {
	// The id of the parent.
	TaskID string `api:"taskId"`
	// The child's name among its siblings.
	Name string
	// The siblings that it runs after.
	After []string
	// True if an attempt of the parent started this child. It then counts in the parent's
	// `started`, and not in `awaited`.
	StartedByParent bool
}

// GroupProgress is the progress of the tasks that another task waits for. The counts change
// without a new `etag`.
type GroupProgress struct {
	// The total number of tasks.
	TotalCount int
	// The number of unfinished tasks.
	UnfinishedCount int
	// The number of COMPLETED tasks.
	CompletedCount int
	// The number of FAILED tasks.
	FailedCount int
	// The number of CANCELLED or EXPIRED tasks.
	CancelledCount int
	// True if no more tasks can be added.
	Sealed bool
	// How many of the tasks may fail, expire or be cancelled. -1 means any number.
	ToleratedFailures int
	// When the wait ends with WAIT_TIMEOUT. Set only while the task waits for these; it is PENDING
	// then.
	DeadlineTime time.Time
}

// StepSummary says how far a job with steps has come. GetTaskSteps has the details.
type StepSummary struct {
	// The number of stored steps.
	TotalCount int
	// How many of them are sleeps that have not ended.
	SleepingCount int
	// How many of them are calls that have not ended.
	CallingCount int
	// The name of the newest step that waits or, if none does, of the last one that has changed.
	LastName string
	// When that step ends, if it is a sleep. The handler may run before then, for example when a
	// sleep that has lost a race ends, and that is the task's `next_attempt_time`.
	SleepEndTime time.Time
	// How many of the steps wait for a signal.
	SignalCount int
	// The name of the newest of those. If several began in the same pass, it is the one that times
	// out first.
	AwaitedSignal string
	// When that wait times out.
	SignalTimeoutTime time.Time
}

// Attempt is the record of one try to run a task.
type Attempt struct {
	// The id of the task.
	TaskID string `api:"taskId"`
	// The number of the attempt, counted from 1.
	Number int `api:"attemptNumber"`
	// The executor of the attempt: `node/<node id>` for webhooks and brokers, or `worker/<worker
	// id>` for workers.
	Executor string
	// Its fencing token.
	LeaseToken uint64
	// When it was due.
	DueTime time.Time
	// When it was granted.
	GrantTime time.Time
	// When it was sent.
	StartTime time.Time
	// When it ended; unset while in flight.
	EndTime time.Time
	// How it ended; unspecified while in flight.
	Outcome string
	// Why it failed.
	Error *AttemptError
	// The response or result, whether or not the attempt succeeded. Only the FULL view includes
	// this.
	Result *Result
	// The wait that the target asked for.
	RetryAfter time.Duration
	// When the next attempt was due.
	NextAttemptTime time.Time
	// The worker's last progress report, as in InFlightAttempt.
	Progress string
	// How much of the work is done, in a unit that the worker chooses.
	Done float64
	// How much work there is in total, or 0 if that is not known.
	Total float64
	// When the attempt's success was reported, if that happened after its lease had ended. Outcome
	// is SUCCEEDED only if the late success could still complete the task.
	LateSuccessTime time.Time
	// Where it was sent, without the headers. A callback's event leaves this out.
	Target Target
	// When the payload that it carried was replaced. It is unset if the attempt carried the task's
	// present payload.
	PayloadReplaceTime time.Time
	// The idempotency key that it carried. A callback's event leaves this out.
	IdempotencyKey string
}

// How an attempt ended. Empty: still in flight.
const (
	// Success.
	AttemptOutcomeSucceeded = "ATTEMPT_OUTCOME_SUCCEEDED"
	// Failure; another attempt follows if the limits allow.
	AttemptOutcomeFailedRetryable = "ATTEMPT_OUTCOME_FAILED_RETRYABLE"
	// Permanent failure.
	AttemptOutcomeFailedPermanent = "ATTEMPT_OUTCOME_FAILED_PERMANENT"
	// No outcome within the attempt timeout.
	AttemptOutcomeTimedOut = "ATTEMPT_OUTCOME_TIMED_OUT"
	// The target signalled overload.
	AttemptOutcomeThrottled = "ATTEMPT_OUTCOME_THROTTLED"
	// The executor's lease ran out: the outcome is unknown.
	AttemptOutcomeLeaseExpired = "ATTEMPT_OUTCOME_LEASE_EXPIRED"
	// The attempt could not be sent, because there was no connection or the address is not allowed.
	AttemptOutcomeUndeliverable = "ATTEMPT_OUTCOME_UNDELIVERABLE"
	// Cancelled while it ran.
	AttemptOutcomeCancelled = "ATTEMPT_OUTCOME_CANCELLED"
	// The worker postponed it; this does not count as an attempt.
	AttemptOutcomeSnoozed = "ATTEMPT_OUTCOME_SNOOZED"
	// The executor gave it back before it started; this does not count as an attempt.
	AttemptOutcomeReleased = "ATTEMPT_OUTCOME_RELEASED"
)

// Schedule is a recurring definition that creates tasks. Each of its times is an occurrence,
// and becomes exactly one task, even across failovers. The task's id consists of the schedule's
// id and the nominal time in UTC, which is the time before jitter
// (`report@20271224T180000.000Z`).
type Schedule struct {
	// The id, which is unique in the namespace. 1 to 160 characters of `[A-Za-z0-9_.:~-]`. If it is
	// empty on creation, the server generates one.
	ID string `api:"scheduleId"`
	// A human-readable description. At most 1024 characters.
	Description string
	// Labels by which schedules can be found. The schedule's tasks get them too. The limits are the
	// same as in Task.
	Labels map[string]string
	// Data that is stored with the schedule, but is not searchable. The limits are the same as in
	// Task.
	Metadata map[string]string
	// The times at which the schedule runs.
	Spec ScheduleSpec
	// The task that each run creates.
	Task TaskTemplate `api:"taskTemplate"`
	// What happens to an occurrence while earlier runs are unfinished. The default is SKIP.
	OverlapPolicy OverlapPolicy
	// How many runs may be unfinished at the same time before the overlap policy applies. The
	// default is 1. At most 1000.
	MaxConcurrentRuns int
	// The maximum number of occurrences that BUFFER_ALL keeps waiting. The default is 1000. At most
	// 10,000.
	BufferLimit int
	// How occurrences are handled that were missed through downtime or overload (not through a
	// pause).
	Catchup CatchupPolicy
	// Moves each run within a window; the nominal time stays. The default is the queue's.
	Jitter Jitter
	// Ends the schedule after this many runs; skipped, manual and backfilled ones do not count.
	// Unset means no bound.
	MaxRuns int64
	// When the schedule pauses itself after failures.
	PausePolicy PausePolicy
	// What happens to the schedule after it has ended.
	Completion CompletionPolicy
	// How long the schedule's finished tasks are kept. The default is the queue's.
	Retention RetentionPolicy
	// If this is set on creation, the schedule starts PAUSED with this reason. Afterwards use
	// PauseSchedule.
	InitialPauseReason string
	// Up to 8 callbacks for events of the schedule itself. Callbacks for its tasks belong in the
	// template.
	Callbacks []Callback

	// The server sets the remaining fields, and ignores them in requests.

	// Its lifecycle state.
	State ScheduleState
	// A token for optimistic locking that changes with every change of the definition or the pause,
	// not with every run.
	Etag string
	// A number that starts at 1, and grows whenever the etag changes.
	Version uint64
	// When the creation was committed.
	CreateTime time.Time
	// When the definition or the pause last changed.
	UpdateTime time.Time
	// If the state is PAUSED: why, by whom and until when.
	Pause *PauseInfo
	// The next nominal times, without jitter: at most 10, or one in the BASIC view.
	NextTimes []time.Time
	// When the next run is due, jitter included.
	NextRunTime time.Time
	// The nominal time of the newest occurrence.
	LastNominalTime time.Time
	// The newest occurrence's task.
	LastTaskID string `api:"lastTaskId"`
	// The state of the newest occurrence's task.
	LastTaskState TaskState
	// Runs left until MaxRuns; 0 without a bound.
	RemainingRuns int64
	// Tasks not terminal yet, at most 100. Only the FULL view includes this.
	RunningTaskIDs []string `api:"runningTaskIds"`
	// Counters since creation.
	Stats *ScheduleStats
	// The version of the time zone data the next times were computed with.
	TzdataVersion string
	// The shard that keeps it.
	Shard int
	// When the record will be deleted, after its end.
	ExpireTime time.Time
	// Its times in words, as ExplainSchedule gives them.
	SpecSummary string
}

// ScheduleSpec is the times of a schedule: the union of everything listed, minus what is
// excluded, from StartTime to EndTime. A time listed twice is one occurrence. At most one
// occurrence per second.
type ScheduleSpec struct {
	// Cron expressions: 5 fields, 6 with seconds first, or 7 with the year last; `@hourly` and the
	// other aliases; names, ranges, steps, lists, `L`, `#`, `H` (a hash of the schedule's id). Day
	// of month and day of week together mean OR, as in Vixie cron, unless one begins with `*`. At
	// most 16 of at most 256 characters.
	Cron []string
	// Fixed intervals. At most 16.
	Intervals []Interval
	// RFC 5545 recurrence rules, without `DTSTART`. At most 16 of at most 512 characters.
	RRules []string `api:"rrules"`
	// Single times. At most 1000.
	Times []time.Time
	// Cron expressions for times to exclude. One without seconds covers whole minutes. At most 16.
	ExcludeCron []string
	// Single times to exclude. At most 1000.
	ExcludeTimes []time.Time
	// Calendars of the namespace that exclude, select or move days. At most 16.
	Calendars []CalendarUse
	// The earliest possible time. The default is the time of creation.
	StartTime time.Time
	// Last possible time, included. Without it and EndDate, there is no end.
	EndTime time.Time
	// The IANA time zone for cron expressions, rules, calendars and intervals of whole days. The
	// default is `UTC`. An unknown name is refused.
	TimeZone string
	// What happens to a local time that does not exist because the clocks go forward. The default
	// is SHIFT_FORWARD.
	DSTGapPolicy DSTGapPolicy `api:"dstGapPolicy"`
	// What happens to a local time that occurs twice because the clocks go back. The default is
	// FIRST.
	DSTOverlapPolicy DSTOverlapPolicy `api:"dstOverlapPolicy"`
	// What happens to a day in Cron or RRules that some months lack, such as the 31st. The default
	// is SKIP, with a warning.
	ShortMonths ShortMonths
	// The last day, written as `YYYY-MM-DD`, instead of EndTime. That whole day in TimeZone is
	// included. The two fields are one setting, so an update of either replaces the other.
	EndDate string
	// Whole days in TimeZone to exclude, written as `YYYY-MM-DD`. They act like the days of an
	// excluding calendar. At most 1000.
	ExcludeDates []string
}

// Interval is a fixed interval. An interval of whole days keeps the local time of its first run
// in `time_zone`. Any other counts elapsed seconds, and so do days in schedules that version
// 0.1.0 defined.
type Interval struct {
	// The length of the interval. The range is 1 second to 366 days.
	Every time.Duration
	// The time from which the intervals are counted.
	Anchor IntervalAnchor
	// An offset that is added to every time. It must be less than Every.
	Phase time.Duration
}

// IntervalAnchor says what an interval is counted from. Empty: EPOCH.
type IntervalAnchor string

const (
	// 1970-01-01T00:00:00Z.
	AnchorEpoch IntervalAnchor = "INTERVAL_ANCHOR_EPOCH"
	// The schedule's `start_time`, or its creation.
	AnchorStart IntervalAnchor = "INTERVAL_ANCHOR_START"
	// The end of the previous run.
	AnchorCompletion IntervalAnchor = "INTERVAL_ANCHOR_COMPLETION"
)

// CalendarUse says how a calendar is used.
type CalendarUse struct {
	// The calendar's id.
	ID string `api:"calendarId"`
	// How the calendar's days affect the schedule.
	Mode CalendarMode
}

// CalendarMode says what the days of a calendar do to a schedule. Empty: EXCLUDE.
type CalendarMode string

const (
	// Times on the calendar's days are excluded.
	CalendarExclude CalendarMode = "CALENDAR_MODE_EXCLUDE"
	// Only times on the calendar's days are used.
	CalendarOnly CalendarMode = "CALENDAR_MODE_ONLY"
	// Times on the calendar's days move to the same time on the next day that is not in the
	// calendar.
	CalendarNextDay CalendarMode = "CALENDAR_MODE_NEXT_DAY"
	// Times on the calendar's days move to the same time on the nearest earlier day that all of the
	// schedule's calendars allow. It cannot be combined with NEXT_DAY, or with an interval from the
	// end of a run.
	CalendarPreviousDay CalendarMode = "CALENDAR_MODE_PREVIOUS_DAY"
)

// DSTGapPolicy says what happens to a local time that does not exist because the clocks went
// forward. It does not apply to intervals, or to expressions whose hour is a wildcard or a
// step: these continue in elapsed time. Empty: SHIFT_FORWARD.
type DSTGapPolicy string

const (
	// It is moved by the length of the gap.
	DSTGapShiftForward DSTGapPolicy = "DST_GAP_POLICY_SHIFT_FORWARD"
	// The occurrence is SKIPPED with the reason DST_GAP.
	DSTGapSkip DSTGapPolicy = "DST_GAP_POLICY_SKIP"
)

// DSTOverlapPolicy says which instant is used for a local time that occurs twice because the
// clocks went back. The exceptions of DstGapPolicy apply here too. Empty: FIRST.
type DSTOverlapPolicy string

const (
	// The earlier one.
	DSTOverlapFirst DSTOverlapPolicy = "DST_OVERLAP_POLICY_FIRST"
	// The later one.
	DSTOverlapLast DSTOverlapPolicy = "DST_OVERLAP_POLICY_LAST"
	// Both: two occurrences.
	DSTOverlapBoth DSTOverlapPolicy = "DST_OVERLAP_POLICY_BOTH"
)

// ShortMonths says what the 29th, 30th or 31st means in a month that is shorter. Empty: the
// same as SKIP, but the response has a warning.
type ShortMonths string

const (
	// That month has no such run, as in cron.
	ShortMonthsSkip ShortMonths = "SHORT_MONTHS_SKIP"
	// The run moves to the last day of that month. Several days that move there give one run.
	ShortMonthsLastDay ShortMonths = "SHORT_MONTHS_LAST_DAY"
)

// TaskTemplate is the definition of the tasks that a schedule creates. Its fields mean the same
// as in Task.
type TaskTemplate struct {
	// As in Task.
	Queue string
	// As in Task.
	Target Target
	// As in Task.
	Payload []byte
	// As in Task.
	ContentType string
	// As in Task.
	Priority int
	// Labels that the tasks get in addition to the schedule's. They override those with the same
	// key.
	Labels map[string]string
	// As in Task.
	Metadata map[string]string
	// As in Task.
	RetryPolicy RetryPolicy
	// The start deadline, as in Task. It counts from the nominal time plus jitter, even for a run
	// that is caught up or buffered.
	StartDeadline time.Duration
	// As in Task.
	AttemptTimeout time.Duration
	// As in Task.
	DeliveryGuarantee DeliveryGuarantee
	// As in Task.
	Callbacks []Callback
	// As in Task.
	ConcurrencyKey string
	// As in Task.
	Fairness Fairness
}

// OverlapPolicy says what happens at an occurrence while `max_concurrent_runs` runs have not
// finished. Empty: SKIP.
type OverlapPolicy string

const (
	// The occurrence is SKIPPED. If only redriven or backfilled runs are in its way, the newest one
	// waits for them.
	OverlapSkip OverlapPolicy = "OVERLAP_POLICY_SKIP"
	// One occurrence waits, the newest; others are SKIPPED.
	OverlapBufferOne OverlapPolicy = "OVERLAP_POLICY_BUFFER_ONE"
	// All wait, up to `buffer_limit`; others are SKIPPED with the reason BUFFER_FULL.
	OverlapBufferAll OverlapPolicy = "OVERLAP_POLICY_BUFFER_ALL"
	// The oldest run is asked to end, and gets no further attempt: a webhook's connection is
	// closed, and a worker is notified. The occurrence starts when that run has finished.
	OverlapCancelOther OverlapPolicy = "OVERLAP_POLICY_CANCEL_OTHER"
	// The oldest run is ended at once, its lease revoked, and the occurrence starts.
	OverlapTerminateOther OverlapPolicy = "OVERLAP_POLICY_TERMINATE_OTHER"
	// The occurrence starts alongside the unfinished runs.
	OverlapAllowAll OverlapPolicy = "OVERLAP_POLICY_ALLOW_ALL"
)

// CatchupPolicy says what happens to occurrences that were missed.
type CatchupPolicy struct {
	// Which of the missed occurrences run. The default is ONCE.
	Mode CatchupMode
	// Occurrences that were missed longer ago than this are SKIPPED. It can be 10 seconds to 366
	// days. With the mode ALL, the default is an hour less, and a window at least that long ends at
	// the runs' start deadline plus jitter. Otherwise the default is 1 day. A window of exactly 1
	// day extends to the next occurrence if that is later, so a monthly run survives an outage of
	// two days.
	Window time.Duration
	// With the mode ALL, the maximum number of missed occurrences that run. The newest are chosen.
	// The default is 10,000, which is also the limit.
	MaxCatchupRuns int
	// An occurrence that is later than this counts as missed. Otherwise it simply runs late. The
	// default is 60 seconds. The range is 1 second to 1 hour.
	MisfireGrace time.Duration
}

// CatchupMode says which of the missed occurrences run. Empty: ONCE.
type CatchupMode string

const (
	// No missed occurrence runs.
	CatchupSkip CatchupMode = "CATCHUP_MODE_SKIP"
	// Only the newest runs. Its `missed_count` and `first_missed_time` describe the others.
	CatchupOnce CatchupMode = "CATCHUP_MODE_ONCE"
	// All missed occurrences run in order, within the window and the maximum. They wait for each
	// other unless the overlap policy is ALLOW_ALL.
	CatchupAll CatchupMode = "CATCHUP_MODE_ALL"
)

// PausePolicy says when a schedule pauses by itself.
type PausePolicy struct {
	// The schedule pauses after this many FAILED runs in a row. 0 means never. At most 1000.
	AfterConsecutiveFailures int
	// The schedule resumes after this time, and pauses again at the next failure. If unset, it
	// stays paused.
	ResumeAfter time.Duration
}

// CompletionPolicy says what happens to a schedule that has ended.
type CompletionPolicy struct {
	// The schedule is deleted this long after its last run has finished. If unset, it is kept for
	// ever.
	DeleteAfter time.Duration
}

// RetentionPolicy says how long finished tasks are retained. When any bound is reached, the
// oldest are deleted first.
type RetentionPolicy struct {
	// How long a task is kept after it has finished. If unset, it is inherited. If nobody has set
	// one, a FAILED task stays, and any other is kept for 7 days. The range is 0 seconds to 366
	// days.
	MaxAge time.Duration
	// The maximum number of finished tasks that one schedule or queue keeps. 0 means no bound. At
	// most 10,000,000. FAILED tasks are counted apart, against the same number, unless the queue's
	// `dead_letter_policy` limits them.
	MaxCount int64
	// Overrides MaxAge for tasks in particular states. At most one per state.
	ByState []StateRetention
}

// StateRetention is the retention of one state.
type StateRetention struct {
	// A terminal state.
	State TaskState
	// How long tasks in this state are kept. The range is 0 seconds to 366 days.
	MaxAge time.Duration
}

// ScheduleState is the lifecycle state of a schedule. Empty: not set.
type ScheduleState string

const (
	// Creates tasks.
	ScheduleActive ScheduleState = "SCHEDULE_STATE_ACTIVE"
	// Creates no tasks until it is resumed. Each occurrence meanwhile is SKIPPED with the reason
	// PAUSED.
	SchedulePaused ScheduleState = "SCHEDULE_STATE_PAUSED"
	// Its end time has passed or its runs are used up.
	ScheduleCompleted ScheduleState = "SCHEDULE_STATE_COMPLETED"
)

// PauseInfo says why and how something is paused.
type PauseInfo struct {
	// The reason that the caller gave, or a generated one for an automatic pause.
	Reason string
	// The caller: `key/<key id>`, `user/<subject>`, or `auto`.
	PausedBy string
	// When the pause began.
	PauseTime time.Time
	// If set, the pause ends automatically at this time.
	Until time.Time
}

// ScheduleStats: counters of a schedule since its creation.
type ScheduleStats struct {
	// Runs that started, whatever triggered them.
	RunCount int64
	// Runs COMPLETED.
	CompletedCount int64
	// Runs FAILED.
	FailedCount int64
	// Runs CANCELLED or EXPIRED.
	CancelledCount int64
	// Occurrences SKIPPED, by reason.
	Skipped []SkipCount
	// Occurrences that were missed, whether caught up with or not.
	MissedCount int64
	// Runs FAILED in a row up to now.
	ConsecutiveFailures int
	// Occurrences that the overlap policy keeps waiting.
	BufferedCount int
	// Runs that have not finished.
	RunningCount int
	// The run that was the last to complete, even if its task is no longer stored.
	LastSuccess RunOutcome
	// The run that was the last to fail or expire, even if its task is no longer stored or has been
	// redriven since.
	LastFailure RunOutcome
	// Runs that completed after a redrive. The other counts include only the first end of each run.
	RecoveredCount int64
	// Runs EXPIRED, which CancelledCount includes. They are counted from feature level 14 on.
	ExpiredCount int64
}

// SkipCount says how many occurrences were skipped for a reason.
type SkipCount struct {
	// The reason.
	Reason string
	// The number of skipped occurrences.
	Count int64
}

// RunOutcome is the end of a run, which its schedule remembers beyond the task's retention.
type RunOutcome struct {
	// The id of the run's task.
	TaskID string `api:"taskId"`
	// The time for which the run was scheduled.
	NominalTime time.Time
	// When the run ended.
	EndTime time.Time
	// Why the run failed. It is empty for a success.
	ErrorMessage string
}

// Queue is a queue. Its limits hold for the whole cluster.
type Queue struct {
	// The id, which is unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`.
	ID string `api:"queueId"`
	// A human-readable description. At most 1024 characters.
	Description string
	// Labels by which queues can be found. The limits are the same as in Task.
	Labels map[string]string
	// The rate and concurrency limits of the queue as a whole.
	RateLimit RateLimit
	// The limits of each concurrency key that has none of its own (see SetKeyLimit).
	DefaultKeyLimit RateLimit
	// The default retry policy of the queue's tasks.
	RetryPolicy RetryPolicy
	// The default attempt timeout of the queue's tasks.
	AttemptTimeout time.Duration
	// The default start deadline of the queue's tasks.
	StartDeadline time.Duration
	// The default jitter of the queue's tasks.
	Jitter Jitter
	// How long the queue keeps its finished tasks.
	Retention RetentionPolicy
	// How the queue keeps its FAILED tasks, the dead letters.
	DeadLetterPolicy DeadLetterPolicy
	// After a pause or an idle time, the rate rises from a tenth of the limit to the full limit
	// over this time. The default is 10 seconds. The range is 0 to 1 hour.
	SlowStart *time.Duration
	// The maximum number of PENDING, READY and RETRYING tasks. Further tasks are refused with
	// RESOURCE_EXHAUSTED. 0 means the namespace's bound.
	MaxTasks int64
	// How long a READY task waits until its priority counts one higher. The default is 60 seconds.
	// The range is 1 second to 24 hours.
	PriorityAging time.Duration
	// A task that has been due for longer than this, for any reason, raises the event TASK_OVERDUE.
	// The event is not repeated until the queue has had no overdue task in between. Unset means
	// never. The range is 1 second to 366 days.
	OverdueAfter time.Duration

	// The server sets the remaining fields, and ignores them in requests.

	// Whether the queue is running, paused or draining.
	State QueueState
	// A token for optimistic locking that changes with every change of the definition or the pause.
	Etag string
	// A number that starts at 1, and grows whenever the etag changes.
	Version uint64
	// When the creation was committed.
	CreateTime time.Time
	// When the definition or the pause last changed.
	UpdateTime time.Time
	// If the state is PAUSED: why, by whom and until when.
	Pause *PauseInfo
	// The queue's current statistics. Only the FULL view includes this.
	Stats *QueueStats
	// Why and since when the queue refuses new tasks (see DrainQueue). It stays set if the queue is
	// also PAUSED.
	Drain *PauseInfo
}

// RateLimit says how fast the tasks of a queue or of a key may start, in the whole cluster.
type RateLimit struct {
	// How many attempts may start per second, up to 1,000,000. Unset means no limit. Fractions are
	// stored with three decimal places, so 0.5 starts one attempt every two seconds.
	PerSecond float64 `api:"maxDispatchesPerSecond"`
	// How many attempts may start at once after an idle time: the size of the token bucket. 0 means
	// one second's worth, but at least 1. It is never less than a tenth of a second's worth.
	Burst int `api:"maxBurstSize"`
	// The maximum number of attempts in flight at the same time. Unset means no limit.
	MaxConcurrent int `api:"maxConcurrentDispatches"`
}

// DeadLetterPolicy says how a queue keeps its FAILED tasks.
type DeadLetterPolicy struct {
	// How long dead letters are kept. If unset, the retention that a user has set for other
	// finished tasks applies. Without one, they stay. The range is 0 seconds to 366 days.
	Retention time.Duration
	// The maximum number of dead letters. With STOP_DISPATCH the default is 100,000. At most
	// 10,000,000.
	MaxCount int64
	// What happens when the queue has MaxCount dead letters.
	OnFull DeadLetterOverflow
	// If true, FAILED tasks are not kept, only counted.
	Disabled bool
}

// DeadLetterOverflow says what happens when the dead letters are full. Empty: DROP_OLDEST.
type DeadLetterOverflow string

const (
	// The oldest is dropped, counted, and reported as an event.
	OverflowDropOldest DeadLetterOverflow = "DEAD_LETTER_OVERFLOW_DROP_OLDEST"
	// The queue is paused, with a reason that explains why.
	OverflowStopDispatch DeadLetterOverflow = "DEAD_LETTER_OVERFLOW_STOP_DISPATCH"
)

// QueueState is the state of a queue. Empty: not set.
type QueueState string

const (
	// Tasks start.
	QueueRunning QueueState = "QUEUE_STATE_RUNNING"
	// No task starts; tasks are accepted and wait. Attempts in flight continue.
	QueuePaused QueueState = "QUEUE_STATE_PAUSED"
	// New tasks are refused, and existing ones run. A queue that is being deleted is also in this
	// state.
	QueueDraining QueueState = "QUEUE_STATE_DRAINING"
)

// QueueStats says what a queue is doing. Counts may be some seconds behind.
type QueueStats struct {
	// Tasks that are not due yet.
	PendingCount int64
	// Tasks due and waiting.
	ReadyCount int64
	// Tasks with an attempt in flight.
	InFlightCount int64
	// Tasks between attempts.
	RetryingCount int64
	// Dead letters.
	DeadLetterCount int64
	// When the oldest READY task was due; unset if there is none.
	OldestReadyTime time.Time
	// Attempts started per second, over the last minute.
	DispatchRate float64
	// Attempts that failed per second, over the last minute.
	FailureRate float64
	// The median delay from an attempt's due time until it was sent, over the last minute. This and
	// the next field are estimated from a histogram.
	LatencyP50 time.Duration
	// The 99th percentile of the delay from an attempt's due time until it was sent, over the last
	// minute.
	LatencyP99 time.Duration
	// What READY tasks wait for.
	BlockedBy []BlockReason
	// Workers that take tasks of the queue.
	WorkerCount int
	// How many more tasks the queue's workers are ready to accept.
	WorkerCredits int
	// The rate limit in effect, which is below the configured one during slow start or throttling.
	// 0 means no limit.
	CurrentRateLimit float64
	// Hosts that READY tasks wait for, those with the most tasks first. At most 20.
	HostDelays []HostDelay
	// How many of RetryingCount have not failed, but are `snoozed`. It may be too low while retries
	// are READY.
	SnoozedCount int64
	// How many of DeadLetterCount are `settled`, because a rerun has done their work. It may be too
	// low in a queue with more than 100 other dead letters.
	SettledCount int64
}

// HostDelay is a host for which due tasks are held back, as seen by the leaders of their
// shards.
type HostDelay struct {
	// The host's scheme, name and port, or the word `connection` and the name of a broker
	// connection.
	Host string
	// Why the tasks wait: CIRCUIT_OPEN, HOST_THROTTLED or HOST_BUSY.
	Reason BlockReason
	// When the next probe is sent; unset means as soon as another attempt there ends.
	NextTryTime time.Time
	// Tasks that wait for it.
	ReadyCount int64
	// Since when the host has not answered (CIRCUIT_OPEN), or has signalled overload
	// (HOST_THROTTLED).
	SinceTime time.Time
}

// DeadLetter is a FAILED task of a queue, with the details of its failure.
type DeadLetter struct {
	// The task, in the view asked for.
	Task Task
	// Why the task became a dead letter.
	Reason string
	// When the task became a dead letter.
	Time time.Time `api:"deadLetterTime"`
	// The last attempts, at most 10, the newest first. Only the FULL view includes this.
	Attempts []Attempt
	// When it will be deleted. It is unset if the dead letter stays.
	ExpireTime time.Time
	// When an attempt reported a success that came too late to complete the task. If this is set, a
	// redrive would repeat work that is done, so a bulk redrive leaves the task out.
	LateSuccessTime time.Time
	// The copies that reruns have made since this task was created, oldest first, as far as they
	// are still kept.
	Copies []TaskCopy
	// The id of the task that has taken over the work since a rerun: it is unfinished, has
	// succeeded, or is a newer copy that has failed. If this is set, bulk reruns and redrives leave
	// the dead letter out.
	SupersededBy string
	// True if the task in SupersededBy has succeeded, so that the work is done.
	Settled bool
	// True if a step has called this job, and its caller will not get the result any more, for
	// example because it has caught the failure. Bulk reruns and redrives leave the dead letter
	// out.
	CallerMovedOn bool
	// True if the job, or a failed job that it has called, took steps after a failure. A redrive
	// keeps the finished steps, although those may have undone them. A new idempotency key starts
	// the job afresh.
	MayHaveCompensated bool
	// Why a redrive is refused without `force`. It is unset if no harm is known.
	Hazard RepairHazard
}

// TaskCopy is a copy that runs a finished task again.
type TaskCopy struct {
	// The id of the copy.
	TaskID string `api:"taskId"`
	// The state of the copy.
	State TaskState
}

// RepairHazard is the harm that running a task again is known to do.
type RepairHazard struct {
	// One of `SUCCEEDED_LATE`, `SETTLED`, `COPY_UNFINISHED`, `COPY_PARTLY_DONE`,
	// `CALLER_COMPENSATED`, `CALL_CANCELLED`, `COMPENSATED` and `OUTCOME_FORGOTTEN`.
	Code string
	// The message of the refusal, which gives the cause and what to do.
	Message string
	// True if a redrive of this task by its id needs no `force` when it has a new idempotency key.
	AllowsNewKey bool
}

// TaskFilter is a filter that selects tasks. Fields are joined by AND, the values of a repeated
// field by OR. An empty filter matches all.
type TaskFilter struct {
	// Matches any of these states.
	States []TaskState
	// Matches any of these queues. At most 100.
	Queues []string
	// A selector on labels: a comma-separated list of `key=value`, `key!=value`, `key in (a,b)`,
	// `key notin (a,b)`, `key` or `!key`. At most 4096 characters.
	LabelSelector string
	// The occurrences of this schedule.
	ScheduleID string `api:"scheduleId"`
	// Matches if `task_id` begins with this text.
	IDPrefix string `api:"taskIdPrefix"`
	// Matches any of these sources.
	TriggerSources []TriggerSource
	// Matches if ScheduleTime is in this range.
	ScheduleTime TimeRange
	// Matches if CreateTime is in this range.
	CreateTime TimeRange
	// Matches if EndTime is in this range.
	EndTime TimeRange
	// Matches if NominalTime is in this range.
	NominalTime TimeRange
	// Matches if NextAttemptTime is in this range.
	NextAttemptTime TimeRange
	// Matches a webhook's host, a broker connection or a worker's handler. A name with a dot or a
	// port matches a handler only if no task has it as its host, or if TargetKinds includes
	// `worker`.
	Target string
	// Matches tasks whose last error contains this text in its message or type, ignoring case. For
	// callers who may read results, the response and the stack trace are searched too. At most 256
	// characters.
	ErrorContains string
	// The kind of the last failure is any of these.
	FailureKinds []FailureKind
	// Matches any of these dead letter reasons.
	DeadLetterReasons []string
	// Matches any of these reasons to be skipped.
	SkipReasons []string
	// The concurrency key.
	ConcurrencyKey string
	// The ordering key.
	OrderingKey string
	// The kinds of target: `webhook`, `queue`, `worker`.
	TargetKinds []string
	// At least this many attempts.
	MinAttemptCount int
	// Matches unfinished tasks that have been due for longer than this. A snooze, a sleep or a wait
	// for a call makes a task due anew at its end.
	OverdueBy time.Duration
	// The CauseID of a FailureGroup.
	CauseID string `api:"causeId"`
	// The children of this task.
	ParentID string `api:"parentId"`
	// If true, ParentID matches descendants at every depth. It is not supported for events.
	IncludeDescendants bool
	// Matches tasks by their payload, and needs the editor role. No index helps, so every task that
	// the other fields select is read. It is not supported for events.
	Payload *PayloadFilter
	// Of the RETRYING tasks, matches only those of these kinds. States must include RETRYING, and
	// its other states are not affected. It is not supported for events.
	RetryingKinds []RetryingKind
	// Matches unfinished jobs with a step that waits for the signal of this name. It is not
	// supported for events.
	AwaitedSignal string
}

// TimeRange is a range of time, half open.
type TimeRange struct {
	// From this time on, included. Unset means no bound.
	From time.Time
	// Up to this time, excluded. Unset means no bound.
	Until time.Time
}

// PayloadFilter: conditions on a task's payload. At least one is required, and all must hold.
type PayloadFilter struct {
	// The payload contains this text, ignoring case and JSON's escapes. At most 1024 characters.
	Contains string
	// Conditions on a JSON payload, each written `path=value`, as in `customer.id=42`. The value
	// must equal a string, or a number, `true`, `false` or `null` as the payload spells it. An
	// array on the path matches if any of its elements does, and a number selects one of them, as
	// in `items.0.sku=a`. At most 16 conditions of 1024 characters.
	Fields []string
}

// RetryingKind says what a RETRYING task waits for. Empty: not set.
type RetryingKind string

const (
	// It waits for a retry after a failure. All other kinds are `snoozed`.
	RetryingKindBackoff RetryingKind = "RETRYING_KIND_BACKOFF"
	// Its handler or receiver has postponed it.
	RetryingKindSnoozed RetryingKind = "RETRYING_KIND_SNOOZED"
	// It is a job that sleeps in a step, and waits for no call or signal.
	RetryingKindSleeping RetryingKind = "RETRYING_KIND_SLEEPING"
	// It is a job that waits in a step for a signal, or for a job that it has called.
	RetryingKindWaiting RetryingKind = "RETRYING_KIND_WAITING"
)

// ScheduleFilter is a filter that selects schedules. Fields are joined by AND, the values of a
// repeated field by OR. An empty filter matches all.
type ScheduleFilter struct {
	// Matches any of these states.
	States []ScheduleState
	// A selector on labels, such as `key=value`. TaskFilter describes the syntax.
	LabelSelector string
	// Matches if `schedule_id` begins with this text.
	IDPrefix string `api:"scheduleIdPrefix"`
	// Matches schedules whose template has any of these queues.
	Queues []string
	// Matches the webhook's host, the broker connection or the worker's handler, as in TaskFilter.
	Target string
	// If set, matches schedules whose `next_run_time` is at or after this time.
	NextRunFrom time.Time
	// If set, matches schedules whose `next_run_time` is before this time.
	NextRunUntil time.Time
	// At least this many failures in a row.
	MinConsecutiveFailures int
	// Matches schedules whose next run is overdue by more than this.
	OverdueBy time.Duration
	// Matches schedules whose `schedule_id` contains this text, ignoring case.
	ScheduleIDContains string `api:"scheduleIdContains"`
}

// QueueFilter is a filter that selects queues. Fields are joined by AND. An empty filter
// matches all.
type QueueFilter struct {
	// Matches any of these states.
	States []QueueState
	// A selector on labels, such as `key=value`. TaskFilter describes the syntax.
	LabelSelector string
	// Matches if `queue_id` begins with this text.
	IDPrefix string `api:"queueIdPrefix"`
}

// LogLine is a line that a handler has logged. An attempt keeps its last 200 lines and 16,384
// characters; once another attempt has ended, 2,048 characters. A snoozed attempt leaves no
// record, and so no log.
type LogLine struct {
	// Counts the lines of an attempt from 1. The worker sets it, so that a line that is sent twice
	// is kept once; a gap shows where lines were dropped. 0 means the next number.
	LineNumber int
	// When it was written, by the worker's clock. Unset means when it arrived.
	Time time.Time
	// The severity of the line. The default is INFO.
	Level LogLevel
	// The text of the line. At most 2,048 characters; anything longer is truncated.
	Message string

	// The server sets the remaining fields, and ignores them in requests.

	// The attempt that wrote it.
	AttemptNumber int
}

// LogLevel is the severity of a log line. Empty: INFO.
type LogLevel string

const (
	// Details for debugging.
	LogLevelDebug LogLevel = "LOG_LEVEL_DEBUG"
	// Normal operation.
	LogLevelInfo LogLevel = "LOG_LEVEL_INFO"
	// Something unexpected happened, but the work continues.
	LogLevelWarning LogLevel = "LOG_LEVEL_WARNING"
	// Something failed.
	LogLevelError LogLevel = "LOG_LEVEL_ERROR"
)

// AwaitedTask is a child or a predecessor, as the task that waited for it sees it.
type AwaitedTask struct {
	// Its name among its siblings.
	Name string
	// Its id.
	TaskID string `api:"taskId"`
	// The task's state. It is terminal, unless RunTask ended the wait early or the task has been
	// redriven since.
	State TaskState
	// Why it is terminal.
	EndReason string
	// The task's result, if it is COMPLETED.
	Result Result
	// The error of the task's last failed attempt.
	LastError AttemptError
	// Its worker's handler; empty for other targets.
	Handler string
	// The task's payload. It is omitted for callers that use a `report_token`.
	Payload []byte
	// Media type of the payload.
	ContentType string
}

// Operation is a long-running operation. It survives failovers and continues from where it was.
type Operation struct {
	// The id, which the server generates.
	ID string `api:"operationId"`
	// What the operation does.
	Kind OperationKind
	// The state of the operation.
	State OperationState
	// How many resources the operation covers, as far as is known.
	TotalCount int64
	// How many resources were changed or, in a dry run, would be. A redrive counts the tasks that
	// it queued again, whether or not they then succeed.
	SucceededCount int64
	// How many resources could not be changed.
	FailedCount int64
	// How many resources needed no change.
	UnchangedCount int64
	// When it was accepted.
	CreateTime time.Time
	// When it last made progress.
	UpdateTime time.Time
	// When it ended.
	EndTime time.Time
	// The reason why the operation is FAILED.
	Error OperationError
	// True if the operation only counts, and changes nothing.
	DryRun bool
	// The caller that started it: `key/<key id>` or `user/<subject>`.
	CreatedBy string
	// A human-readable description.
	Detail string
	// Up to 10 of the failures.
	Failures []OperationFailure
	// When the record will be deleted: 7 days after its end.
	ExpireTime time.Time
	// True if a RUNNING operation was cancelled. It ends when its current batch of resources is
	// finished and counted.
	Stopping bool
	// The operation's filter in words, such as `queues mail; target example.com`. It is empty if
	// there is no filter, or if the filter matches everything.
	Selection string
	// How many tasks have been searched, if the filter has `payload`. It starts again after an
	// operation has counted.
	ScannedCount *int64
	// How far a running backup has come. For an operation that moves replicas, it describes the
	// snapshot that is under way, or the slowest of several.
	Transfer *TransferProgress
	// Which of the matching resources were left out or treated specially, and why. A dry run has
	// them too.
	Notes []OperationNote
}

// OperationKind says what an operation does. Empty: not set.
type OperationKind string

const (
	// BulkCancelTasks.
	OperationKindCancelTasks OperationKind = "OPERATION_KIND_CANCEL_TASKS"
	// BulkDeleteTasks.
	OperationKindDeleteTasks OperationKind = "OPERATION_KIND_DELETE_TASKS"
	// BulkRunTasks.
	OperationKindRunTasks OperationKind = "OPERATION_KIND_RUN_TASKS"
	// BulkUpdateTaskLabels.
	OperationKindUpdateTaskLabels OperationKind = "OPERATION_KIND_UPDATE_TASK_LABELS"
	// BulkPauseSchedules.
	OperationKindPauseSchedules OperationKind = "OPERATION_KIND_PAUSE_SCHEDULES"
	// BulkResumeSchedules.
	OperationKindResumeSchedules OperationKind = "OPERATION_KIND_RESUME_SCHEDULES"
	// BulkDeleteSchedules.
	OperationKindDeleteSchedules OperationKind = "OPERATION_KIND_DELETE_SCHEDULES"
	// BackfillSchedule.
	OperationKindBackfill OperationKind = "OPERATION_KIND_BACKFILL"
	// RedriveDeadLetters.
	OperationKindRedrive OperationKind = "OPERATION_KIND_REDRIVE"
	// PurgeDeadLetters.
	OperationKindPurgeDeadLetters OperationKind = "OPERATION_KIND_PURGE_DEAD_LETTERS"
	// PurgeQueue.
	OperationKindPurgeQueue OperationKind = "OPERATION_KIND_PURGE_QUEUE"
	// DeleteQueue with its tasks.
	OperationKindDeleteQueue OperationKind = "OPERATION_KIND_DELETE_QUEUE"
	// DeleteNamespace.
	OperationKindDeleteNamespace OperationKind = "OPERATION_KIND_DELETE_NAMESPACE"
	// CreateBackup.
	OperationKindBackup OperationKind = "OPERATION_KIND_BACKUP"
	// RestoreBackup.
	OperationKindRestore OperationKind = "OPERATION_KIND_RESTORE"
	// DrainNode.
	OperationKindDrainNode OperationKind = "OPERATION_KIND_DRAIN_NODE"
	// AddReplica, MoveReplica, ChangeReplicationFactor or RebalanceCluster.
	OperationKindMoveReplicas OperationKind = "OPERATION_KIND_MOVE_REPLICAS"
	// ScrubShard.
	OperationKindScrub OperationKind = "OPERATION_KIND_SCRUB"
	// RemoveNode.
	OperationKindRemoveNode OperationKind = "OPERATION_KIND_REMOVE_NODE"
	// UncancelTasks.
	OperationKindUncancelTasks OperationKind = "OPERATION_KIND_UNCANCEL_TASKS"
	// BulkRerunTasks.
	OperationKindRerunTasks OperationKind = "OPERATION_KIND_RERUN_TASKS"
	// BulkUpdateTaskPolicy.
	OperationKindUpdateTaskPolicy OperationKind = "OPERATION_KIND_UPDATE_TASK_POLICY"
	// RewindClocks.
	OperationKindRewindClocks OperationKind = "OPERATION_KIND_REWIND_CLOCKS"
)

// OperationState is the state of an operation. Empty: not set.
type OperationState string

const (
	// Not begun.
	OperationStatePending OperationState = "OPERATION_STATE_PENDING"
	// In progress.
	OperationStateRunning OperationState = "OPERATION_STATE_RUNNING"
	// The operation has finished. Individual resources may have failed.
	OperationStateSucceeded OperationState = "OPERATION_STATE_SUCCEEDED"
	// The operation was abandoned, and `error` says why. Its changes so far are not undone.
	OperationStateFailed OperationState = "OPERATION_STATE_FAILED"
	// The operation was cancelled. Its changes so far are not undone.
	OperationStateCancelled OperationState = "OPERATION_STATE_CANCELLED"
)

// OperationFailure is one resource that an operation could not change.
type OperationFailure struct {
	// Its id.
	ResourceID string `api:"resourceId"`
	// Why the resource could not be changed.
	Error OperationError
}

// TransferProgress is the progress of a backup, or of a snapshot for a replica. A snapshot is
// first sent and then installed, and each of the two phases counts from zero.
type TransferProgress struct {
	// The bytes that have been written, sent or installed.
	DoneBytes int64
	// An estimate of all bytes, or 0 if there is none yet.
	TotalBytes int64
	// The time that the rest takes at the average rate so far. It is unset if there is no estimate
	// yet.
	TimeLeft time.Duration
	// True if the snapshot has arrived and is being installed.
	Installing bool
}

// OperationNote is a remark about some of the resources that an operation has selected.
type OperationNote struct {
	// A machine-readable code, such as `SETTLED`.
	Code string
	// How many resources it concerns.
	Count int64
	// A human-readable description. It is worded to follow Count.
	Message string
	// The id of one of the resources.
	ExampleID string `api:"exampleId"`
	// The first 20 ids, if these are tasks that a repair has left out because it would do harm.
	TaskIDs []string `api:"taskIds"`
}

// JobStep is a step of a job.
type JobStep struct {
	// The step's name, which is unique within its task.
	Name string
	// What the step does.
	Kind StepKind
	// How far the step has come.
	State StepState
	// The result as JSON, or empty if there is none. Only the FULL view has it.
	Result string
	// The message of the step's last failure. It stays if a later attempt succeeds.
	Error string
	// The type of that error. `InvalidStep` means that the step did its work, but that its result
	// could not be stored. A redrive then completes a RUN step without a result.
	ErrorType string
	// How many outcomes of a RUN step's function have been stored. Attempts that timed out or lost
	// their worker store none.
	AttemptCount int
	// When the step began.
	StartTime time.Time
	// When the step ended or last failed. For a sleep, it is when the sleep ends. For a SIGNAL
	// step, it is the timeout until the signal arrives, and then the time of that arrival, which
	// can precede StartTime.
	EndTime time.Time
	// The id of the task that an ENQUEUE or CALL step has created.
	TaskID string `api:"taskId"`
	// The last lines that a RUN step has logged. Only the FULL view has them.
	Log []LogLine
	// Who has sent the signal of a SIGNAL step, by the name in the audit log. It is empty if none
	// has arrived.
	Sender string
}

// StepKind says what a step does. Empty: not set.
type StepKind string

const (
	// The worker runs a function.
	StepKindRun StepKind = "STEP_KIND_RUN"
	// The job waits for a time.
	StepKindSleep StepKind = "STEP_KIND_SLEEP"
	// The job creates an independent task.
	StepKindEnqueue StepKind = "STEP_KIND_ENQUEUE"
	// The job creates a child, and waits for its result.
	StepKindCall StepKind = "STEP_KIND_CALL"
	// The job waits for a value from SignalTask. In an assignment, a wait that has timed out is
	// COMPLETED without a result.
	StepKindSignal StepKind = "STEP_KIND_SIGNAL"
)

// StepState says how far a step has come. Empty: not set.
type StepState string

const (
	// The sleep, the call or the wait for a signal has not ended.
	StepStateWaiting StepState = "STEP_STATE_WAITING"
	// The function has failed, and the task's next attempt runs it again.
	StepStateRetrying StepState = "STEP_STATE_RETRYING"
	// The step has succeeded, and never runs again.
	StepStateCompleted StepState = "STEP_STATE_COMPLETED"
	// The step has failed for good. The handler gets its error, and may catch it.
	StepStateFailed StepState = "STEP_STATE_FAILED"
	// The function is running, as its worker reports within a few seconds. Only GetTaskSteps has
	// this state and the later ones.
	StepStateRunning StepState = "STEP_STATE_RUNNING"
	// The function was running when the last attempt timed out, or no signal has arrived in time.
	StepStateTimedOut StepState = "STEP_STATE_TIMED_OUT"
	// The function was running when the last attempt lost its worker, or was stopped for another
	// reason.
	StepStateInterrupted StepState = "STEP_STATE_INTERRUPTED"
	// The signal has arrived, and the job has not begun to wait for it.
	StepStateEarly StepState = "STEP_STATE_EARLY"
)

// Explanation is one sentence of an explanation.
type Explanation struct {
	// A machine-readable code, such as `QUEUE_RATE` or `RETRY_BACKOFF`.
	Code string
	// A human-readable message.
	Message string
	// When it happened or will happen; unset if that is not known.
	Time time.Time
}

// SignalOutcome says what has become of a signal. Empty: not set.
type SignalOutcome string

const (
	// The value is stored as the result of the wait, even if the job has yet to reach that. A dead
	// letter gets it after a redrive. That holds after the timeout too, if the handler then threw
	// an error of its own and began no step.
	SignalOutcomeDelivered SignalOutcome = "SIGNAL_OUTCOME_DELIVERED"
	// The job already has a signal of this name, whose value stays.
	SignalOutcomeRepeated SignalOutcome = "SIGNAL_OUTCOME_REPEATED"
	// The wait has timed out, or the job has ended other than as a dead letter. Nothing was stored.
	SignalOutcomeTooLate SignalOutcome = "SIGNAL_OUTCOME_TOO_LATE"
)

// scheduleFields are all that an update can change.
var scheduleFields = []string{
	"description", "labels", "metadata", "spec", "taskTemplate", "overlapPolicy",
	"maxConcurrentRuns", "bufferLimit", "catchup", "jitter", "maxRuns", "pausePolicy",
	"completion", "retention", "callbacks",
}

// queueFields are all that an update can change.
var queueFields = []string{
	"description", "labels", "rateLimit", "defaultKeyLimit", "retryPolicy", "attemptTimeout",
	"startDeadline", "jitter", "retention", "deadLetterPolicy", "slowStart", "maxTasks",
	"priorityAging", "overdueAfter",
}
