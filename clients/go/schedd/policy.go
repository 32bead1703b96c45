package schedd

import "time"

// RetryPolicy says what follows a failed attempt. Zero fields are inherited from the schedule, the
// queue and the namespace.
type RetryPolicy struct {
	// MaxAttempts includes the first attempt. With -1, only MaxAge limits them.
	MaxAttempts int
	// MaxAge is how long after the first attempt another may start.
	MaxAge            time.Duration
	MinBackoff        time.Duration
	MaxBackoff        time.Duration
	BackoffMultiplier float64
	// Jitter is the random part of each wait, from 0 to 1.
	Jitter           *float64
	IgnoreRetryAfter bool
	// MaxRetryAfter bounds the wait that a webhook's response may ask for. Neither this nor
	// IgnoreRetryAfter applies to a worker's [RetryAfter].
	MaxRetryAfter time.Duration
	// Rules come before the default rules; the first that matches decides.
	Rules []RetryRule
}

// RetryRule is the action for a failure that matches any of its statuses, kinds or error types.
type RetryRule struct {
	HTTPStatuses []HTTPStatusRange `api:"httpStatuses"`
	Kinds        []FailureKind
	ErrorTypes   []string
	Action       RetryAction
	// Backoff replaces the computed wait.
	Backoff time.Duration
}

// HTTPStatusRange includes both ends. A Last of 0 stands for First.
type HTTPStatusRange struct {
	First, Last int
}

// RetryAction is what follows an attempt.
type RetryAction string

const (
	ActionRetry         RetryAction = "RETRY_ACTION_RETRY"
	ActionFail          RetryAction = "RETRY_ACTION_FAIL"
	ActionThrottle      RetryAction = "RETRY_ACTION_THROTTLE"
	ActionDisableTarget RetryAction = "RETRY_ACTION_DISABLE_TARGET"
	ActionSucceed       RetryAction = "RETRY_ACTION_SUCCEED"
)

// FailureKind is how an attempt went wrong.
type FailureKind string

const (
	FailureHTTPStatus     FailureKind = "FAILURE_KIND_HTTP_STATUS"
	FailureTimeout        FailureKind = "FAILURE_KIND_TIMEOUT"
	FailureConnect        FailureKind = "FAILURE_KIND_CONNECT"
	FailureDNS            FailureKind = "FAILURE_KIND_DNS"
	FailureTLS            FailureKind = "FAILURE_KIND_TLS"
	FailureBlocked        FailureKind = "FAILURE_KIND_BLOCKED"
	FailureBroker         FailureKind = "FAILURE_KIND_BROKER"
	FailureWorker         FailureKind = "FAILURE_KIND_WORKER"
	FailureLeaseLost      FailureKind = "FAILURE_KIND_LEASE_LOST"
	FailureConfiguration  FailureKind = "FAILURE_KIND_CONFIGURATION"
	FailureTargetDisabled FailureKind = "FAILURE_KIND_TARGET_DISABLED"
)

// Jitter delays a task by less than Max, to spread what is due at round times.
type Jitter struct {
	Max  time.Duration
	Mode JitterMode
}

// JitterMode says whether the offset is the same every time, which is the default.
type JitterMode string

const (
	JitterStable JitterMode = "JITTER_MODE_STABLE"
	JitterRandom JitterMode = "JITTER_MODE_RANDOM"
)

// DeliveryGuarantee says whether an attempt with an unknown outcome is repeated. By default it is.
type DeliveryGuarantee string

const (
	DeliverAtLeastOnce DeliveryGuarantee = "DELIVERY_GUARANTEE_AT_LEAST_ONCE"
	DeliverAtMostOnce  DeliveryGuarantee = "DELIVERY_GUARANTEE_AT_MOST_ONCE"
)

// Dedupe prevents a second task with the same key in a queue. The task's ID has to be empty.
type Dedupe struct {
	Key string
	// Window is how long the key is held. Default: until the task has ended.
	Window     time.Duration
	OnConflict DedupeConflict
	// MaxWait is the longest that DedupeDebounce can postpone the task.
	MaxWait time.Duration
}

// DedupeConflict is what happens to the second task. By default it is rejected.
type DedupeConflict string

const (
	DedupeReject         DedupeConflict = "DEDUPE_CONFLICT_REJECT"
	DedupeReturnExisting DedupeConflict = "DEDUPE_CONFLICT_RETURN_EXISTING"
	DedupeReplace        DedupeConflict = "DEDUPE_CONFLICT_REPLACE"
	DedupeDebounce       DedupeConflict = "DEDUPE_CONFLICT_DEBOUNCE"
)

// Fairness gives keys turns in proportion to their weights, from 1 to 100.
type Fairness struct {
	Key    string
	Weight int
}

// TraceContext holds the W3C headers of these names. It is passed on with every attempt.
type TraceContext struct {
	Traceparent string
	Tracestate  string
}

// Callback is a message about an outcome, delivered as a task of its own.
type Callback struct {
	Events []CallbackEvent
	Target Target
	// ConsecutiveFailures is the threshold for OnConsecutiveFailures.
	ConsecutiveFailures int
	IncludePayload      bool
}

// CallbackEvent is what a callback reports.
type CallbackEvent string

const (
	OnSuccess             CallbackEvent = "CALLBACK_EVENT_SUCCESS"
	OnAttemptFailure      CallbackEvent = "CALLBACK_EVENT_ATTEMPT_FAILURE"
	OnDeadLetter          CallbackEvent = "CALLBACK_EVENT_DEAD_LETTER"
	OnCancelled           CallbackEvent = "CALLBACK_EVENT_CANCELLED"
	OnMissed              CallbackEvent = "CALLBACK_EVENT_MISSED"
	OnConsecutiveFailures CallbackEvent = "CALLBACK_EVENT_CONSECUTIVE_FAILURES"
	OnRecovery            CallbackEvent = "CALLBACK_EVENT_RECOVERY"
)

// RetentionPolicy says how long finished tasks are kept.
type RetentionPolicy struct {
	MaxAge   time.Duration
	MaxCount int64
	ByState  []StateRetention
}

// StateRetention is another MaxAge for the tasks in one state.
type StateRetention struct {
	State  TaskState
	MaxAge time.Duration
}

// PauseInfo says why, by whom and until when something is paused.
type PauseInfo struct {
	Reason    string
	PausedBy  string
	PauseTime time.Time
	Until     time.Time
}
