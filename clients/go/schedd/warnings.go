package schedd

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/protojson"
)

// Warning says that a successful call ignored or reinterpreted an input, or looks like a mistake.
type Warning struct {
	// Code is a stable code for programs, such as "SHORT_MONTHS".
	Code string
	// Field is the API's path of the field that the warning is about.
	Field   string
	Message string
}

const (
	rememberedMax = 1000
	// A duration below bareNumberMax may be a number that was written without a unit. The limit
	// covers a month meant as seconds, and an hour meant as milliseconds.
	bareNumberMax = 10 * time.Millisecond
)

// reportWarnings calls OnWarning for the warnings in a response, and for suspiciously short
// durations in the request.
func (c *Client) reportWarnings(r *request, body []byte) {
	// This is a warning instead of an error, because time.Until can legitimately return such a
	// value.
	protojson.EachDuration(r.fields, func(path string, d time.Duration) {
		// A queue that was read and is sent back carries the latencies that the server measured.
		isMeasured := strings.HasPrefix(path, "queue.stats.")
		if !isMeasured && d > 0 && d < bareNumberMax && d%time.Millisecond != 0 {
			const message = "is a few milliseconds or less. " + unitAdvice
			c.config.OnWarning(Warning{"DURATION_WITHOUT_UNIT", path, message})
		}
	})
	var answer struct{ Warnings []Warning }
	if bytes.Contains(body, []byte(`"warnings"`)) && json.Unmarshal(body, &answer) == nil {
		for _, warning := range answer.Warnings {
			c.config.OnWarning(warning)
		}
	}
}

var itemOfBatch = regexp.MustCompile(`^(task|schedule)s\[\d+\]`)

// newWarningLog returns a function that logs each warning once, however often a program repeats the
// call.
func newWarningLog() func(Warning) {
	var mutex sync.Mutex
	logged := map[Warning]bool{}
	return func(warning Warning) {
		// Ignore the index of a batch item, so that the same warning is logged for one item only.
		kind := warning
		kind.Field = itemOfBatch.ReplaceAllString(kind.Field, "$1")
		mutex.Lock()
		defer mutex.Unlock()
		if logged[kind] {
			return
		}
		if len(logged) >= rememberedMax {
			clear(logged)
		}
		logged[kind] = true
		slog.Warn("schedd: "+warning.Field+": "+warning.Message, "code", warning.Code)
	}
}
