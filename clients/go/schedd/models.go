// Code generated from the proto files by `npm run generate`. DO NOT EDIT.

package schedd

import "time"

// Task is one unit of work. Only Target is required.
type Task struct {
	// Unique in the namespace as long as the record is kept. 1 to 200 characters of
	// `[A-Za-z0-9_.:~-]`. Empty on create: the server creates one, from `request_id` if there is
	// one, so that a repeated request gets the same. Ids with `@` are the server's:
	// `schedule_id@20271224T180000.000Z` for an occurrence.
	ID string `api:"taskId"`
	// The queue, whose limits and order hold. 1 to 100 characters of `[A-Za-z0-9_.-]`. Empty:
	// `default`. A queue that does not exist is an error, unless the namespace creates queues on
	// use.
	Queue string
	// Where the attempts go.
	Target Target
	// What is delivered. At most 256 KiB unless the operator allows more by
	// `tasks.payloadBytesMax`, and never above 1 MiB. Not in BASIC.
	Payload []byte
	// Empty: application/json if the payload is JSON, otherwise application/octet-stream.
	ContentType string
	// When it is due. Neither this nor Delay: now. In the past: now. At most 10 years ahead. Kept
	// in milliseconds; a finer part is rounded up, so that the task is never early.
	ScheduleTime time.Time
	// Instead of ScheduleTime: this long after a node has taken the request. Give it a unit, as in
	// 3600 * time.Second.
	Delay time.Duration
	// 0 to 9; 9 IS THE MOST URGENT. Default 0. Among READY tasks of a queue; waiting raises it
	// slowly, so that nothing starves.
	Priority int
	// To find tasks by. At most 64; keys 1 to 63 characters of `[A-Za-z0-9_./-]`, values at most
	// 255.
	Labels map[string]string
	// Kept with the task, given to workers, not searchable. At most 64; keys at most 63 characters,
	// values at most 4096, 16 KiB in all. Not in BASIC.
	Metadata map[string]string
	// In answers of the FULL view: the policy in force, with what was inherited filled in.
	RetryPolicy RetryPolicy
	// Not started this long after it was due: EXPIRED. Unset: the queue's, by default never. 1
	// second to 366 days.
	StartDeadline time.Duration
	// How long one attempt may take. Unset: the queue's, by default 30 seconds. 1 second to 30
	// minutes for webhooks and queues, to 24 hours for workers.
	AttemptTimeout time.Duration
	// Default AT_LEAST_ONCE.
	DeliveryGuarantee DeliveryGuarantee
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
	// Tasks with the same key in a queue share the key's rate and concurrency limits. At most 128
	// bytes. Empty: only the queue's limits.
	ConcurrencyKey string
	// Unset: the concurrency key is also the fairness key, with weight 1.
	Fairness Fairness
	// Kept and sent with every attempt.
	TraceContext TraceContext
	// What a creation does if a task with this ID exists. Default FAIL.
	IfExists IfExists

	// The server sets the remaining fields, and ignores them in requests.

	// The lifecycle state of the task.
	State TaskState
	// Changes with every change of the task. To be sent back to change it only if it is still the
	// same.
	Etag string
	// Grows with every change of the task; starts at 1.
	Version uint64
	// When the creation was committed.
	CreateTime time.Time
	// When it last changed.
	UpdateTime time.Time
	// PENDING, RETRYING: when the next attempt is due, jitter included. READY: since when it has
	// been due. Unset while it waits for other tasks.
	NextAttemptTime time.Time
	// Attempts that were started, the one in flight included; snoozed and released ones are not
	// counted.
	AttemptCount int
	// CLAIMED, RUNNING: the attempt in flight.
	InFlightAttempt *InFlightAttempt
	// The error of the last failed attempt, or the wait for its host if the task ended during that
	// wait.
	LastError *AttemptError
	// When the first attempt was sent.
	StartTime time.Time
	// When it became terminal.
	EndTime time.Time
	// Why it became terminal.
	EndReason string
	// The schedule it is an occurrence of.
	ScheduleID string `api:"scheduleId"`
	// The scheduled time that it stands for, regardless of jitter and dispatch delay.
	NominalTime time.Time
	// The origin of the task.
	TriggerSource TriggerSource
	// SKIPPED: why.
	SkipReason string
	// FAILED: why.
	DeadLetterReason string
	// Occurrences missed before this one that it stands for (catch-up policy ONCE).
	MissedCount int
	// The first of them.
	FirstMissedTime time.Time
	// READY: the reason it is waiting. Set for single reads, not in lists.
	BlockedBy []BlockReason
	// COMPLETED: what the last attempt returned. Only in FULL.
	Result *Result
	// When the record will be deleted.
	ExpireTime time.Time
	// The shard that keeps it.
	Shard int
	// How often a worker postponed it.
	SnoozeCount int
	// How often it was redriven from the dead letters.
	RedriveCount int
	// When the last attempt that has ended was sent. Unset if that is the first: see StartTime.
	LastStartTime time.Time
	// Of a child: its place in its group.
	Parent *ParentLink
	// The tasks that come before its run: its predecessors if it has any, otherwise its children.
	Awaited *GroupProgress
	// The children that its own attempts have started, and that come before its end.
	Started *GroupProgress
	// Of a digest: how many events its payload lists.
	EventCount int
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
	// http or https, at most 2048 characters, no user info; a fragment is not sent. Private,
	// loopback and link-local addresses are refused unless the operator allows them; the connected
	// address is what counts.
	URL string `api:"url"`
	// Like [net/http.MethodPut]; a node returns it as [HTTPMethodPut]. Default POST.
	Method string
	// Sent as they are. At most 64; names at most 128 characters, values at most 4096. Names are
	// not case sensitive. Refused: hop-by-hop headers, `host`, `content-length`, and those schedd
	// sets itself (`webhook-*`, `schedule-id`, `scheduled-time`, `task-*`, `trigger-source`,
	// `idempotency-key`, `user-agent`, and `content-type`, which is the task's `content_type`).
	Headers map[string]string
	// Name of the webhook secret of the namespace that signs the request. Empty: the namespace's
	// secret `default`, if there is one; otherwise the request is not signed.
	SigningSecret string
	// Name of a credential of the namespace: bearer token, basic, OAuth client or TLS client
	// certificate. Empty: none.
	Credential string
	// Replaces `{{task_id}}`, `{{attempt}}`, `{{schedule_id}}`, `{{scheduled_time}}` in the
	// payload, which then has to be valid UTF-8. Default false.
	TemplatePayload bool
	// How much of the response body is kept, in bytes. 0: the namespace's default (4 KiB). At most
	// 64 KiB; what is longer is truncated, not an error. -1: nothing is kept.
	ResponseBytesMax int
	// The sender does not sign, whatever secrets there are. Default false.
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
	// GET; the payload has to be empty.
	HTTPMethodGet = "HTTP_METHOD_GET"
	// DELETE; the payload has to be empty.
	HTTPMethodDelete = "HTTP_METHOD_DELETE"
	// HEAD; the payload has to be empty.
	HTTPMethodHead = "HTTP_METHOD_HEAD"
)

