// Command driver lets the cluster tests use this client. test-cluster/interfaces/conformance/README.md
// describes the protocol.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"sync"
	"time"

	"schedd.invalid/schedd.git/clients/go/schedd"
	"schedd.invalid/schedd.git/clients/go/webhook"
)

// command has the fields of all operations.
type command struct {
	connectionFields
	ID, Call, Run                           int
	Op, Session, Queue                      string
	Rest, Secrets                           []string
	Namespace, APIKey, RequestID, Etag      string
	TaskID, Payload, LabelSelector          string
	ScheduleID, Cron, TimeZone              string
	Immediately, CatchUp                    bool
	Reason                                  string
	StartTime, Until                        time.Time
	Labels, Headers                         map[string]string
	Priority, PageSize, Concurrency         int
	DueMs, NowMs                            int64
	DeadlineMs, AttemptTimeoutMs, TimeoutMs millis
	LeaseTTLMs, WaitMs                      millis
	BodyBase64                              []byte
	Outcome                                 outcome
	Job, IfExists                           string
	Lines, Tolerate                         int
	Breaks                                  bool
	InMs                                    millis
	// These are decoded later, because their type depends on the job.
	Input, Inputs     json.RawMessage
	Step              step
	DatabaseURL, Role string
}

type millis int64

func (ms millis) duration() time.Duration { return time.Duration(ms) * time.Millisecond }

type message map[string]any

var (
	output sync.Mutex
	// calls maps the id of a running command to the function that cancels it.
	calls sync.Map
)

func writeMessage(m message) {
	output.Lock()
	defer output.Unlock()
	check(json.NewEncoder(os.Stdout).Encode(m))
}

func main() {
	if day := os.Getenv("BAD_DAY"); day != "" {
		runBadDay(day)
		return
	}
	input := json.NewDecoder(os.Stdin)
	for {
		var c command
		if err := input.Decode(&c); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if c.Op == "work" {
			check(newApplication().Work(context.Background()))
			return
		}
		ctx, cancel := context.WithCancel(context.Background())
		calls.Store(c.ID, cancel)
		go answer(ctx, c)
	}
}

func answer(ctx context.Context, c command) {
	defer calls.Delete(c.ID)
	// The timeout of "group" is an option of the group, not a deadline of the call.
	if limit := max(c.DeadlineMs, c.TimeoutMs); limit > 0 && c.Op != "group" {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit.duration())
		defer cancel()
	}
	result, err := execute(ctx, c)
	switch {
	case err != nil:
		writeMessage(message{"id": c.ID, "error": describeError(err)})
	case result == nil:
		writeMessage(message{"id": c.ID, "ok": message{}})
	default:
		writeMessage(message{"id": c.ID, "ok": result})
	}
}

func describeError(err error) message {
	if failed, ok := errors.AsType[*schedd.JobFailed](err); ok {
		return message{
			"code": "JOB_FAILED", "tryAgain": "no", "message": err.Error(), "errorType": failed.ErrorType,
			"state": trimEnumPrefix(failed.State), "endReason": trimEnumPrefix(failed.EndReason),
		}
	}
	var failure *schedd.Error
	if !errors.As(err, &failure) {
		fault := webhook.Fault("DRIVER_FAILED")
		errors.As(err, &fault)
		return message{"code": fault, "tryAgain": "no", "message": err.Error()}
	}
	fields := []string{}
	for _, violation := range failure.Violations {
		fields = append(fields, violation.Field)
	}
	return message{
		"code": failure.Code, "tryAgain": failure.TryAgain, "message": failure.Message,
		"requestId": failure.RequestID, "retryAfterMs": failure.RetryAfter.Milliseconds(),
		"metadata": failure.Metadata, "fields": fields,
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
