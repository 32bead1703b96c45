// These tests make calls at and near the limits, where the client has no room for what it adds by
// itself. If one fails, a valid call is refused, but only for rare inputs that users' tests will miss.

package schedd

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func fill(count, valueLength int) map[string]string {
	filled := map[string]string{}
	for at := range count {
		filled[fmt.Sprint("k", at)] = strings.Repeat("v", valueLength)
	}
	return filled
}

func TestWhatTheClientAddsToAJobNeverMakesItInvalid(t *testing.T) {
	t.Parallel()
	client := newTestClient(t, nodeConfig(t))
	job := Define[int, int]("sync", JobOptions{HasFailureHandler: true})
	callback := Callback{Events: []CallbackEvent{OnDeadLetter}, Target: ToWorker("other")}
	// Four values of 4,094 characters are as large as all metadata may be.
	for _, metadata := range []map[string]string{fill(62, 1), fill(63, 1), fill(64, 1), fill(4, 4094), fill(4, 4085), fill(4, 4080)} {
		for _, count := range []int{7, 8} {
			options := EnqueueOptions{Metadata: metadata, Labels: fill(64, 1), Callbacks: slices.Repeat([]Callback{callback}, count)}
			stored := must(client.Tasks.Get(t.Context(), must(job.Enqueue(t.Context(), client, 1, options)).ID))
			equal(t, stored.Metadata, metadata)
			equal(t, len(stored.Callbacks), count+1)
			check(t, errorOf(Chain(job.With("", 1, options), job.Step(options)).Enqueue(t.Context(), client)), nil)
		}
	}
}

func TestPoolsGetValidAndDistinctWorkerIDs(t *testing.T) {
	for length := workerIDBytesMax - 12; length <= workerIDBytesMax; length++ {
		app := &Application{Worker: WorkerConfig{ID: strings.Repeat("w", length)}}
		ids := map[string]bool{}
		for _, name := range []string{"", ":queue:a", ":queue:b"} {
			id := must(app.buildWorkerConfig(pool{name: name}, nil)).ID
			equal(t, len(id) <= workerIDBytesMax && !ids[id], true)
			ids[id] = true
		}
	}
}
