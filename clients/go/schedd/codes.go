package schedd

// Code says why a call failed. It is a target for [errors.Is]:
//
//	if errors.Is(err, schedd.ErrTaskNotFound) { ... }
type Code string

func (c Code) Error() string { return string(c) }

// Codes for calls that got no answer.
const (
	// ErrUnavailable means that no node could be reached. A write was not applied.
	ErrUnavailable Code = "UNAVAILABLE"
	// ErrDeadlineExceeded means that a read or a wait took too long.
	ErrDeadlineExceeded Code = "DEADLINE_EXCEEDED"
	// ErrOutcomeUnknown means that a write was sent but not confirmed. To find out, repeat it with
	// [WithRequestID] and the RequestID of the error.
	ErrOutcomeUnknown Code = "OUTCOME_UNKNOWN"
	// ErrCancelled means that the caller cancelled the context.
	ErrCancelled Code = "CANCELLED"
)

// Codes of the server, as docs/reference/errors.md describes them. It may send others.
const (
	ErrNotLeader           Code = "NOT_LEADER"
	ErrNoLeader            Code = "NO_LEADER"
	ErrProposalDropped     Code = "PROPOSAL_DROPPED"
	ErrStopping            Code = "STOPPING"
	ErrOverloaded          Code = "OVERLOADED"
	ErrInvalidArgument     Code = "INVALID_ARGUMENT"
	ErrTaskExists          Code = "TASK_EXISTS"
	ErrTaskNotFound        Code = "TASK_NOT_FOUND"
	ErrTaskEnded           Code = "TASK_ENDED"
	ErrTaskNotEnded        Code = "TASK_NOT_ENDED"
	ErrTaskNotFailed       Code = "TASK_NOT_FAILED"
	ErrTaskNotCompleted    Code = "TASK_NOT_COMPLETED"
	ErrTaskInFlight        Code = "TASK_IN_FLIGHT"
	ErrTaskDelivered       Code = "TASK_DELIVERED"
	ErrDedupeKeyHeld       Code = "DEDUPE_KEY_HELD"
	ErrGroupRefused        Code = "GROUP_REFUSED"
	ErrStepRefused         Code = "STEP_REFUSED"
	ErrBackfillRefused     Code = "BACKFILL_REFUSED"
	ErrRepairRefused       Code = "REPAIR_REFUSED"
	ErrVersionMismatch     Code = "VERSION_MISMATCH"
	ErrRequestReused       Code = "REQUEST_REUSED"
	ErrStaleLease          Code = "STALE_LEASE"
	ErrScheduleExists      Code = "SCHEDULE_EXISTS"
	ErrScheduleNotFound    Code = "SCHEDULE_NOT_FOUND"
	ErrResourceExists      Code = "RESOURCE_EXISTS"
	ErrResourceNotFound    Code = "RESOURCE_NOT_FOUND"
	ErrResourceBusy        Code = "RESOURCE_BUSY"
	ErrQueueDraining       Code = "QUEUE_DRAINING"
	ErrUpgradeNotFinalized Code = "UPGRADE_NOT_FINALIZED"
	ErrStaleOccurrence     Code = "STALE_OCCURRENCE"
	ErrUnauthenticated     Code = "UNAUTHENTICATED"
	ErrPermissionDenied    Code = "PERMISSION_DENIED"
	ErrUnimplemented       Code = "UNIMPLEMENTED"
	ErrInternal            Code = "INTERNAL"
)
