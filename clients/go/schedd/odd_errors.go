// This file makes the errors and panics of a program's code safe to inspect, and gives each a message
// that says what went wrong (CLIENT-42).

package schedd

import (
	"errors"
	"fmt"
	"reflect"
)

// oddError stands in for an error that has no message, or one of whose methods panics.
type oddError struct {
	message string
	// inner is the original error, or nil if errors.Is and errors.As would panic on it.
	inner error
}

func (e *oddError) Error() string { return e.message }

func (e *oddError) Unwrap() error { return e.inner }

// errUnmatched is in no error's chain, so that a search for it visits the whole chain.
var errUnmatched = errors.New("unmatched")

// tameError returns an ordinary error unchanged, and replaces any other by an oddError.
func tameError(err error) error {
	if err == nil {
		return nil
	}
	var message string
	unprintable := catchPanic(func() { message = err.Error() })
	unsearchable := catchPanic(func() {
		_ = errors.Is(err, errUnmatched)
		if typed := interface{ ErrorType() string }(nil); errors.As(err, &typed) {
			_ = typed.ErrorType()
		}
	})
	value := reflect.ValueOf(err)
	switch {
	case message != "" && unsearchable == nil:
		return err
	case message != "":
	case value.Kind() == reflect.Pointer && value.IsNil():
		message = fmt.Sprintf("the error is a nil %T, which counts as a failure: return a plain nil for a success", err)
	case unprintable != nil:
		message = fmt.Sprintf("the method Error of a %T has panicked: %s", err, formatPlainly(unprintable.value))
	default:
		message = fmt.Sprintf("a %T without a message", err)
	}
	if unsearchable != nil {
		return &oddError{message, nil}
	}
	return &oddError{message, err}
}

// describePanic formats the value of a panic. That is nil if the goroutine has called Goexit.
func describePanic(value any) string {
	switch value := value.(type) {
	case nil:
		return "runtime.Goexit was called"
	case error:
		return tameError(value).Error()
	}
	return formatPlainly(value)
}

// formatPlainly is fmt.Sprint with the names of fields. It also survives a method that panics with a
// value whose own method panics, which fmt does not.
func formatPlainly(value any) (text string) {
	if catchPanic(func() { text = fmt.Sprintf("%+v", value) }) != nil {
		return fmt.Sprintf("a %T that cannot be printed", value)
	}
	return text
}
