// This file tells a task that reuses an id from a repeat of the task that had the id before. Its
// rule (RECEIVER-15) and its keys are those of sdk/receiver/stamp.ts.

package webhook

import (
	"context"
	"database/sql"
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
)

var stampPattern = regexp.MustCompile(`^\d{1,16}:[\w-]{1,64}$`)

// readStamp returns the stamp of a verified request, or "". A stamp that is not signed is ignored,
// or whoever replays a request could have it run again by changing its stamp.
func (r *Receiver) readStamp(header http.Header) string {
	stamp := header.Get("Task-Stamp")
	if !stampPattern.MatchString(stamp) {
		return ""
	}
	signed := header.Get("Webhook-Id") + ".stamp-" + header.Get("Webhook-Timestamp") + "." + stamp
	signatures := strings.Fields(header.Get("Task-Stamp-Signature"))
	if r.verifier != nil && (len(signatures) > signaturesMax || !r.verifier.matches([]byte(signed), signatures)) {
		return ""
	}
	return stamp
}

// runOncePerTask runs the handler once for the delivery's task. The first task with an id is stored
// under that id, where a delivery without a stamp finds it too. A later task gets a key of its own.
func (r *Receiver) runOncePerTask(sender context.Context, key string, delivery Delivery) (string, error) {
	stamp := r.readStamp(delivery.Header)
	generation, creation, isStamped := strings.Cut(stamp, ":")
	ownKey := key + "/" + creation
	handle := func(ctx context.Context, tx *sql.Tx) (string, bool, error) {
		return r.handle(ctx, tx, delivery, stamp)
	}
	if isStamped && delivery.Attempt > 1 {
		// The first task's record may have expired since our own was written.
		doNothing := func(context.Context, *sql.Tx) (string, bool, error) { return "", false, nil }
		if answer, err := r.runOnce(sender, ownKey, delivery.FencingToken, doNothing); answer != "" || err != nil {
			return answer, err
		}
	}
	answer, err := r.runOnce(sender, key, delivery.FencingToken, handle)
	var stored storedResponse
	if err != nil || !isStamped || json.Unmarshal([]byte(answer), &stored) != nil {
		return answer, err
	}
	if stored.Stamp != stamp && strings.HasPrefix(stored.Stamp, generation+":") {
		return r.runOnce(sender, ownKey, delivery.FencingToken, handle)
	}
	return answer, nil
}
