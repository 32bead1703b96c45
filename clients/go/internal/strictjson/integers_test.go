// If a test in here fails, a handler acts on another id than the one that was sent.

package strictjson

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestOnlyARoundedIntegerBecomesANumber(t *testing.T) {
	var got struct {
		ID   int64
		Rest any
	}
	data := `{"id": 1234567890123456789, "rest": {"a": [1234567890123456789, 7, 0.12345678901234567, 9007199254740992,
		1152921504606846976, 1152921504606847000]}}`
	if err := UnmarshalKeepingIntegers([]byte(data), &got); err != nil {
		t.Fatal(err)
	}
	want := map[string]any{"a": []any{json.Number("1234567890123456789"), 7.0, 0.12345678901234567, float64(1 << 53),
		json.Number("1152921504606846976"), float64(1 << 60)}}
	if got.ID != 1234567890123456789 || !reflect.DeepEqual(got.Rest, want) {
		t.Errorf("got %#v", got)
	}
}
