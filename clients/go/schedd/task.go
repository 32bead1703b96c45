package schedd

import "time"

// Task is one unit of work. Only Target is required. proto/sched/v1/task.proto has the limits and
// defaults of every field.
type Task struct {
	// ID is unique in the namespace. If it is empty, the server makes one.
	ID string `api:"taskId"`
	// Queue is "default" if empty.
	Queue   string
	Target  Target
	Payload []byte
	// ContentType is by default application/json if the payload is JSON, else
	// application/octet-stream.
	ContentType string
	// ScheduleTime is when the task is due. Without it and without Delay, it is due now.
	ScheduleTime time.Time
	// Delay counts from when a node takes the request. Give it a unit, as in 3600 * time.Second.
	Delay time.Duration
	// Priority is 0 to 9, and 9 is the most urgent.
	Priority int
	// Labels can be searched, Metadata cannot.
	Labels      map[string]string
	Metadata    map[string]string
	RetryPolicy RetryPolicy
	// StartDeadline lets the task expire if it has not started this long after it was due.
	StartDeadline time.Duration
	// AttemptTimeout is how long one attempt may take. Default 30 s.
	AttemptTimeout    time.Duration
	DeliveryGuarantee DeliveryGuarantee
	Dedupe            Dedupe
	Jitter            Jitter
	// Retention is how long the record stays after the task has ended.
	Retention time.Duration
	Callbacks []Callback
	// OrderingKey makes the tasks that share it run one after the other.
	OrderingKey string
	// ConcurrencyKey makes the tasks that share it share the key's limits.
	ConcurrencyKey string
	Fairness       Fairness
	TraceContext   TraceContext

	// The server sets the remaining fields, and ignores them in requests.

	State TaskState
	// Etag changes with every change. An update that carries it fails if the task has changed.
	Etag            string
	CreateTime      time.Time
	UpdateTime      time.Time
	NextAttemptTime time.Time
	EndTime         time.Time
	AttemptCount    int
	LastError       *AttemptError
	// InFlightAttempt is set while the task is claimed or running.
	InFlightAttempt *InFlightAttempt
	// EndReason is like "END_REASON_MAX_ATTEMPTS".
	EndReason string
	// ScheduleID and NominalTime are set for an occurrence of a schedule.
	ScheduleID  string `api:"scheduleId"`
	NominalTime time.Time
	// Result is set by Get and Wait, once the task has completed.
	Result *Result
	// Existing is set by Create if the same request id or dedupe key had made the task before.
	Existing bool `api:"-"`
}

// TaskState is where a task is in its life. The last five are final.
type TaskState string

const (
	TaskPending   TaskState = "TASK_STATE_PENDING"
	TaskReady     TaskState = "TASK_STATE_READY"
	TaskClaimed   TaskState = "TASK_STATE_CLAIMED"
	TaskRunning   TaskState = "TASK_STATE_RUNNING"
	TaskRetrying  TaskState = "TASK_STATE_RETRYING"
	TaskCompleted TaskState = "TASK_STATE_COMPLETED"
	TaskFailed    TaskState = "TASK_STATE_FAILED"
	TaskCancelled TaskState = "TASK_STATE_CANCELLED"
	TaskExpired   TaskState = "TASK_STATE_EXPIRED"
	TaskSkipped   TaskState = "TASK_STATE_SKIPPED"
)

// InFlightAttempt is an attempt that has not ended.
type InFlightAttempt struct {
	Number    int `api:"attemptNumber"`
	Executor  string
	StartTime time.Time
	// Progress is the latest text of [Job.SetProgress].
	Progress string
}

// Result is what an attempt returned.
type Result struct {
	Data        []byte
	ContentType string
	HTTPStatus  int `api:"httpStatus"`
	// Truncated means that Data is only the beginning, or a note in its place.
	Truncated bool
}

// AttemptError is why an attempt failed.
type AttemptError struct {
	Kind       FailureKind
	Message    string
	HTTPStatus int `api:"httpStatus"`
	ErrorType  string
	Stack      string
}

// Attempt is one try to run a task.
type Attempt struct {
	Number    int `api:"attemptNumber"`
	Executor  string
	DueTime   time.Time
	StartTime time.Time
	EndTime   time.Time
	// Outcome is like "ATTEMPT_OUTCOME_SUCCEEDED", and empty while the attempt runs.
	Outcome string
	Error   *AttemptError
	Result  *Result
}

// TaskFilter selects tasks. Its fields are joined by AND, the values of a slice by OR.
type TaskFilter struct {
	States []TaskState
	Queues []string
	// LabelSelector is like "tier=gold,region in (eu,us)".
	LabelSelector  string
	ScheduleID     string `api:"scheduleId"`
	IDPrefix       string `api:"taskIdPrefix"`
	ScheduleTime   TimeRange
	CreateTime     TimeRange
	EndTime        TimeRange
	ErrorContains  string
	ConcurrencyKey string
	OrderingKey    string
	// Target is a webhook's host, a broker's connection or a worker's handler.
	Target string
}

// TimeRange includes From and excludes Until. A zero time is no bound.
type TimeRange struct {
	From, Until time.Time
}
