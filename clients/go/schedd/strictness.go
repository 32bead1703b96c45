// This file decides what happens to a likely mistake that an earlier release accepted (CLIENT-26).

package schedd

import (
	"log/slog"
	"os"
	"strings"
	"sync"

	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
)

// warnedJobs holds the names of the jobs that have warned of a changed input. Warnings are not counted
// by field, because a path may hold the keys of a map.
var warnedJobs sync.Map

// encodeInput returns the payload of an input. field is the name of the input in messages.
func (d *Definition[In, Out]) encodeInput(input In, field string) ([]byte, error) {
	payload, mismatch := strictjson.MarshalExactly(input)
	if mismatch == nil {
		return payload, nil
	}
	path := strings.Replace(strings.TrimSuffix(field+"."+mismatch.Field, "."), ".[", "[", 1)
	payload, unfit := strictjson.Marshal(input)
	if unfit != nil || d.options.Strict || os.Getenv("SCHEDD_STRICT") == "1" {
		refusal := invalid(path, mismatch.Err.Error())
		refusal.cause = mismatch.Err
		return nil, refusal
	}
	if _, hasWarned := warnedJobs.LoadOrStore(d.name, true); !hasWarned {
		slog.Warn("schedd: the job "+d.name+": "+path+": "+mismatch.Err.Error(), "code", "INPUT_CHANGES")
	}
	return payload, nil
}
