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

// Warning is something that a successful call left out or reinterpreted, or that is unlikely to be
// meant.
type Warning struct {
	// Code is for programs, such as "SHORT_MONTHS".
	Code string
	// Field is the path of the field that it is about, as the API names it.
	Field   string
	Message string
}

const (
	rememberedMax = 1000
	// bareNumberMax is above a month in seconds and an hour in milliseconds, read as nanoseconds.
	bareNumberMax = 10 * time.Millisecond
)

// passOnWarnings tells of those in the answer to a request, and of the client's own.
func (c *Client) passOnWarnings(r *request, body []byte) {
	// A refusal would also hit the rare time.Until that is as short, and meant.
	protojson.EachDuration(r.fields, func(path string, d time.Duration) {
		// A queue that was read and is sent back carries the latencies that the server measured.
		isMeasured := strings.HasPrefix(path, "queue.stats.")
		if !isMeasured && d > 0 && d < bareNumberMax && d%time.Millisecond != 0 {
			const message = "is a few milliseconds or less. A time.Duration counts nanoseconds: for an hour write time.Hour, not 3600"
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

// newWarningLog logs each warning once: a program may make the same call a million times.
func newWarningLog() func(Warning) {
	var mutex sync.Mutex
	logged := map[Warning]bool{}
	return func(warning Warning) {
		// One item of a batch stands for all that have the same warning.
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
