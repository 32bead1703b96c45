package schedd

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"
)

// Reports ends the attempts of webhooks that answered 202 with the header Task-Report-Within.
// taskID and token are the ID and the ReportToken of the delivery. Each method fails with
// ErrStaleLease if the attempt is over.
type Reports struct{ client *Client }

// Complete reports success. The result is stored like the result of a [Handler].
func (r Reports) Complete(ctx context.Context, taskID, token string, result any) error {
	return r.send(ctx, taskID, token, buildReport(result, nil), &struct{}{})
}

// Fail reports a failure. Like a [Handler], it understands [Permanent], [RetryAfter] and [Snooze].
func (r Reports) Fail(ctx context.Context, taskID, token string, failure error) error {
	if failure == nil {
		return invalid("failure", "is nil: call Complete to report success")
	}
	outcome := buildReport(nil, failure)
	for left := fallbacksMax; ; left-- {
		err := r.send(ctx, taskID, token, outcome, &struct{}{})
		refusal, ok := errors.AsType[*Error](err)
		if left == 0 || !ok || !isInvalidDelay(refusal) {
			return err
		}
		var change string
		if outcome, change = chooseFallback(outcome, refusal.Message); change == "" {
			return err
		}
		message := "was refused (" + refusal.Message + "), so " + change
		r.client.config.OnWarning(Warning{"WAIT_CHANGED", refusal.Violations[0].Field, message})
	}
}

func isInvalidDelay(refusal *Error) bool {
	fields := []string{"failed.retry_after", "snoozed.delay"}
	return len(refusal.Violations) == 1 && slices.Contains(fields, refusal.Violations[0].Field)
}

// Extend moves the deadline for the report to within from now. It also returns whether the task has
// been cancelled.
func (r Reports) Extend(ctx context.Context, taskID, token string, within time.Duration) (isCancelled bool, err error) {
	var answer struct{ CancelRequested bool }
	err = r.send(ctx, taskID, token, report{":heartbeat", object{"leaseTtl": within}}, &answer)
	return answer.CancelRequested, err
}

func (r Reports) send(ctx context.Context, taskID, token string, what report, answer any) error {
	return r.client.call(ctx, r.client.newReport(taskID, object{"reportToken": token}, what), answer)
}

// report is a call about one attempt: the custom method, such as ":complete", and its fields.
type report struct {
	verb   string
	fields object
}

func (c *Client) newReport(taskID string, attempt object, what report) *request {
	r := c.newRequest(http.MethodPost, "tasks", what.fields).on(taskID, what.verb)
	r.fields["report"] = attempt
	return r
}
