package schedd

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
)

// TryAgain says whether a failed call may be made again.
type TryAgain string

const (
	// TryAgainYes means that nothing has changed, and a later call may succeed.
	TryAgainYes TryAgain = "yes"
	// TryAgainNo means that the same call would fail again.
	TryAgainNo TryAgain = "no"
	// TryAgainSameRequestID means that the write may have been applied.
	TryAgainSameRequestID TryAgain = "sameRequestId"
)

// Error is the error of every call. [errors.Is] matches its Code, and the error of the context if
// that ended the call.
type Error struct {
	Code     Code
	Message  string
	TryAgain TryAgain
	// Violations names the invalid fields of an ErrInvalidArgument, and how to fix them.
	Violations []Violation
	// Metadata holds details from the server, such as the name of a limit.
	Metadata map[string]string
	// RequestID is set for writes. Pass it to [WithRequestID] to repeat the write safely.
	RequestID string
	// Endpoint is the last node that was tried.
	Endpoint string
	// RetryAfter is the minimum wait that the server asks for.
	RetryAfter time.Duration
	// Answered is true if a node returned the error, and false if the client raised it.
	Answered bool

	cause error
}

// Violation is one invalid field.
type Violation struct {
	Field       string
	Description string
	// Reason is a code for programs. It is "QUEUE_NOT_FOUND" for a missing queue, and otherwise
	// empty. A server of 0.12.0 never sets it.
	Reason string
}

func (e *Error) Error() string { return fmt.Sprintf("schedd: %s: %s", string(e.Code), e.Message) }

// Is reports whether target is the error's [Code].
func (e *Error) Is(target error) bool { return target == e.Code }

// Unwrap returns the error of the network or the context, if there was one.
func (e *Error) Unwrap() error { return e.cause }

// invalid builds the error for an argument that the client refuses before it sends anything.
func invalid(field, description string) *Error {
	return &Error{
		Code:       ErrInvalidArgument,
		Message:    field + ": " + description,
		TryAgain:   TryAgainNo,
		Violations: []Violation{{Field: field, Description: description}},
	}
}

// status is a google.rpc.Status: the error of a call, or of one item of a batch.
type status struct {
	Message string
	Status  string
	Details []statusDetail
}

// statusDetail has the fields of ErrorInfo, BadRequest and RetryInfo, whose names do not collide.
type statusDetail struct {
	Reason          string
	Metadata        map[string]string
	FieldViolations []Violation
	RetryDelay      time.Duration
}

// parseError parses a node's error response. It returns nil if the body has another format.
func parseError(body json.RawMessage) *Error {
	var answer struct{ Error status }
	if protojson.Unmarshal(body, &answer) != nil || answer.Error.Status == "" {
		return nil
	}
	return answer.Error.toError()
}

func (s status) toError() *Error {
	err := &Error{Code: Code(s.Status), Message: s.Message, TryAgain: TryAgainNo, Answered: true}
	for _, detail := range s.Details {
		err.Violations = append(err.Violations, detail.FieldViolations...)
		err.RetryAfter = max(err.RetryAfter, detail.RetryDelay)
		if detail.Reason == "" {
			continue
		}
		err.Code, err.Metadata = Code(detail.Reason), detail.Metadata
		switch advice := TryAgain(detail.Metadata["try_again"]); advice {
		case TryAgainYes, TryAgainSameRequestID:
			err.TryAgain = advice
		}
		delete(err.Metadata, "try_again")
	}
	return err
}

// accountForEarlierTry returns the error to report when the client stops retrying. If an earlier try of a
// write may have been applied, the outcome stays unknown, because a later transient error proves
// nothing about that try.
func (e *Error) accountForEarlierTry(maybeApplied *Error) *Error {
	if maybeApplied == nil || e.TryAgain == TryAgainNo {
		return e
	}
	final := *e
	final.TryAgain = TryAgainSameRequestID
	if e.Code == ErrCancelled {
		return &final
	}
	const unconfirmed = "the write was sent, but nobody confirmed it: "
	final.Code = ErrOutcomeUnknown
	final.Message = strings.TrimPrefix(maybeApplied.Message, unconfirmed)
	// Only writes have a request id.
	if maybeApplied.RequestID != "" {
		final.Message = unconfirmed + final.Message
	}
	if e.Message != maybeApplied.Message {
		final.Message += "; then: " + e.Message
	}
	return &final
}
