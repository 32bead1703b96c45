// This file lets the report of a success lease the next task for its slot. In a backlog, a task then
// costs one request and one round of the log instead of two, and the worker rarely polls.

package schedd

import (
	"context"
	"maps"
	"sync"
	"time"
)

// stalledAfter is how long a result that no node accepts keeps its slot. Its shard may be down, and
// the tasks of the other shards must not wait for that.
const stalledAfter = 5 * time.Second

// slot runs one handler at a time, for as long as each success brings another task.
type slot struct {
	worker *Worker
	// values is the context whose values the handlers inherit.
	values context.Context
	// next is the attempt that starts when the current one has been reported.
	next     *attempt
	recovery sync.WaitGroup
}

// runSlot runs an attempt and those that follow it. It then frees the slot for a poll.
func (w *Worker) runSlot(values context.Context, first *attempt) {
	s := &slot{worker: w, values: values}
	w.runningCount.Add(1)
	defer w.runningCount.Add(-1)
	free := sync.OnceFunc(w.lender.freeToken)
	defer free()
	inUse, end := context.WithCancel(context.Background())
	defer end()
	onReportAlone := sync.OnceFunc(func() { go s.freeIfStalled(inUse, free) })
	for a := first; a != nil; a, s.next = s.next, nil {
		a.onReportAlone = onReportAlone
		// Tasks that arrive one at a time would make batches smaller. A suspect counts as running
		// until it has been reported, so another suspect that it leased could be put off.
		if a.mayLeaseNext && !w.runsBatches && a.lostWorkerCount == 0 {
			a.slotToFill = s
		}
		a.run(values)
	}
	s.recovery.Wait()
}

// freeIfStalled frees the slot early if its last report takes long. A worker has at most as many
// such reports as slots, so that results cannot pile up.
func (s *slot) freeIfStalled(inUse context.Context, free func()) {
	if !sleep(inUse, stalledAfter) {
		return
	}
	s.recovery.Wait()
	select {
	case s.worker.stalled <- struct{}{}:
		free()
		<-inUse.Done()
		<-s.worker.stalled
	case <-inUse.Done():
	}
}

// sendReport sends an outcome until a node accepts or refuses it. The first try of a success also
// asks for the next task. After a failure the two are repeated separately, or the new lease could
// expire while the shard of the finished task is down.
func (a *attempt) sendReport(r *request, isSuccess bool) *Error {
	w, s := a.worker, a.slotToFill
	a.slotToFill = nil
	tries := w.client.newTries()
	if s != nil && isSuccess && w.leasing.Err() == nil && !w.lender.owesTokens() {
		err := s.completeAndLease(tries, *r)
		if err == nil {
			return nil
		}
		if final := tries.backOff(w.reporting, err); final != nil {
			return final
		}
	}
	if a.onReportAlone != nil {
		a.onReportAlone()
	}
	return tries.run(w.reporting, r, &struct{}{})
}

// completeAndLease makes one try of the report r, together with a poll for one task.
func (s *slot) completeAndLease(tries *tries, r request) *Error {
	w, p := s.worker, poll{count: 1, requestID: newRequestID()}
	next := w.buildPoll(p).fields
	next["namespace"] = w.client.config.Namespace
	r.fields = maps.Clone(r.fields)
	r.fields["next"] = next
	// If the node is silent, there must be time to fetch the new lease before it expires.
	r.attemptTimeout = min(w.config.LeaseTTL/2, w.client.config.AttemptTimeout)
	var answer struct{ Assignments []assignment }
	err := tries.next(w.reporting, &r, &answer)
	switch {
	case err == nil:
		w.outage.end(tries)
		if len(answer.Assignments) > 0 {
			s.next = w.newAttempt(answer.Assignments[0], tries.sentAt)
		}
	case err.Code != ErrInvalidArgument:
		// The report's next try overwrites tries.sentAt.
		sentAt := tries.sentAt
		s.recovery.Go(func() { s.recoverLease(p, sentAt, err) })
	}
	return err
}

// recoverLease repeats the poll of a report that has failed, since it may have leased a task all the
// same. A worker that is stopping does so too, and gives the task back. The task leases no further
// one, so that results cannot pile up while their reports keep failing.
func (s *slot) recoverLease(p poll, sentAt time.Time, failure *Error) {
	w := s.worker
	if failure.TryAgain == TryAgainSameRequestID {
		// The lease may still be on its way into the log, where an early retry would miss it.
		sleep(w.handling, time.Until(sentAt.Add(leaseWait)))
	}
	// A test cluster's clock waits only for tasks that were leased by a poll with a wait.
	p.wait = time.Millisecond
	assignments, sentAt, _ := w.lease(w.reporting, p) // Only a worker's first poll can fail.
	for i, leased := range assignments {
		// A retried poll returns the tasks that all its tries have leased, so there may be several.
		if a := w.newAttempt(leased, sentAt); i < len(assignments)-1 {
			a.release()
		} else {
			a.run(s.values)
		}
	}
}
