package schedd

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"time"
)

// Option adds a field to a write. Every write takes [WithRequestID], and each method's comment
// lists the other options that it takes. Any other option fails the call with ErrInvalidArgument.
type Option struct {
	field string
	value any
}

// WithRequestID makes a write idempotent beyond this call: while the server remembers the id,
// repeating the write from any process changes nothing more. The id has 1 to 128 visible ASCII
// characters.
func WithRequestID(id string) Option { return Option{"requestId", id} }

// WithEtag fails the write with ErrVersionMismatch if the resource has changed since it was read.
func WithEtag(etag string) Option { return Option{"etag", etag} }

// WithPolicy gives a redriven task a new timeout or retry policy.
func WithPolicy(change PolicyChange) Option { return Option{policyField, change} }

const policyField = "policy"

// WithReason records why something was cancelled or paused.
func WithReason(reason string) Option { return Option{"reason", reason} }

// Until ends a pause at this time.
func Until(end time.Time) Option { return Option{"until", end} }

// CatchUp makes a resume apply the schedule's catch-up policy to the occurrences of the pause.
func CatchUp() Option { return Option{"catchUp", true} }

// Force deletes a task that has not ended, by cancelling it first. It also lets a redrive or a rerun
// go ahead that would fail with [ErrRepairRefused].
func Force() Option { return Option{"force", true} }

// AllowMissing makes a deletion succeed even if the resource does not exist.
func AllowMissing() Option { return Option{"allowMissing", true} }

// AllowExisting makes the creation of a schedule succeed if an identical schedule already exists.
func AllowExisting() Option { return Option{"allowExisting", true} }

// CancelTasks makes the deletion of a schedule cancel its unfinished tasks.
func CancelTasks() Option { return Option{"cancelTasks", true} }

// NewIdempotencyKey makes an update or a redrive renew the task's idempotency key, so that a
// receiver processes the task even if it has processed an earlier attempt.
func NewIdempotencyKey() Option { return Option{newKeyField, true} }

const newKeyField = "newIdempotencyKey"

// chooseRequestID returns the caller's request id, or a new one.
func chooseRequestID(options []Option) string {
	for _, option := range options {
		if option.field == "requestId" && option.value != "" {
			return option.value.(string)
		}
	}
	return newRequestID()
}

const requestIDBytesMax = 128

// extendID appends a suffix to an id. If the result is too long, a hash of it takes the place of its
// end, so that it is still valid, distinct, and the same in every try.
func extendID(id, suffix string, bytesMax int) string {
	whole := id + suffix
	if len(whole) <= bytesMax || len(id) > bytesMax {
		return whole
	}
	hash := sha256.Sum256([]byte(whole))
	end := hex.EncodeToString(hash[:16])
	return whole[:bytesMax-len(end)] + end
}

func newRequestID() string { return "go-" + rand.Text() }
