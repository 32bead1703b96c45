// This file decides when a worker with an IdleTimeout stops (CLIENT-70). Only a node's answers show
// idleness. A timer would also run out during an outage.

package schedd

import (
	"sync"
	"time"
)

const (
	idleTimeoutMin = time.Second
	idleTimeoutMax = 24 * time.Hour
	// An answer that comes this long after the end of its poll's wait has been held up by an outage.
	lateAnswer = time.Second
)

// idleWatch is shared by all pools of an application.
type idleWatch struct {
	mutex sync.Mutex
	// pools is empty for a plain worker.
	pools []*Worker
}

// emptyPolls holds the times of the first and the last of a pool's empty polls in a row. Both are
// zero after a task or an outage. The mutex of the idleWatch guards it.
type emptyPolls struct{ first, last time.Time }

// notePoll records the end of a poll, and stops all pools once they have been idle for long enough.
// isEmpty means that a node which reaches all shards had no task for the pool.
func (w *Worker) notePoll(isEmpty bool) {
	if w.config.IdleTimeout == 0 {
		return
	}
	w.idle.mutex.Lock()
	defer w.idle.mutex.Unlock()
	if !isEmpty || w.runningCount.Load() > 0 {
		w.emptyPolls = emptyPolls{}
		return
	}
	if w.emptyPolls.last = time.Now(); w.emptyPolls.first.IsZero() {
		w.emptyPolls.first = w.emptyPolls.last
	}
	shared := w.emptyPolls
	for _, pool := range w.idle.pools {
		if pool.emptyPolls.first.After(shared.first) {
			shared.first = pool.emptyPolls.first
		}
		if pool.emptyPolls.last.Before(shared.last) {
			shared.last = pool.emptyPolls.last
		}
	}
	if shared.last.Sub(shared.first) < w.config.IdleTimeout || w.leasing.Err() != nil {
		return
	}
	w.config.logger().Info("schedd worker is stopping, because it has had no job", "for", w.config.IdleTimeout)
	w.leasing.end(nil)
	for _, pool := range w.idle.pools {
		pool.leasing.end(nil)
	}
}
