package webhook

import (
	"database/sql"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Delivery is one attempt of a task, as it came by HTTP.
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
	// ReportToken is for the client's Reports, after a response made with [ReportLater].
	ReportToken string
	// Tx is the transaction of a [PostgresStore], and otherwise nil. Write through it, but never
	// commit it: the store does, together with the key.
	Tx *sql.Tx
}

func newDelivery(id string, header http.Header, body []byte) Delivery {
	// What cannot be parsed stays zero, as if the header were missing.
	scheduled, _ := time.Parse(time.RFC3339, header.Get("Scheduled-Time"))
	return Delivery{
		// The sender escapes full stops, which separate the parts of the signed content.
		ID:            strings.ReplaceAll(id, "%2E", "."),
		Body:          body,
		Header:        header,
		Attempt:       max(1, int(countIn(header, "Task-Attempt"))),
		FencingToken:  countIn(header, "Task-Fencing-Token"),
		ScheduledTime: scheduled,
		ScheduleID:    header.Get("Schedule-Id"),
		Awaited:       awaitedIn(header.Get("Task-Awaited")),
		ReportToken:   header.Get("Task-Report-Token"),
	}
}

// AwaitedCounts says how the tasks have ended that another has waited for.
type AwaitedCounts struct{ Completed, Failed, Cancelled, Unfinished int }

func awaitedIn(header string) *AwaitedCounts {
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

// countIn returns 0 unless the header is a number that every client can hold: below 2^53.
func countIn(header http.Header, name string) int64 {
	count, err := strconv.ParseUint(header.Get(name), 10, 53)
	if err != nil {
		return 0
	}
	return int64(count)
}
