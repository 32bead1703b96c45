package schedd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
)

// A request holds at most 1,000 items. By default, nginx refuses one of more than 1 MiB, and the
// request ids need room too.
const (
	batchTasksMax = 1000
	batchBytesMax = 768 << 10
)

// throttleMax is the longest that a call waits because the cluster is overloaded.
const throttleMax = 5 * time.Second

// BatchResult is the outcome of one task or schedule of a batch. It was created unless Err is set.
type BatchResult struct {
	ID       string
	Existing bool
	Err      *Error
}

// batchItem is a task or schedule to create. It has its own request id, so it can be resent in any
// request.
type batchItem[T any] struct {
	body         T
	requestID    string
	result       *BatchResult
	maybeApplied *Error
}

// CreateBatch creates any number of tasks with few requests. Each succeeds or fails by itself, and
// has its result at its own position. The error wraps those of all results.
//
// With [WithRequestID], repeating the whole batch creates only the missing tasks. Use the RequestID
// of the returned error for that. To retry a single task, pass the RequestID of its result's error
// to Create.
//
// If the cluster is overloaded, the call returns up to five seconds after its tasks are stored, in
// order to slow the caller down.
func (t Tasks) CreateBatch(ctx context.Context, tasks []Task, options ...Option) ([]BatchResult, error) {
	b := batch[Task]{client: t.client, kind: "task"}
	return b.create(ctx, len(tasks), options, func(i int) (string, Task) {
		task := tasks[i]
		task.ContentType = detectContentType(task.Payload, task.ContentType)
		return task.ID, task
	})
}

// CreateBatch creates any number of schedules. It works like [Tasks.CreateBatch], and also takes
// [AllowExisting].
func (s Schedules) CreateBatch(ctx context.Context, schedules []Schedule, options ...Option) ([]BatchResult, error) {
	b := batch[Schedule]{client: s.client, kind: "schedule"}
	return b.create(ctx, len(schedules), options, func(i int) (string, Schedule) {
		schedule := schedules[i]
		schedule.Task.ContentType = detectContentType(schedule.Task.Payload, schedule.Task.ContentType)
		return schedule.ID, schedule
	})
}

// batch creates items of one kind: "task" or "schedule".
type batch[T any] struct {
	client *Client
	kind   string
	// throttle is the sum of the waits that the nodes have asked for.
	throttle time.Duration
}

func (b *batch[T]) create(ctx context.Context, count int, options []Option, itemAt func(int) (id string, body T)) ([]BatchResult, error) {
	began := time.Now()
	results := make([]BatchResult, count)
	batchID := chooseRequestID(options)
	var items []*batchItem[T]
	size := 0
	for i := range count {
		id, body := itemAt(i)
		results[i].ID = id
		if results[i].Err = checkLimits(body); results[i].Err != nil {
			continue
		}
		encoded, err := protojson.Marshal(body)
		if err != nil {
			results[i].Err = invalid(b.kind, err.Error())
			continue
		}
		if len(items) == batchTasksMax || size+len(encoded) > batchBytesMax {
			b.createAll(ctx, items, options)
			items, size = nil, 0
		}
		size += len(encoded)
		requestID := extendID(batchID, fmt.Sprintf("/%d", i), requestIDBytesMax)
		items = append(items, &batchItem[T]{body: body, requestID: requestID, result: &results[i]})
	}
	b.createAll(ctx, items, options)
	b.waitForThrottle(ctx, began)
	return results, b.combineErrors(results, batchID)
}

// waitForThrottle slows the caller down, for at most half of the time that it has left. All items
// have their results by now, so a cancellation only ends the wait.
func (b *batch[T]) waitForThrottle(ctx context.Context, began time.Time) {
	left := b.client.config.Timeout - time.Since(began)
	if deadline, ok := ctx.Deadline(); ok {
		left = time.Until(deadline)
	}
	if wait := min(b.throttle, throttleMax, left/2); wait > 0 {
		sleep(ctx, wait)
	}
}

