// Package webhook receives the tasks that schedd delivers over HTTP. A [Receiver] verifies each
// request's signature, and runs its handler once per task, however often the task is delivered.
package webhook

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"runtime/debug"
	"time"
)

const (
	defaultMaxBodyBytes = 1 << 20
	defaultTimeout      = time.Minute
	defaultWait         = 10 * time.Second
	defaultMaxRequests  = 1000
	pollFirst           = 20 * time.Millisecond
	pollMax             = 500 * time.Millisecond
)

// Handler does the work of a task. A nil response means 204. A successful response is replayed to
// later attempts; after an error or a panic the receiver answers 500, and the task is retried.
//
// ctx ends after Config.Timeout. It does not end when the sender hangs up, because the next attempt
// can still collect the result.
type Handler func(ctx context.Context, delivery *Delivery) (*Response, error)

// Config describes a receiver. Secrets, Store and Handler are required.
type Config struct {
	// Secrets have the form "whsec_…" or "whpk_…". Give several during a rotation.
	Secrets []string
	// Unsigned accepts requests from anyone, without a signature. It cannot be combined with
	// Secrets.
	Unsigned bool
	Store    Store
	Handler  Handler
	// Scope is a prefix of the keys, for when several namespaces or clusters share one store.
	Scope string
	// Tolerance is how far the time of a request may be from now. Default five minutes.
	Tolerance time.Duration
	// Timeout limits each call of the handler. The default is one minute.
	Timeout time.Duration
	// Wait is how long an attempt waits for another that is still running. Default 10 s.
	Wait time.Duration
	// MaxBodyBytes is by default 1 MiB, which no payload exceeds.
	MaxBodyBytes int64
	// MaxRequests limits concurrent requests. Further ones get the status 503. The default is
	// 1,000.
	MaxRequests int
	// OnError receives the errors of the handler and the store. By default they go to log/slog.
	OnError func(taskID string, err error)
}

// Receiver is an [http.Handler]. Middleware in front of it must not read or change the request
// body.
type Receiver struct {
	config Config
	// verifier is nil if requests are unsigned.
	verifier *Verifier
	requests chan struct{}
}

// NewReceiver validates the configuration and returns a receiver.
func NewReceiver(config Config) (*Receiver, error) {
	switch {
	case config.Store == nil:
		return nil, errors.New("webhook: Store is needed, such as &webhook.MemoryStore{}")
	case config.Handler == nil:
		return nil, errors.New("webhook: Handler is needed")
	case config.Unsigned && len(config.Secrets) > 0:
		return nil, errors.New("webhook: Unsigned cannot be combined with Secrets: leave one out")
	case min(config.Tolerance, config.Timeout, config.Wait) < 0:
		return nil, errors.New("webhook: Tolerance, Timeout and Wait must not be negative")
	case lacksUnit(config.Tolerance) || lacksUnit(config.Timeout):
		return nil, errors.New("webhook: Tolerance and Timeout must be a millisecond or more: write 30 * time.Second, not 30")
	case config.MaxBodyBytes < 0 || config.MaxRequests < 0:
		return nil, errors.New("webhook: MaxBodyBytes and MaxRequests must not be negative")
	}
	config.Timeout = cmp.Or(config.Timeout, defaultTimeout)
	config.Wait = cmp.Or(config.Wait, defaultWait)
	config.MaxBodyBytes = cmp.Or(config.MaxBodyBytes, defaultMaxBodyBytes)
	if config.OnError == nil {
		config.OnError = func(id string, err error) { slog.Error("schedd webhook", "task", id, "error", err) }
	}
	config.OnError = guardOnError(config.OnError)
	requests := make(chan struct{}, cmp.Or(config.MaxRequests, defaultMaxRequests))
	receiver := &Receiver{config: config, requests: requests}
	if config.Unsigned {
		return receiver, nil
	}
	verifier, err := NewVerifier(config.Secrets...)
	if err != nil {
		return nil, err
	}
	verifier.Tolerance = cmp.Or(config.Tolerance, defaultTolerance)
	receiver.verifier = verifier
	return receiver, nil
}