// BrokerTarget is a message published to a broker, confirmed by it. The broker's deduplication
// id is the task id.
type BrokerTarget struct {
	// Name of a connection of the namespace, see ConnectionService.
	Connection string
	// RabbitMQ.
	RabbitMQ *RabbitMQDestination `api:"rabbitmq"`
	// NATS JetStream.
	NATS *NATSDestination `api:"nats"`
	// A Redis stream.
	RedisStream *RedisStreamDestination
	// Kafka.
	Kafka *KafkaDestination
	// Amazon SQS or what speaks its protocol.
	SQS *SQSDestination `api:"sqs"`
	// Message headers or attributes. At most 64; names at most 128 characters, values at most 4096.
	// Refused are those that a WebhookTarget refuses.
	Headers map[string]string
}

// RabbitMQDestination says where a message goes in RabbitMQ. A message that no queue takes is a
// failed attempt.
type RabbitMQDestination struct {
	// Empty: the default exchange, and the routing key names a queue.
	Exchange string
	// At most 255 bytes.
	RoutingKey string
	// The broker need not write the message to disk. Default false.
	Transient bool
}

// NATSDestination says where a message goes in NATS JetStream. A subject without a stream is a
// failed attempt.
type NATSDestination struct {
	// Without wildcards.
	Subject string
}

// RedisStreamDestination says where a message goes in Redis.
type RedisStreamDestination struct {
	// The stream.
	Key string
	// The stream is trimmed to about this many entries. 0: never.
	MaxLength int64
}

// KafkaDestination says where a message goes in Kafka.
type KafkaDestination struct {
	// The topic.
	Topic string
	// The record's key. Empty: the ordering key of the task if it has one, otherwise the task id.
	Key string
}

// SQSDestination says where a message goes in SQS.
type SQSDestination struct {
	// The queue's address.
	QueueURL string `api:"queueUrl"`
	// For FIFO queues. Empty: the ordering key of the task if it has one, otherwise the task id.
	MessageGroupID string `api:"messageGroupId"`
}

// WorkerTarget is a worker that leases tasks of the task's queue through WorkerService.
type WorkerTarget struct {
	// Which function of the worker runs the task; workers may ask for some only. 1 to 128
	// characters of `[A-Za-z0-9_.:~-]`. Empty: the worker's only one.
	Handler string
}

// RetryPolicy says what a failed attempt leads to. The first limit that is reached ends the
// task: MaxAttempts OR MaxAge.
type RetryPolicy struct {
	// Total attempts, INCLUDING THE FIRST. 0: inherited, by default no limit but MaxAge. 1: no
	// retry. At most 1000. -1: no limit; MaxAge then has to be set.
	MaxAttempts int
	// No retry is planned for later than this after the due time; or after the first attempt, if
	// that was held back for more than a tenth of it; or after the time that a worker or a receiver
	// postponed the task to. Unset: inherited; by default no limit where MaxAttempts is set,
	// otherwise 3 days, or for a run of a schedule that holds up later ones until the next one is
	// due, but at least 10 minutes. 1 second to 366 days.
	MaxAge time.Duration
	// Wait before the second attempt. Unset: inherited, by default 1 second. 100 ms to 24 hours.
	MinBackoff time.Duration
	// Upper bound of the wait. Unset: inherited, by default 10 minutes, or 1 hour where MaxAttempts
	// is set. MinBackoff to 7 days.
	MaxBackoff time.Duration
	// Each wait is the one before times this. 0: inherited, by default 2. 1.0 to 10.0; 1.0 is a
	// constant wait. Kept in hundredths.
	BackoffMultiplier float64
	// Part of the wait that is random: 0.2 means 80 % to 100 % of it. Unset: inherited, by default
	// 0.2. 0 to 1, kept in hundredths.
	Jitter *float64
	// Ignores `Retry-After` and `task-snooze-until` in the response. Default false.
	IgnoreRetryAfter bool
	// Upper bound of a wait that the response asks for. Unset: inherited, by default 1 hour. At
	// most 7 days. Where it is set it also bounds for how long a response may postpone the task
	// (`task-snooze-until`). Like the option before, it guards against receivers, which may be
	// somebody else's: a worker's own `retry_after` is always obeyed.
	MaxRetryAfter time.Duration
	// Looked at in order, before the default rules; the first that matches decides. At most 32.
	// Default rules: 2xx success; 410 DISABLE_TARGET; 400, 406, 411 to 417, 422, 426, 428, 431 and
	// 451 FAIL, since the same request would be refused again; all else RETRY, of these 429, 502,
	// 503 and 504 also THROTTLE.
	Rules []RetryRule
	// The wait before each retry, instead of a backoff that grows: at most 32, each 100 ms to 366
	// days. Unless they are set beside it, MaxAttempts is one more than the waits, and there is no
	// MaxAge and no Jitter. With more attempts the last wait repeats. Not with MinBackoff,
	// MaxBackoff or BackoffMultiplier. An update that sets the waits unsets those of these six that
	// it does not name; one that sets a backoff removes the waits. Empty: inherited, unless a
	// backoff is set.
	Waits []time.Duration
}

// RetryRule says what to do about one kind of outcome.
type RetryRule struct {
	// Any of these statuses, both ends included.
	HTTPStatuses []HTTPStatusRange `api:"httpStatuses"`
	// Any of these kinds of failure.
	Kinds []FailureKind
	// Any of these error types, as the worker names them. At most 16 of at most 128 characters.
	ErrorTypes []string
	// What to do when one of the above matches.
	Action RetryAction
	// Wait for this long instead of the computed backoff. Unset: the computed one.
	Backoff time.Duration
}

