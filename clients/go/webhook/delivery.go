package webhook

import (
	"database/sql"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Delivery is one attempt of a task, received as an HTTP request.
type Delivery struct {
	// ID is the task's id, the same for all its attempts.
	ID     string
	Body   []byte
	Header http.Header
	// Attempt counts from 1.
	Attempt int
	// FencingToken rises with every attempt. Pass it to stores that can refuse stale writes.
	FencingToken int64
	// ScheduledTime is when the task was due.
	ScheduledTime time.Time
	// ScheduleID is set if a schedule created the task.
	ScheduleID string
	// Awaited is nil unless the task has waited for children or predecessors.
	Awaited *AwaitedCounts
	// ReportToken is the token to pass to the client's Reports after responding with [ReportLater].
	ReportToken string
	// Tx is the transaction of a [PostgresStore], and nil with other stores. Write through it, but
	// do not commit it. The store commits it together with the record that the task is done.
	Tx *sql.Tx
}

func newDelivery(id string, header http.Header, body []byte) Delivery {
	// A header that cannot be parsed leaves its field at zero, as if it were missing.
	scheduled, _ := time.Parse(time.RFC3339, header.Get("Scheduled-Time"))
	return Delivery{
		// The sender escapes full stops, which separate the parts of the signed content.
		ID:            strings.ReplaceAll(id, "%2E", "."),
		Body:          body,
		Header:        header,
		Attempt:       max(1, int(parseCount(header, "Task-Attempt"))),
		FencingToken:  parseCount(header, "Task-Fencing-Token"),
		ScheduledTime: scheduled,
		ScheduleID:    header.Get("Schedule-Id"),
		Awaited:       parseAwaited(header.Get("Task-Awaited")),
		ReportToken:   header.Get("Task-Report-Token"),
	}
}

// AwaitedCounts counts the tasks that a task has waited for, by their outcome.
type AwaitedCounts struct{ Completed, Failed, Cancelled, Unfinished int }

func parseAwaited(header string) *AwaitedCounts {
	if header == "" {
		return nil
	}
	counts := map[string]int{}
	for member := range strings.SplitSeq(header, ",") {
		name, count, _ := strings.Cut(strings.TrimSpace(member), "=")
		counts[name], _ = strconv.Atoi(count)
	}
	return &AwaitedCounts{counts["completed"], counts["failed"], counts["cancelled"], counts["unfinished"]}
}

// parseCount parses a header as a number below 2^53, which all clients can represent, or returns 0.
func parseCount(header http.Header, name string) int64 {
	count, err := strconv.ParseUint(header.Get(name), 10, 53)
	if err != nil {
		return 0
	}
	return int64(count)
}
