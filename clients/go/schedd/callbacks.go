// This file guards the functions that a program hands to the client. Most of them run on the
// client's own goroutines, where a panic would end the process (CLIENT-43).

package schedd

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
)

// catchPanic calls run, and returns its panic or nil.
func catchPanic(run func()) (caught *panicError) {
	defer func() {
		if cause := recover(); cause != nil {
			caught = &panicError{cause, debug.Stack()}
		}
	}()
	run()
	return nil
}

// callHook calls a function such as OnError, and only logs its panic, with what it was to report.
func callHook(log *slog.Logger, name string, subject any, hook func()) {
	if caught := catchPanic(hook); caught != nil {
		log.Error("schedd: "+name+" has failed", "error", caught, "subject", subject, "stack", string(caught.stack))
	}
}

// guardHooks wraps OnError and OnHandlerError, which must not be nil.
func (c *WorkerConfig) guardHooks() {
	onError, onHandlerError := c.OnError, c.OnHandlerError
	c.OnError = func(err error) { callHook(c.logger(), "OnError", err, func() { onError(err) }) }
	c.OnHandlerError = func(job *Job, err error) {
		callHook(c.logger(), "OnHandlerError", err, func() { onHandlerError(job, err) })
	}
}

// guardHooks wraps OnWarning, which must not be nil, and Token. A panic of Token counts as its error.
func (c *Config) guardHooks() {
	onWarning, token := c.OnWarning, c.Token
	c.OnWarning = func(warning Warning) {
		callHook(guardLogger(slog.Default()), "OnWarning", warning, func() { onWarning(warning) })
	}
	if token == nil {
		return
	}
	c.Token = func() (key string, err error) {
		if caught := catchPanic(func() { key, err = token() }); caught != nil {
			return "", caught
		}
		return key, tameError(err)
	}
}

// guardedTransport turns the panic of a program's own transport into a failed try.
type guardedTransport struct{ inner http.RoundTripper }

func (t guardedTransport) RoundTrip(request *http.Request) (response *http.Response, err error) {
	if caught := catchPanic(func() { response, err = t.inner.RoundTrip(request) }); caught != nil {
		return nil, fmt.Errorf("Config.Transport has failed: %w", caught)
	}
	return response, err
}

func (t guardedTransport) CloseIdleConnections() {
	(&http.Client{Transport: t.inner}).CloseIdleConnections()
}

// guardLogger returns a logger that drops a record if its handler panics.
func guardLogger(log *slog.Logger) *slog.Logger { return slog.New(guardedHandler{log.Handler()}) }

type guardedHandler struct{ inner slog.Handler }

func (h guardedHandler) Enabled(ctx context.Context, level slog.Level) (isEnabled bool) {
	_ = catchPanic(func() { isEnabled = h.inner.Enabled(ctx, level) })
	return isEnabled
}

func (h guardedHandler) Handle(ctx context.Context, record slog.Record) (err error) {
	_ = catchPanic(func() { err = h.inner.Handle(ctx, record) })
	return err
}

func (h guardedHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	_ = catchPanic(func() { h.inner = h.inner.WithAttrs(attrs) })
	return h
}

func (h guardedHandler) WithGroup(name string) slog.Handler {
	_ = catchPanic(func() { h.inner = h.inner.WithGroup(name) })
	return h
}

// sigpipe is written as a number, because some platforms have no syscall.SIGPIPE.
const sigpipe = syscall.Signal(13)

// surviveBrokenOutput keeps the process alive if the reader of its standard output or error has gone,
// until the returned function is called. Go ends a program at such a write unless it takes SIGPIPE.
// Ignoring the signal instead would be inherited by the programs that handlers start.
func surviveBrokenOutput() (undo func()) {
	if signal.Ignored(sigpipe) {
		return func() {}
	}
	unread := make(chan os.Signal, 1)
	signal.Notify(unread, sigpipe)
	return func() { signal.Stop(unread) }
}