// combineErrors returns the error of the whole batch, based on the item that most needs a retry. It
// has the batch's request id, because repeating the batch with an item's id would create all items
// again.
func (b *batch[T]) combineErrors(results []BatchResult, batchID string) error {
	urgency := map[TryAgain]int{TryAgainYes: 1, TryAgainSameRequestID: 2}
	var failures []error
	var leading *Error
	for i, result := range results {
		if result.Err == nil {
			continue
		}
		failures = append(failures, fmt.Errorf("%s %d: %w", b.kind, i, result.Err))
		if leading == nil || urgency[result.Err.TryAgain] > urgency[leading.TryAgain] {
			leading = result.Err
		}
	}
	if leading == nil {
		return nil
	}
	whole := *leading
	whole.RequestID, whole.cause = batchID, errors.Join(failures...)
	whole.Message = fmt.Sprintf("%d of %d %ss failed:\n%v", len(failures), len(results), b.kind, whole.cause)
	return &whole
}

// createAll sends the items, and retries those that failed for a transient reason.
func (b *batch[T]) createAll(ctx context.Context, items []*batchItem[T], options []Option) {
	ctx, cancel := b.client.withDeadline(ctx, 0)
	defer cancel()
	tries := b.client.newTries()
	for len(items) > 0 {
		failures := b.tryBatch(ctx, tries, items, options)
		var left []*batchItem[T]
		var slowest *Error
		for i, item := range items {
			item.settle(failures[i])
			if failures[i] == nil || failures[i].TryAgain == TryAgainNo {
				continue
			}
			// Unlike tasks, schedules do not go away by themselves, so waiting for the quota of
			// schedules to free up would be pointless.
			if failures[i].Metadata["limit"] == "max_schedules" {
				continue
			}
			left = append(left, item)
			if slowest == nil || failures[i].RetryAfter > slowest.RetryAfter {
				slowest = failures[i]
			}
		}
		if items = left; len(items) > 0 && tries.backOff(ctx, slowest) != nil {
			return
		}
	}
}

// tryBatch makes one try, and returns the error of each item.
func (b *batch[T]) tryBatch(ctx context.Context, tries *tries, items []*batchItem[T], options []Option) []*Error {
	bodies, requestIDs := make([]T, len(items)), make([]string, len(items))
	for i, item := range items {
		bodies[i], requestIDs[i] = item.body, item.requestID
	}
	fields := object{b.kind + "s": bodies, "requestIds": requestIDs}
	r := b.client.newRequest(http.MethodPost, b.kind+"s:batchCreate", fields, options...)
	delete(r.fields, "requestId")
	var answer struct {
		Results []struct {
			TaskID     string `api:"taskId"`
			ScheduleID string `api:"scheduleId"`
			Existing   bool
			Error      *status
		}
		ThrottleTime time.Duration
	}
	err := tries.next(ctx, r, &answer)
	b.throttle += answer.ThrottleTime
	if err == nil && len(answer.Results) != len(items) {
		err = &Error{Code: ErrInternal, Message: "the answer lacks results", TryAgain: TryAgainNo}
	}
	failures := make([]*Error, len(items))
	for i, item := range items {
		if err != nil {
			failures[i] = err
		} else if result := answer.Results[i]; result.Error != nil {
			failures[i] = result.Error.toError()
		} else {
			item.result.ID, item.result.Existing = cmp.Or(result.TaskID, result.ScheduleID), result.Existing
		}
	}
	return failures
}

// settle records the outcome of the latest try.
func (item *batchItem[T]) settle(err *Error) {
	item.result.Err = nil
	if err == nil {
		return
	}
	own := *err
	own.RequestID = item.requestID
	if own.TryAgain == TryAgainSameRequestID && item.maybeApplied == nil {
		item.maybeApplied = &own
	}
	item.result.Err = own.accountForEarlierTry(item.maybeApplied)
}
