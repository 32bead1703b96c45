// If a test in here fails, a job runs with values that nobody gave it, or refuses a good payload.

package strictjson

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"
)

type line struct {
	Cents int64 `json:"cents"`
}

func (l *line) Validate() error {
	if l.Cents < 0 {
		return errors.New("is negative")
	}
	return nil
}

type audit struct {
	By string `json:"by"`
	// The field of order hides this one.
	Note int `json:"note"`
}

type order struct {
	audit
	Lines  []line          `json:"lines"`
	Note   string          `json:"note,omitempty"`
	Due    time.Time       `json:"due,omitzero"`
	Gift   *line           `json:"gift"`
	ByName map[string]line `json:"byName,omitempty"`
	Size   [2]int8         `json:"size,omitzero"`
	Serial uint64          `json:"serial,string,omitempty"`
	Extra  any             `json:"extra,omitempty"`
	Local  func()          `json:"-"`
}

func TestUnmarshalNamesWhatDoesNotFit(t *testing.T) {
	const good = `{"by": "ada", "lines": [], `
	for payload, want := range map[string]string{
		good + `"unknown": 1, "note": null, "gift": null, "serial": "7"}`: "",
		"\uFEFF" + `{"BY": "ada", "Lines": null}`:                         "",

		``:                                       "by: is missing",
		`null`:                                   "by: is missing",
		`{"by": "ada"}`:                          "lines: is missing",
		`{"by": null}`:                           "by: must be of the type string, not null",
		`[]`:                                     "must be an object, not a JSON array",
		`{"by":`:                                 "it is not JSON: unexpected end",
		good + `"note": ""} 1`:                   "it is not JSON",
		good + "\"note\": \"\xff\"}":             "it is not UTF-8",
		good + `"due": "monday"}`:                "due: parsing time",
		good + `"gift": {}}`:                     "gift.cents: is missing",
		good + `"gift": {"cents": -1}}`:          "gift: is negative",
		good + `"size": [1]}`:                    "size: must have 2 items, not 1",
		good + `"size": [1, 300]}`:               "size[1]: must be of the type int8, not a JSON number 300",
		good + `"byName": {"a": {"cents": -1}}}`: "byName.a: is negative",
		good + `"byName": {"a": null}}`:          "byName.a: must be an object, not null",

		`{"by": "", "lines": [{"cents": 1}, {"cent": 1}]}`: "lines[1].cents: is missing",
		`{"by": "", "lines": [{"cents": "1"}]}`:            "lines[0].cents: must be of the type int64, not a JSON string",
		`{"by": "", "lines": [{"cents": 1.5}]}`:            "lines[0].cents: must be of the type int64, not a JSON number 1.5",
	} {
		_, mismatch := Unmarshal[order]([]byte(payload))
		if (mismatch == nil) != (want == "") || mismatch != nil && !strings.HasPrefix(mismatch.Error(), want) {
			t.Errorf("%s: got %v, want %q", payload, mismatch, want)
		}
	}
}

func TestIntegersStayExact(t *testing.T) {
	// The nil slice makes Marshal write the document anew.
	data, _ := Marshal(order{Gift: &line{math.MaxInt64}, Extra: uint64(math.MaxUint64)})
	read, mismatch := Unmarshal[order](data)
	if mismatch != nil || read.Gift.Cents != math.MaxInt64 || read.Extra != json.Number("18446744073709551615") {
		t.Errorf("%s is read as %+v, %v", data, read, mismatch)
	}
}

func TestMarshal(t *testing.T) {
	type loop struct{ Next *loop }
	endless := &loop{}
	endless.Next = endless
	text := func(data []byte, mismatch *Mismatch) string { return fmt.Sprintf("%s|%v", data, mismatch) }
	for _, pair := range [][2]string{
		{text(Marshal(struct{}{})), "|<nil>"},
		{text(Marshal[*line](nil)), "|<nil>"},
		{text(Marshal("")), `""|<nil>`},
		{text(Marshal[[]int](nil)), "[]|<nil>"},
		{text(Marshal(order{})), `{"by":"","gift":null,"lines":[]}|<nil>`},
		{text(Marshal(order{Lines: []line{{1}, {-1}}})), "|lines[1]: is negative"},
		{text(Marshal(order{Extra: map[string]any{"rate": math.NaN()}})), "|extra.rate: json: unsupported value: NaN"},
		{text(Marshal(endless)), "|Next.Next."},
	} {
		if !strings.HasPrefix(pair[0], pair[1]) {
			t.Errorf("got %s, want %s", pair[0], pair[1])
		}
	}
}