// HTTPStatusRange: HTTP statuses from First to Last.
type HTTPStatusRange struct {
	// 100 to 599.
	First int
	// First to 599. 0: the same as First.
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
	// The address is not allowed here.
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
	// Tasks that it waited for failed, or were not over in time. No attempt fails in this way.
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
	// enabled, see TargetService. Other URLs of the host are not concerned: many receivers share
	// one.
	ActionDisableTarget RetryAction = "RETRY_ACTION_DISABLE_TARGET"
	// The attempt was a success.
	ActionSucceed RetryAction = "RETRY_ACTION_SUCCEED"
)

// DeliveryGuarantee says how often one task may be attempted. Empty: AT_LEAST_ONCE.
type DeliveryGuarantee string

const (
	// An attempt whose outcome was lost with its executor is repeated, with the same idempotency
	// key, a higher attempt number and a higher fencing token. No other duplicate is ever made.
	DeliverAtLeastOnce DeliveryGuarantee = "DELIVERY_GUARANTEE_AT_LEAST_ONCE"
	// Only an attempt that never left its executor is retried. An unknown outcome ends the task
	// FAILED as OUTCOME_UNKNOWN. Any other failure is final too, because an error response does not
	// prove that the receiver did nothing.
	DeliverAtMostOnce DeliveryGuarantee = "DELIVERY_GUARANTEE_AT_MOST_ONCE"
)

// Dedupe: keeps a second task with the same key from being created.
type Dedupe struct {
	// 1 to 200 bytes of UTF-8. The key is known per namespace and queue; with an ordering key, per
	// ordering key. With a dedupe key `task_id` has to be empty: the server's id then routes to the
	// key's shard.
	Key string
	// How long the key is held, from the creation on. Unset: until the task is terminal. 1 second
	// to 30 days.
	Window time.Duration
	// What happens to the second one.
	OnConflict DedupeConflict
	// With DEBOUNCE: the longest that updates can postpone the task, from its creation. Unset:
	// unlimited. 1 second to 30 days.
	MaxWait time.Duration
	// With COLLECT: with this many events the digest is due at once. 1 to 1000. 0: it waits for its
	// time.
	MaxCount int
}

// DedupeConflict says what happens when the dedupe key is held already. Empty: REJECT.
type DedupeConflict string

const (
	// ALREADY_EXISTS, with the task's id in the details.
	DedupeReject DedupeConflict = "DEDUPE_CONFLICT_REJECT"
	// The existing task is the response, unchanged.
	DedupeReturnExisting DedupeConflict = "DEDUPE_CONFLICT_RETURN_EXISTING"
	// The existing task takes the new definition, time included, if no attempt has started;
	// otherwise ALREADY_EXISTS.
	DedupeReplace DedupeConflict = "DEDUPE_CONFLICT_REPLACE"
	// The existing task takes the new definition, time included, and the window restarts. If its
	// run has begun, the new definition becomes a task of its own, and no retry of the old one
	// follows: the last one is always delivered.
	DedupeDebounce DedupeConflict = "DEDUPE_CONFLICT_DEBOUNCE"
	// A digest: the payload, which has to be JSON, is appended to the existing task with the same
	// target, whose payload is a JSON array. The first event sets the time and all other options.
	// If the run has begun, or the task has 1000 events or 256 KiB, the event begins the next
	// digest. Needs `delay` or `schedule_time`, and no `window`.
	DedupeCollect DedupeConflict = "DEDUPE_CONFLICT_COLLECT"
)

// Jitter says how an occurrence or a task is moved within a window, to spread what is due at
// round times.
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
	// Where it goes: a webhook, a broker, or a worker's handler in the queue of the task. Its
	// payload is the JSON of an Event.
	Target Target
	// For CONSECUTIVE_FAILURES: after how many. 2 to 1000.
	ConsecutiveFailures int
	// The event contains the task's payload and result. Default false.
	IncludePayload bool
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
	// The task is EXPIRED or the occurrence SKIPPED.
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
	// Share of this key, the newest task's counts. 0: 1. 1 to 100.
	Weight int
}

// TraceContext: W3C trace context, kept with the task and sent with every attempt. A node that
// records traces sends the context of the attempt's span instead, also in the task of a
// WorkerAssignment.
type TraceContext struct {
	// As the header of this name. At most 128 characters.
	Traceparent string
	// As the header of this name. At most 512 characters.
	Tracestate string
}

// IfExists says what a creation does if its `task_id` is taken. An id is taken until its task's
// retention has passed. Empty: FAIL.
type IfExists string

const (
	// The error TASK_EXISTS, which names the state of that task.
	IfExistsFail IfExists = "IF_EXISTS_FAIL"
	// That task stays as it is, also if it has ended, and is the response.
	IfExistsKeep IfExists = "IF_EXISTS_KEEP"
	// A task that waits for its first attempt takes the new definition. Any other makes room for a
	// new one, and is cancelled first if it waits for a retry. Refused with TASK_IN_FLIGHT during
	// an attempt, and with TASK_DELIVERED if the new target is a webhook or a broker and an attempt
	// succeeded or has an unknown outcome: the id is their idempotency key, so they would take the
	// task for a repeat.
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
	// An attempt failed; the next one has its time.
	TaskRetrying TaskState = "TASK_STATE_RETRYING"
	// Terminal: an attempt succeeded.
	TaskCompleted TaskState = "TASK_STATE_COMPLETED"
	// Terminal: given up. It is among its queue's dead letters and can be redriven.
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
	// 1 for the first.
	Number int `api:"attemptNumber"`
	// `node/<node id>` for webhooks and queues, `worker/<worker id>` for workers.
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
	// How much of its work it has done, in the worker's own unit.
	Done float64
	// How much there is in all. 0: not known.
	Total float64
}