func (r *Receiver) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	select {
	case r.requests <- struct{}{}:
		defer func() { <-r.requests }()
	default:
		answerBusy(w, "too many requests at the same time")
		return
	}
	id, body, ok := r.authenticate(w, request)
	if !ok {
		return
	}
	delivery := newDelivery(id, request.Header, body)
	answer, err := r.runOncePerTask(request.Context(), r.config.Scope+id, delivery)
	if err == nil {
		err = replay(w, answer)
	}
	switch {
	case errors.Is(err, ErrBusy):
		answerBusy(w, ErrBusy.Error())
	case errors.Is(err, ErrStale):
		http.Error(w, ErrStale.Error(), http.StatusConflict)
	case err != nil:
		r.config.OnError(delivery.ID, err)
		http.Error(w, "the work failed; it can be tried again", http.StatusInternalServerError)
	}
}

// authenticate reads and verifies the request. If ok is false, it has already sent an error
// response.
func (r *Receiver) authenticate(w http.ResponseWriter, request *http.Request) (id string, body []byte, ok bool) {
	body, err := io.ReadAll(http.MaxBytesReader(w, request.Body, r.config.MaxBodyBytes))
	if tooLarge, ok := errors.AsType[*http.MaxBytesError](err); ok {
		message := fmt.Sprintf("a body has at most %d bytes", tooLarge.Limit)
		http.Error(w, message, http.StatusRequestEntityTooLarge)
		return "", nil, false
	}
	if err != nil {
		// Use a status that is retried. A 400 would fail the task permanently.
		http.Error(w, "the body did not arrive whole", http.StatusRequestTimeout)
		return "", nil, false
	}
	if r.verifier != nil {
		if id, err = r.verifier.Verify(request.Header, body); err != nil {
			http.Error(w, err.Error(), http.StatusUnauthorized)
		}
	} else if id = request.Header.Get("Webhook-Id"); id == "" {
		http.Error(w, "the header webhook-id is missing", http.StatusBadRequest)
	}
	return id, body, id != ""
}

// timedWork is [Work] with a context that ends after Config.Timeout.
type timedWork func(ctx context.Context, tx *sql.Tx) (answer string, isFinal bool, err error)

// runOnce runs the work through the store. While another attempt holds the key it retries, until
// Config.Wait has passed or the sender hangs up.
func (r *Receiver) runOnce(sender context.Context, key string, token int64, work timedWork) (string, error) {
	giveUpAt := time.Now().Add(r.config.Wait)
	for pause := pollFirst; ; pause = min(2*pause, pollMax) {
		answer, err := r.tryOnce(context.WithoutCancel(sender), key, token, work)
		if !errors.Is(err, ErrBusy) || time.Until(giveUpAt) < pause {
			return answer, err
		}
		select {
		case <-time.After(pause):
		case <-sender.Done():
			return "", err
		}
	}
}

func (r *Receiver) tryOnce(ctx context.Context, key string, token int64, work timedWork) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, r.config.Timeout)
	defer cancel()
	return r.config.Store.Once(ctx, key, token, func(tx *sql.Tx) (string, bool, error) { return work(ctx, tx) })
}

// handle calls the handler, and returns its response in the form that the store holds.
func (r *Receiver) handle(ctx context.Context, tx *sql.Tx, delivery Delivery, stamp string) (answer string, isFinal bool, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v\n%s", cause, debug.Stack())
		}
	}()
	delivery.Tx = tx
	response, err := r.config.Handler(ctx, &delivery)
	if err != nil {
		return "", false, err
	}
	stored, warning := toStoredResponse(response)
	if warning != nil {
		r.config.OnError(delivery.ID, warning)
	}
	stored.Stamp = stamp
	encoded, err := json.Marshal(stored)
	return string(encoded), stored.isFinal(), err
}

// guardOnError drops a panic of OnError, which would otherwise roll back completed work.
func guardOnError(onError func(string, error)) func(string, error) {
	return func(taskID string, err error) {
		defer func() { _ = recover() }()
		onError(taskID, err)
	}
}

func answerBusy(w http.ResponseWriter, why string) {
	w.Header().Set("Retry-After", "1")
	http.Error(w, why, http.StatusServiceUnavailable)
}

// lacksUnit recognizes a bare number, which a time.Duration reads as nanoseconds.
func lacksUnit(d time.Duration) bool { return d > 0 && d < time.Millisecond }
