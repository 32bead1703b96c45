package schedd

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"time"
)

const (
	backoffFirst = 20 * time.Millisecond
	backoffMax   = time.Second
	// A try with less time than this would usually end with an unknown outcome.
	attemptMin = 20 * time.Millisecond
	// The timeout of a try doubles up to this limit. A healthy node responds within ten seconds, at
	// least with an error.
	attemptMax   = 20 * time.Second
	doublingsMax = 16
)

// call tries a request on one node after another, until it succeeds, fails permanently or times
// out.
func (c *Client) call(ctx context.Context, r *request, answer any) error {
	ctx, cancel := c.withDeadline(ctx, r.wait)
	defer cancel()
	if err := c.newTries().run(ctx, r, answer); err != nil {
		return err
	}
	return nil
}

// retryRefusedWait repeats a long poll for which no node has room. If ctx has a deadline, the poll's
// own retries have already lasted until then.
func retryRefusedWait(ctx context.Context, poll func() error) error {
	_, hasDeadline := ctx.Deadline()
	for {
		err := poll()
		refusal, ok := errors.AsType[*Error](err)
		if hasDeadline || !ok || refusal.Code != ErrOverloaded {
			return err
		}
		// If ctx ends meanwhile, the next poll reports that.
		sleep(ctx, max(refusal.RetryAfter, backoffMax))
	}
}

// retryThroughOutages repeats a call until it succeeds, fails permanently or ctx ends.
func retryThroughOutages(ctx context.Context, call func() error) error {
	for {
		err := call()
		if failure, ok := errors.AsType[*Error](err); !ok || failure.TryAgain == TryAgainNo {
			return err
		}
		if !sleep(ctx, backoffMax) {
			return err
		}
	}
}

func (c *Client) withDeadline(ctx context.Context, wait time.Duration) (context.Context, func()) {
	if _, ok := ctx.Deadline(); ok {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, c.config.Timeout+wait)
}

// tries is the retry state of one call.
type tries struct {
	client   *Client
	node     int
	failures int
	timeouts int
	// sentAt is when the last try began.
	sentAt time.Time
	// maybeApplied is the error of the first try that may have taken effect.
	maybeApplied *Error
}

func (c *Client) newTries() *tries {
	return &tries{client: c, node: c.nodes.pickFirst()}
}

func (t *tries) run(ctx context.Context, r *request, answer any) *Error {
	for {
		err := t.next(ctx, r, answer)
		if err == nil {
			return nil
		}
		if final := t.backOff(ctx, err); final != nil {
			return final.accountForEarlierTry(t.maybeApplied)
		}
	}
}

// next makes one try. The timeout doubles after each try that timed out, or a slow cluster would
// never get to answer.
func (t *tries) next(ctx context.Context, r *request, answer any) *Error {
	timeout := cmp.Or(r.attemptTimeout, t.client.config.AttemptTimeout)
	if timeout < attemptMax {
		timeout = min(timeout<<min(t.timeouts, doublingsMax), attemptMax)
	}
	tryCtx, cancel := context.WithTimeout(ctx, r.wait+timeout)
	defer cancel()
	t.sentAt = time.Now()
	err := t.client.try(tryCtx, r, t.node, answer)
	if err == nil {
		return nil
	}
	if errors.Is(err, context.DeadlineExceeded) {
		t.timeouts++
		// A firewall that has forgotten this connection has forgotten the idle ones too. Trying them
		// one by one would take longer than a lease lasts.
		t.client.http.CloseIdleConnections()
	}
	if err.TryAgain == TryAgainSameRequestID && t.maybeApplied == nil {
		t.maybeApplied = err
	}
	// Do not avoid a node just because the caller has cancelled the call.
	if err.TryAgain != TryAgainNo && !errors.Is(ctx.Err(), context.Canceled) {
		t.node = t.client.nodes.pickAfter(t.node, err)
	}
	return err
}

// backOff waits for the next try, or returns the error to give up with. No wait extends past the
// deadline: a call that cannot succeed fails at once.
func (t *tries) backOff(ctx context.Context, err *Error) *Error {
	if err.TryAgain == TryAgainNo || err.Code == ErrCancelled {
		return err
	}
	delay := t.delay(err)
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline)-attemptMin < delay {
		final := *err
		final.cause = errors.Join(err.cause, context.DeadlineExceeded)
		return &final
	}
	if sleep(ctx, delay) {
		return nil
	}
	final := *err
	final.cause = ctx.Err()
	if errors.Is(ctx.Err(), context.Canceled) {
		final.Code, final.Answered = ErrCancelled, false
		final.Message = "the call was cancelled by its caller, after: " + err.Message
	}
	return &final
}

// delay counts a failure and returns an exponential backoff. It has full jitter, so that callers
// that failed together do not retry together.
func (t *tries) delay(err *Error) time.Duration {
	bound := min(backoffMax, backoffFirst<<min(t.failures, doublingsMax))
	t.failures++
	return max(err.RetryAfter, rand.N(bound))
}

// sleep waits for d. It returns false if the context ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}