// AttemptError says why an attempt failed.
type AttemptError struct {
	// What kind of failure it was.
	Kind FailureKind
	// Human-readable. At most 4096 characters; truncated, not refused.
	Message string
	// The HTTP status, if there was a response.
	HTTPStatus int `api:"httpStatus"`
	// The type of the error, as the worker names it. At most 128 characters.
	ErrorType string
	// Which attempt.
	AttemptNumber int
	// When.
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
	// The outcome was lost with the executor and the task may run at most once (FAILED).
	EndReasonOutcomeUnknown = "END_REASON_OUTCOME_UNKNOWN"
	// A caller cancelled it (CANCELLED).
	EndReasonCancelledByRequest = "END_REASON_CANCELLED_BY_REQUEST"
	// A later occurrence took its place, by the overlap policy (CANCELLED).
	EndReasonReplaced = "END_REASON_REPLACED"
	// The start deadline passed (EXPIRED).
	EndReasonStartDeadline = "END_REASON_START_DEADLINE"
	// The occurrence was skipped (SKIPPED).
	EndReasonSkipped = "END_REASON_SKIPPED"
	// The lease was lost too often (FAILED).
	EndReasonLeaseLost = "END_REASON_LEASE_LOST"
	// Its schedule was deleted with its tasks (CANCELLED).
	EndReasonScheduleDeleted = "END_REASON_SCHEDULE_DELETED"
	// More of the tasks that it waited for did not succeed than it tolerates (FAILED).
	EndReasonDependencyFailed = "END_REASON_DEPENDENCY_FAILED"
	// The tasks that it waited for were not over by its deadline (FAILED).
	EndReasonWaitTimeout = "END_REASON_WAIT_TIMEOUT"
	// Its parent, or a task above that, was cancelled (CANCELLED).
	EndReasonParentCancelled = "END_REASON_PARENT_CANCELLED"
)

// TriggerSource is the origin of the task. Empty: not set.
type TriggerSource string

const (
	// CreateTask or BatchCreateTasks.
	TriggerSourceAPI TriggerSource = "TRIGGER_SOURCE_API"
	// An occurrence in its time.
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
	// The run before was not over and the policy is SKIP.
	SkipReasonOverlap = "SKIP_REASON_OVERLAP"
	// The schedule, its queue or its namespace was paused.
	SkipReasonPaused = "SKIP_REASON_PAUSED"
	// Missed longer ago than the catch-up window.
	SkipReasonCatchupWindow = "SKIP_REASON_CATCHUP_WINDOW"
	// Missed, and `max_catchup_runs` newer ones had been missed too.
	SkipReasonCatchupLimit = "SKIP_REASON_CATCHUP_LIMIT"
	// Missed, and the catch-up policy is SKIP, or ONCE and a newer one stands for it.
	SkipReasonCatchupPolicy = "SKIP_REASON_CATCHUP_POLICY"
	// The buffer of the overlap policy was full.
	SkipReasonBufferFull = "SKIP_REASON_BUFFER_FULL"
	// An exclusion or a calendar.
	SkipReasonCalendar = "SKIP_REASON_CALENDAR"
	// The local time did not exist that day.
	SkipReasonDSTGap = "SKIP_REASON_DST_GAP"
	// A quota of the namespace.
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
	// The outcome was lost and the task may run at most once.
	DeadLetterReasonOutcomeUnknown = "DEAD_LETTER_REASON_OUTCOME_UNKNOWN"
	// More of the tasks that it waited for did not succeed than it tolerates.
	DeadLetterReasonDependencyFailed = "DEAD_LETTER_REASON_DEPENDENCY_FAILED"
	// The tasks that it waited for were not over by its deadline.
	DeadLetterReasonWaitTimeout = "DEAD_LETTER_REASON_WAIT_TIMEOUT"
)

// BlockReason says what a READY task waits for. Empty: nothing known.
type BlockReason string

const (
	// The queue is paused.
	BlockReasonQueuePaused BlockReason = "BLOCK_REASON_QUEUE_PAUSED"
	// The key is paused.
	BlockReasonKeyPaused BlockReason = "BLOCK_REASON_KEY_PAUSED"
	// The queue's rate.
	BlockReasonQueueRate BlockReason = "BLOCK_REASON_QUEUE_RATE"
	// The queue's concurrency.
	BlockReasonQueueConcurrency BlockReason = "BLOCK_REASON_QUEUE_CONCURRENCY"
	// The key's rate.
	BlockReasonKeyRate BlockReason = "BLOCK_REASON_KEY_RATE"
	// The key's concurrency.
	BlockReasonKeyConcurrency BlockReason = "BLOCK_REASON_KEY_CONCURRENCY"
	// An earlier task with the same ordering key.
	BlockReasonOrdering BlockReason = "BLOCK_REASON_ORDERING"
	// No worker that takes it has room.
	BlockReasonNoWorker BlockReason = "BLOCK_REASON_NO_WORKER"
	// The circuit breaker of the target's host is open; only probes are sent.
	BlockReasonCircuitOpen BlockReason = "BLOCK_REASON_CIRCUIT_OPEN"
	// The executors have no room.
	BlockReasonCapacity BlockReason = "BLOCK_REASON_CAPACITY"
	// The overlap policy buffers it.
	BlockReasonOverlap BlockReason = "BLOCK_REASON_OVERLAP"
	// The namespace is paused, or a quota of its attempts is used up.
	BlockReasonNamespace BlockReason = "BLOCK_REASON_NAMESPACE"
	// The target's host signalled overload.
	BlockReasonHostThrottled BlockReason = "BLOCK_REASON_HOST_THROTTLED"
	// As many attempts as the target's host keeps up with are in flight.
	BlockReasonHostBusy BlockReason = "BLOCK_REASON_HOST_BUSY"
	// Targets of tasks with the same concurrency key signalled overload.
	BlockReasonKeyThrottled BlockReason = "BLOCK_REASON_KEY_THROTTLED"
	// The rate limit of the target's host.
	BlockReasonHostRate BlockReason = "BLOCK_REASON_HOST_RATE"
	// The concurrency limit of the target's host.
	BlockReasonHostConcurrency BlockReason = "BLOCK_REASON_HOST_CONCURRENCY"
	// The cluster is paused.
	BlockReasonClusterPaused BlockReason = "BLOCK_REASON_CLUSTER_PAUSED"
	// It is AT_MOST_ONCE and was just changed: it waits until the continuous backup has that, 10
	// seconds at most.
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
	// The data was longer and is cut.
	Truncated bool
	// Not reported: always empty. A broker's receipt is in Data, as JSON.
	Receipt string
	// The attempt that gave it.
	AttemptNumber int
	// When.
	Time time.Time
}

