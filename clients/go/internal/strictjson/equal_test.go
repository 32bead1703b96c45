// If a test in here fails, a job gets another argument than it was given, or a good one is refused.

package strictjson

import (
	"encoding/json"
	"fmt"
	"math/big"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"

	"schedd.invalid/schedd.git/clients/go/internal/arbitrary"
)

func TestAValueOfAnyTypeArrivesEqualOrIsRefused(t *testing.T) {
	refusedCount := 0
	for _, seed := range arbitrary.Seeds(6000) {
		source := arbitrary.New(seed)
		goType := source.Type(1 + source.IntN(4))
		sent, received := source.Value(goType), reflect.New(goType)
		data, mismatch := marshalExactly(sent)
		if mismatch != nil && !source.IsTame {
			refusedCount++
			continue
		}
		if mismatch == nil {
			_, mismatch = unmarshal(data, received)
		}
		if want, got := arbitrary.Dump(sent), arbitrary.Dump(received); mismatch != nil || got != want {
			t.Fatalf("SEED=%d: %v\nsent %s\n  as %s\n got %s (%v)", seed, goType, want, data, got, mismatch)
		}
	}
	if refusedCount < 300 {
		t.Errorf("only %d values were refused, so the generator is too tame", refusedCount)
	}
}

func TestMarshalExactlyNamesWhatWouldChange(t *testing.T) {
	type account struct {
		Name   string
		cents  int
		Cached int `json:"-"`
	}
	type stamped struct {
		time.Time
		Note string
	}
	type quoted struct {
		Count int `json:",string"`
	}
	text := func(data []byte, mismatch *Mismatch) string { return fmt.Sprintf("%s|%v", data, mismatch) }
	for _, pair := range [][2]string{
		{text(MarshalExactly(account{Name: "a", Cached: 1})), `{"Name":"a"}|<nil>`},
		{text(MarshalExactly([]account{{cents: 1}})), "|[0].cents: would be lost, because it is unexported"},
		{text(MarshalExactly(account{Name: "\xff"})), "|Name: is not valid UTF-8"},
		{text(MarshalExactly(map[string]int{"\xff": 1})), `|has the key "\xff"`},
		{text(MarshalExactly(stamped{Note: "a"})), "|Note: would change"},
		{text(MarshalExactly(map[string]any{"at": time.Time{}})), "|at: is a time.Time in an interface"},
		{text(MarshalExactly(map[string]any{"a": json.RawMessage(`[1]`), "n": 1})), `{"a":[1],"n":1}|<nil>`},
		{text(MarshalExactly([]any{quoted{7}})), `|[0].Count: has the option "string" in an interface`},
		{text(MarshalExactly(quoted{7})), `{"Count":"7"}|<nil>`},
		{text(MarshalExactly(new(*int))), "|would arrive as nil"},
		{text(MarshalExactly(big.NewInt(7))), "7|<nil>"},
		{text(MarshalExactly(netip.IPv6Loopback())), `"::1"|<nil>`},
		{text(MarshalExactly(json.RawMessage(nil))), "|<nil>"},
	} {
		if !strings.HasPrefix(pair[0], pair[1]) {
			t.Errorf("got %s, want %s", pair[0], pair[1])
		}
	}
}

func TestADayThatDoesNotExistIsRefused(t *testing.T) {
	if day, mismatch := Unmarshal[time.Time]([]byte(`"2035-02-31T00:00:00Z"`)); mismatch == nil {
		t.Errorf("it is read as %v", day)
	}
}

func TestSchema(t *testing.T) {
	type folder struct {
		Name    string    `json:"name"`
		Changed time.Time `json:"changed,omitzero"`
		Size    *uint     `json:"size"`
		Inner   []folder  `json:"inner"`
	}
	const want = `{"properties":{"changed":{"format":"date-time","type":"string"},"inner":{"items":{},"type":"array"},` +
		`"name":{"type":"string"},"size":{"type":["integer","null"]}},"required":["name","inner"],"type":"object"}`
	if got := Schema(reflect.TypeFor[folder]()); got != want {
		t.Errorf("got %s", got)
	}
}
