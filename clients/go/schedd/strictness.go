// This file decides what happens to a likely mistake that an earlier release accepted (CLIENT-26).

package schedd

import (
	"log/slog"
	"os"
	"strings"
	"sync"

	"schedd.invalid/schedd.git/clients/go/internal/strictjson"
)

// warnedJobs holds each pair of a job's name and a code that has been logged. Warnings are not counted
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
	if unfit != nil || d.isStrict() {
		refusal := invalid(path, mismatch.Err.Error())
		refusal.cause = mismatch.Err
		return nil, refusal
	}
	d.warn("INPUT_CHANGES", path, mismatch.Err.Error())
	return payload, nil
}

func (d *Definition[In, Out]) isStrict() bool {
	return d.options.Strict || os.Getenv("SCHEDD_STRICT") == "1"
}

func (d *Definition[In, Out]) warnOrRefuse(code, field, why string) error {
	if d.isStrict() {
		return invalid(field, why)
	}
	d.warn(code, field, why)
	return nil
}

func (d *Definition[In, Out]) warn(code, field, why string) {
	if _, hasWarned := warnedJobs.LoadOrStore([2]string{d.name, code}, true); !hasWarned {
		guardLogger(slog.Default()).Warn("schedd: the job "+d.name+": "+field+": "+why, "code", code)
	}
}