// ParentLink is a child's place in its group.
type ParentLink struct {
	// The parent.
	TaskID string `api:"taskId"`
	// The child's name among its siblings.
	Name string
	// The siblings that it runs after.
	After []string
	// An attempt of the parent started it: it counts in the parent's `started`, not in `awaited`.
	StartedByParent bool
}

// GroupProgress says how far the tasks are that another one waits for. The counts change
// without a new `etag`.
type GroupProgress struct {
	// All of them.
	TotalCount int
	// Those that are not terminal.
	UnfinishedCount int
	// Those that are COMPLETED.
	CompletedCount int
	// Those that are FAILED.
	FailedCount int
	// Those that are CANCELLED or EXPIRED.
	CancelledCount int
	// No more can be added.
	Sealed bool
	// As in GroupPolicy.
	ToleratedFailures int
	// When the wait ends with WAIT_TIMEOUT. Set only while the task waits for these; it is PENDING
	// then.
	DeadlineTime time.Time
}

// Attempt is one try to deliver, as it is kept.
type Attempt struct {
	// The task.
	TaskID string `api:"taskId"`
	// 1 for the first.
	Number int `api:"attemptNumber"`
	// As in InFlightAttempt.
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
	// What came back, success or not. Only in FULL.
	Result *Result
	// The wait that the target asked for.
	RetryAfter time.Duration
	// When the next attempt was due.
	NextAttemptTime time.Time
	// The worker's last progress report, as in InFlightAttempt.
	Progress string
	// As in InFlightAttempt.
	Done float64
	// As in InFlightAttempt.
	Total float64
	// When its success was reported, if the attempt had been given up by then. Outcome is SUCCEEDED
	// only if that could still complete the task.
	LateSuccessTime time.Time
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
	// It could not be handed over: no connection, address not allowed.
	AttemptOutcomeUndeliverable = "ATTEMPT_OUTCOME_UNDELIVERABLE"
	// Cancelled while it ran.
	AttemptOutcomeCancelled = "ATTEMPT_OUTCOME_CANCELLED"
	// The worker postponed it; this does not count as an attempt.
	AttemptOutcomeSnoozed = "ATTEMPT_OUTCOME_SNOOZED"
	// The executor gave it back before it started; this does not count as an attempt.
	AttemptOutcomeReleased = "ATTEMPT_OUTCOME_RELEASED"
)

// Schedule is a recurring definition. Each of its times is an occurrence: one task, named for
// the schedule and its nominal time in UTC (`report@20271224T180000.000Z`), made once, whatever
// fails over meanwhile.
type Schedule struct {
	// Unique in the namespace. 1 to 160 characters of `[A-Za-z0-9_.:~-]`. Empty on create: the
	// server creates one.
	ID string `api:"scheduleId"`
	// Human-readable. At most 1024 characters.
	Description string
	// To find schedules by; its tasks get them too. Limits as in Task.
	Labels map[string]string
	// Kept with the schedule, not searchable. Limits as in Task.
	Metadata map[string]string
	// When.
	Spec ScheduleSpec
	// What.
	Task TaskTemplate `api:"taskTemplate"`
	// What happens at an occurrence while runs are not over. Default SKIP.
	OverlapPolicy OverlapPolicy
	// Runs at the same time; the overlap policy holds from this many on. 0: 1. At most 1000.
	MaxConcurrentRuns int
	// Occurrences that BUFFER_ALL keeps waiting. 0: 1000. At most 10,000.
	BufferLimit int
	// How occurrences are handled that were missed through downtime or overload (not through a
	// pause).
	Catchup CatchupPolicy
	// Moves each run within a window; the nominal time stays. Unset: the queue's.
	Jitter Jitter
	// Ends the schedule after this many runs; skipped, manual and backfilled ones do not count. 0:
	// no bound.
	MaxRuns int64
	// Pauses by itself.
	PausePolicy PausePolicy
	// What happens when it has ended.
	Completion CompletionPolicy
	// Of its tasks. Unset: the queue's.
	Retention RetentionPolicy
	// On create: starts PAUSED with this reason. Afterwards use PauseSchedule.
	InitialPauseReason string
	// For events of the schedule itself. At most 8. Its tasks' are in the template.
	Callbacks []Callback

	// The server sets the remaining fields, and ignores them in requests.

	// Its lifecycle state.
	State ScheduleState
	// Changes with every change of the definition or the pause, not with every run.
	Etag string
	// Grows with the etag; starts at 1.
	Version uint64
	// When the creation was committed.
	CreateTime time.Time
	// When the definition or the pause last changed.
	UpdateTime time.Time
	// PAUSED: why, by whom, until when.
	Pause *PauseInfo
	// The next nominal times, at most 10; one in BASIC. Jitter not included.
	NextTimes []time.Time
	// When the next run is due, jitter included.
	NextRunTime time.Time
	// The nominal time of the newest occurrence.
	LastNominalTime time.Time
	// The newest occurrence's task.
	LastTaskID string `api:"lastTaskId"`
	// The state of that task.
	LastTaskState TaskState
	// Runs left until MaxRuns; 0 without a bound.
	RemainingRuns int64
	// Tasks not terminal yet, at most 100. Only in FULL.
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
	// Cron expressions of times that do not count. At most 16.
	ExcludeCron []string
	// Single times that do not count. At most 1000.
	ExcludeTimes []time.Time
	// Names of calendars of the namespace. At most 16.
	Calendars []CalendarUse
	// First possible time. Unset: the creation.
	StartTime time.Time
	// Last possible time, included. Unset: no end.
	EndTime time.Time
	// IANA name for cron, rules, calendars and intervals of whole days. Empty: `UTC`. What is not
	// known is refused.
	TimeZone string
	// For local times that do not exist. Default SHIFT_FORWARD.
	DSTGapPolicy DSTGapPolicy `api:"dstGapPolicy"`
	// For local times that exist twice. Default FIRST.
	DSTOverlapPolicy DSTOverlapPolicy `api:"dstOverlapPolicy"`
	// For a day of the month in Cron or RRules that some months lack, such as the 31st. Unset:
	// SKIP, with a warning.
	ShortMonths ShortMonths
}

// Interval: every so often. Whole days keep their hour on the wall clock of `time_zone`, from
// the first time on; everything else counts by the second, and so do days in schedules that
// version 0.1.0 defined.
type Interval struct {
	// 1 second to 366 days.
	Every time.Duration
	// What is counted from.
	Anchor IntervalAnchor
	// Added to every time. Less than Every.
	Phase time.Duration
}

// IntervalAnchor says what an interval is counted from. Empty: EPOCH.
type IntervalAnchor string

const (
	// 1970-01-01T00:00:00Z.
	AnchorEpoch IntervalAnchor = "INTERVAL_ANCHOR_EPOCH"
	// The schedule's `start_time`, or its creation.
	AnchorStart IntervalAnchor = "INTERVAL_ANCHOR_START"
	// The end of the run before.
	AnchorCompletion IntervalAnchor = "INTERVAL_ANCHOR_COMPLETION"
)

// CalendarUse says how a calendar is used.
type CalendarUse struct {
	// The calendar's id.
	ID string `api:"calendarId"`
	// What its days do.
	Mode CalendarMode
}

// CalendarMode says what the days of a calendar do to a schedule. Empty: EXCLUDE.
type CalendarMode string

const (
	// Times on its days do not count.
	CalendarExclude CalendarMode = "CALENDAR_MODE_EXCLUDE"
	// Only times on its days count.
	CalendarOnly CalendarMode = "CALENDAR_MODE_ONLY"
	// Times on its days move to the same time on the next day that is not in it.
	CalendarNextDay CalendarMode = "CALENDAR_MODE_NEXT_DAY"
)

// DSTGapPolicy says what a local time that does not exist (the clock went forward) means. Not
// for expressions whose hour is a wildcard or a step, and not for intervals: they continue by
// the second. Empty: SHIFT_FORWARD.
type DSTGapPolicy string

const (
	// It is moved by the length of the gap.
	DSTGapShiftForward DSTGapPolicy = "DST_GAP_POLICY_SHIFT_FORWARD"
	// The occurrence is SKIPPED with the reason DST_GAP.
	DSTGapSkip DSTGapPolicy = "DST_GAP_POLICY_SKIP"
)

// DSTOverlapPolicy says which one of a local time that exists twice (the clock went back) is
// meant. Exceptions as for gaps. Empty: FIRST.
type DSTOverlapPolicy string

const (
	// The earlier one.
	DSTOverlapFirst DSTOverlapPolicy = "DST_OVERLAP_POLICY_FIRST"
	// The later one.
	DSTOverlapLast DSTOverlapPolicy = "DST_OVERLAP_POLICY_LAST"
	// Both: two occurrences.
	DSTOverlapBoth DSTOverlapPolicy = "DST_OVERLAP_POLICY_BOTH"
)

// ShortMonths says what the 29th, 30th or 31st means in a month that is shorter. Empty: SKIP,
// and the response warns of it.
type ShortMonths string

const (
	// That month has no such run, as in cron.
	ShortMonthsSkip ShortMonths = "SHORT_MONTHS_SKIP"
	// The last day of that month. Days that fall together give one run.
	ShortMonthsLastDay ShortMonths = "SHORT_MONTHS_LAST_DAY"
)

// TaskTemplate says what the tasks of a schedule are like. Fields as in Task.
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
	// In addition to the schedule's; these win.
	Labels map[string]string
	// As in Task.
	Metadata map[string]string
	// As in Task.
	RetryPolicy RetryPolicy
	// As in Task, from the nominal time plus jitter on: also for a run that is caught up with or
	// buffered.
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

// OverlapPolicy says what happens at an occurrence while `max_concurrent_runs` runs are not
// over. Empty: SKIP.
type OverlapPolicy string

const (
	// The occurrence is SKIPPED.
	OverlapSkip OverlapPolicy = "OVERLAP_POLICY_SKIP"
	// One occurrence waits, the newest; others are SKIPPED.
	OverlapBufferOne OverlapPolicy = "OVERLAP_POLICY_BUFFER_ONE"
	// All wait, up to `buffer_limit`; others are SKIPPED with the reason BUFFER_FULL.
	OverlapBufferAll OverlapPolicy = "OVERLAP_POLICY_BUFFER_ALL"
	// The oldest run is asked to end, and gets no further attempt: the connection of a webhook is
	// cut, a worker is notified. The occurrence starts when it is over.
	OverlapCancelOther OverlapPolicy = "OVERLAP_POLICY_CANCEL_OTHER"
	// The oldest run is ended at once, its lease revoked, and the occurrence starts.
	OverlapTerminateOther OverlapPolicy = "OVERLAP_POLICY_TERMINATE_OTHER"
	// It starts beside them.
	OverlapAllowAll OverlapPolicy = "OVERLAP_POLICY_ALLOW_ALL"
)

// CatchupPolicy says what happens to occurrences that were missed.
type CatchupPolicy struct {
	// Which of them run. Default ONCE.
	Mode CatchupMode
	// Missed longer ago than this: SKIPPED. Unset: 1 day, or until the next time where that is
	// longer, so that a monthly run survives an outage of two days; 1 day itself means the same. 10
	// seconds to 366 days.
	Window time.Duration
	// With ALL: at most this many, the newest. 0: 100. At most 10,000.
	MaxCatchupRuns int
	// Later than this is missed; up to it is only late. Unset: 60 seconds. 1 second to 1 hour.
	MisfireGrace time.Duration
}

// CatchupMode says which of the missed occurrences run. Empty: ONCE.
type CatchupMode string

const (
	// None.
	CatchupSkip CatchupMode = "CATCHUP_MODE_SKIP"
	// The newest, with `missed_count` and `first_missed_time` of the others.
	CatchupOnce CatchupMode = "CATCHUP_MODE_ONCE"
	// All, in order, within the window and the maximum. They wait for each other unless the overlap
	// policy is ALLOW_ALL.
	CatchupAll CatchupMode = "CATCHUP_MODE_ALL"
)

// PausePolicy says when a schedule pauses by itself.
type PausePolicy struct {
	// After this many runs in a row that ended FAILED. 0: never. At most 1000.
	AfterConsecutiveFailures int
	// Tries again after this long; the next failure pauses again. Unset: stays paused.
	ResumeAfter time.Duration
}

// CompletionPolicy says what happens to a schedule that has ended.
type CompletionPolicy struct {
	// Deleted with this delay after its last run is over. Unset: kept for ever.
	DeleteAfter time.Duration
}

// RetentionPolicy says how long finished tasks are retained. When any bound is reached, the
// oldest are deleted first.
type RetentionPolicy struct {
	// Unset: inherited, by default 7 days. 0 seconds to 366 days.
	MaxAge time.Duration
	// Of one schedule or one queue. 0: no bound. At most 10,000,000.
	MaxCount int64
	// Other ages for some states. At most one per state.
	ByState []StateRetention
}

// StateRetention is the retention of one state.
type StateRetention struct {
	// A terminal state.
	State TaskState
	// 0 seconds to 366 days.
	MaxAge time.Duration
}

// ScheduleState is the lifecycle state of a schedule. Empty: not set.
type ScheduleState string

const (
	// Creates tasks.
	ScheduleActive ScheduleState = "SCHEDULE_STATE_ACTIVE"
	// Creates none until it is resumed; each occurrence meanwhile is SKIPPED with the reason
	// PAUSED.
	SchedulePaused ScheduleState = "SCHEDULE_STATE_PAUSED"
	// Its end time has passed or its runs are used up.
	ScheduleCompleted ScheduleState = "SCHEDULE_STATE_COMPLETED"
)

// PauseInfo says why and how something is paused.
type PauseInfo struct {
	// As given, or made for an automatic pause.
	Reason string
	// The caller: `key/<key id>`, `user/<subject>`, or `auto`.
	PausedBy string
	// Since when.
	PauseTime time.Time
	// Resumes automatically at this time. Unset: never.
	Until time.Time
}

// ScheduleStats: counters of a schedule since its creation.
type ScheduleStats struct {
	// Runs started, of any source.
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
	// Occurrences that wait, by the overlap policy.
	BufferedCount int
	// Runs not over.
	RunningCount int
}

// SkipCount says how many occurrences were skipped for a reason.
type SkipCount struct {
	// The reason.
	Reason string
	// How many.
	Count int64
}

// Queue is a queue. Its limits hold for the whole cluster.
type Queue struct {
	// Unique in the namespace. 1 to 100 characters of `[A-Za-z0-9_.-]`.
	ID string `api:"queueId"`
	// Human-readable. At most 1024 characters.
	Description string
	// To find queues by. Limits as in Task.
	Labels map[string]string
	// Of the queue as a whole.
	RateLimit RateLimit
	// Of each concurrency key that has no limit of its own (SetKeyLimit).
	DefaultKeyLimit RateLimit
	// Defaults for the tasks of the queue.
	RetryPolicy RetryPolicy
	// Defaults for the tasks of the queue.
	AttemptTimeout time.Duration
	// Defaults for the tasks of the queue.
	StartDeadline time.Duration
	// Defaults for the tasks of the queue.
	Jitter Jitter
	// Of its finished tasks.
	Retention RetentionPolicy
	// Of its FAILED tasks.
	DeadLetterPolicy DeadLetterPolicy
	// Fills the rate slowly after a pause or idle time: from a tenth to all of it over this time.
	// Unset: 10 seconds. 0 to 1 hour.
	SlowStart *time.Duration
	// Tasks that may be PENDING, READY or RETRYING; more are refused with RESOURCE_EXHAUSTED. 0:
	// the namespace's bound.
	MaxTasks int64
	// How long a READY task waits until its priority counts one higher. Unset: 60 seconds. 1 second
	// to 24 hours.
	PriorityAging time.Duration
	// A task that has been due for longer, for any reason, raises TASK_OVERDUE, once until no task
	// is overdue. Unset: never. 1 second to 366 days.
	OverdueAfter time.Duration

	// The server sets the remaining fields, and ignores them in requests.

	// Where it is.
	State QueueState
	// Changes with every change of the definition or the pause.
	Etag string
	// Grows with the etag; starts at 1.
	Version uint64
	// When the creation was committed.
	CreateTime time.Time
	// When the definition or the pause last changed.
	UpdateTime time.Time
	// PAUSED: why, by whom, until when.
	Pause *PauseInfo
	// Only in FULL.
	Stats *QueueStats
	// It takes no new tasks (DrainQueue): why and since when. Also set while it is PAUSED as well.
	Drain *PauseInfo
}

// RateLimit says how fast the tasks of a queue or of a key may start, in the whole cluster.
type RateLimit struct {
	// Token bucket: tokens per second. 0: no limit. Up to 1,000,000; fractions are meaningful (0.5
	// is one every two seconds). Kept in thousandths.
	PerSecond float64 `api:"maxDispatchesPerSecond"`
	// Size of the bucket. 0: the tokens of one second, at least 1. It always holds those of a tenth
	// of a second.
	Burst int `api:"maxBurstSize"`
	// Attempts in flight at the same time. 0: no limit.
	MaxConcurrent int `api:"maxConcurrentDispatches"`
}

// DeadLetterPolicy says how a queue keeps its FAILED tasks.
type DeadLetterPolicy struct {
	// Unset: as the retention of the queue says. 0 seconds to 366 days.
	Retention time.Duration
	// 0: 100,000. At most 10,000,000.
	MaxCount int64
	// What happens when there are MaxCount.
	OnFull DeadLetterOverflow
	// FAILED tasks are not kept, only counted. Default false.
	Disabled bool
}

// DeadLetterOverflow says what happens when the dead letters are full. Empty: DROP_OLDEST.
type DeadLetterOverflow string

const (
	// The oldest is dropped, counted, and reported as an event.
	OverflowDropOldest DeadLetterOverflow = "DEAD_LETTER_OVERFLOW_DROP_OLDEST"
	// The queue is paused with the reason.
	OverflowStopDispatch DeadLetterOverflow = "DEAD_LETTER_OVERFLOW_STOP_DISPATCH"
)

// QueueState is the state of a queue. Empty: not set.
type QueueState string

const (
	// Tasks start.
	QueueRunning QueueState = "QUEUE_STATE_RUNNING"
	// No task starts; tasks are accepted and wait. Attempts in flight continue.
	QueuePaused QueueState = "QUEUE_STATE_PAUSED"
	// New tasks are refused; existing ones run. Also while it is being deleted.
	QueueDraining QueueState = "QUEUE_STATE_DRAINING"
)

// QueueStats says what a queue is doing. Counts may be some seconds behind.
type QueueStats struct {
	// Tasks not due.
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
	// From due to sent, the median over the last minute.
	LatencyP50 time.Duration
	// From due to sent, the 99th percentile over the last minute.
	LatencyP99 time.Duration
	// What READY tasks wait for.
	BlockedBy []BlockReason
	// Workers that take tasks of the queue.
	WorkerCount int
	// Credits of these workers not used.
	WorkerCredits int
	// The rate now: the limit, or less in slow start or by throttling. 0: no limit.
	CurrentRateLimit float64
	// Hosts that READY tasks wait for, those with the most tasks first. At most 20.
	HostDelays []HostDelay
}

// HostDelay is a host that has no room for tasks that are due, at the nodes that lead them.
type HostDelay struct {
	// Scheme, name and port, or `connection` and the name of one.
	Host string
	// CIRCUIT_OPEN, HOST_THROTTLED or HOST_BUSY.
	Reason BlockReason
	// When the next probe is sent; unset: as soon as another attempt there ends.
	NextTryTime time.Time
	// Tasks that wait for it.
	ReadyCount int64
	// CIRCUIT_OPEN, HOST_THROTTLED: since when it has answered nothing, or signalled overload.
	SinceTime time.Time
}

// DeadLetter is a FAILED task of a queue, with the details of its failure.
type DeadLetter struct {
	// The task, in the view asked for.
	Task Task
	// Why it is here.
	Reason string
	// Since when.
	Time time.Time `api:"deadLetterTime"`
	// The last attempts, at most 10, the newest first. Only in FULL.
	Attempts []Attempt
	// When it will be deleted.
	ExpireTime time.Time
}

// TaskFilter says which tasks are meant. Fields are joined by AND, the values of a repeated
// field by OR. Empty: all.
type TaskFilter struct {
	// Any of these states.
	States []TaskState
	// Any of these queues. At most 100.
	Queues []string
	// `key=value`, `key!=value`, `key in (a,b)`, `key notin (a,b)`, `key`, `!key`, joined by
	// commas. At most 4096 characters.
	LabelSelector string
	// The occurrences of this schedule.
	ScheduleID string `api:"scheduleId"`
	// `task_id` begins with this.
	IDPrefix string `api:"taskIdPrefix"`
	// Any of these sources.
	TriggerSources []TriggerSource
	// ScheduleTime in the range.
	ScheduleTime TimeRange
	// CreateTime in the range.
	CreateTime TimeRange
	// EndTime in the range.
	EndTime TimeRange
	// NominalTime in the range.
	NominalTime TimeRange
	// NextAttemptTime in the range.
	NextAttemptTime TimeRange
	// The webhook's host, or the connection of a queue target, or a worker's handler. A name with a
	// dot or a port is a handler's only if no task has it as its host, or TargetKinds has `worker`.
	Target string
	// Part of the last error's message or type, case ignored; for callers who may read results,
	// also of the response or the stack. At most 256 characters.
	ErrorContains string
	// The kind of the last failure is any of these.
	FailureKinds []FailureKind
	// Any of these dead letter reasons.
	DeadLetterReasons []string
	// Any of these reasons to be skipped.
	SkipReasons []string
	// The concurrency key.
	ConcurrencyKey string
	// The ordering key.
	OrderingKey string
	// The kinds of target: `webhook`, `queue`, `worker`.
	TargetKinds []string
	// At least this many attempts.
	MinAttemptCount int
	// Due for longer than this and not terminal.
	OverdueBy time.Duration
	// The CauseID of a FailureGroup.
	CauseID string `api:"causeId"`
	// The children of this task.
	ParentID string `api:"parentId"`
	// With ParentID: their children too, at every depth. Not for events. Default false.
	IncludeDescendants bool
}

// TimeRange is a range of time, half open.
type TimeRange struct {
	// From this time on, included. Unset: no bound.
	From time.Time
	// Up to this time, excluded. Unset: no bound.
	Until time.Time
}

// ScheduleFilter says which schedules are meant. Fields are joined by AND, the values of a
// repeated field by OR. Empty: all.
type ScheduleFilter struct {
	// Any of these states.
	States []ScheduleState
	// As in TaskFilter.
	LabelSelector string
	// `schedule_id` begins with this.
	IDPrefix string `api:"scheduleIdPrefix"`
	// The queue of the template.
	Queues []string
	// As in TaskFilter.
	Target string
	// `next_run_time` in the range given by these two. Unset: no bound.
	NextRunFrom time.Time
	// The end of the range, excluded.
	NextRunUntil time.Time
	// At least this many failures in a row.
	MinConsecutiveFailures int
	// The next run should have been longer ago than this.
	OverdueBy time.Duration
	// Any part of `schedule_id`, case ignored.
	ScheduleIDContains string `api:"scheduleIdContains"`
}

// QueueFilter says which queues are meant. Fields are joined by AND. Empty: all.
type QueueFilter struct {
	// Any of these states.
	States []QueueState
	// As in TaskFilter.
	LabelSelector string
	// `queue_id` begins with this.
	IDPrefix string `api:"queueIdPrefix"`
}

// LogLine is a line that a handler has logged. An attempt keeps its last 200 lines and 16,384
// characters; once another attempt has ended, 2,048 characters. A snoozed attempt leaves no
// record, and so no log.
type LogLine struct {
	// Counts the lines of an attempt from 1. The worker sets it, so that a line that is sent twice
	// is kept once; a gap shows where lines were dropped. 0: the next number.
	LineNumber int
	// When it was written, by the worker's clock. Unset: when it arrived.
	Time time.Time
	// Default INFO.
	Level LogLevel
	// At most 2,048 characters; truncated, not refused.
	Message string

	// The server sets the remaining fields, and ignores them in requests.

	// The attempt that wrote it.
	AttemptNumber int
}

// LogLevel says how much a line of a log matters. Empty: INFO.
type LogLevel string

const (
	// Detail for those who look for a fault.
	LogLevelDebug LogLevel = "LOG_LEVEL_DEBUG"
	// The normal course.
	LogLevelInfo LogLevel = "LOG_LEVEL_INFO"
	// Something is odd, and the work goes on.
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
	// Terminal, unless the wait was ended by RunTask, or it was redriven since.
	State TaskState
	// Why it is terminal.
	EndReason string
	// COMPLETED: what it returned.
	Result Result
	// As in Task.
	LastError AttemptError
	// Its worker's handler; empty for other targets.
	Handler string
	// Its payload. Not for callers with a `report_token`.
	Payload []byte
	// Media type of the payload.
	ContentType string
}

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
