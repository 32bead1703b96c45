package schedd

import (
	"encoding/json"
	"fmt"
)

// detectContentType returns the given type, or else one that fits the payload.
func detectContentType(payload []byte, given string) string {
	switch {
	case given != "" || len(payload) == 0:
		return given
	case json.Valid(payload):
		return "application/json"
	}
	return "application/octet-stream"
}

// resultBytesMax is the size of the largest result that the server stores.
const resultBytesMax = 64 << 10

// leftOutResult takes the place of a result that cannot be stored, and says why.
type leftOutResult string

// leftOutPrefix begins the note that is stored instead of such a result, in all languages.
const leftOutPrefix = "the result was left out: "

func (why leftOutResult) note() string { return truncate(leftOutPrefix+string(why), messageBytesMax) }

// encodeResult encodes bytes and strings as they are, and other results as JSON. The work is
// already done, so a result that cannot be encoded is replaced by a note instead of failing the
// task.
func encodeResult(result any) object {
	var data []byte
	contentType, isTruncated := "text/plain; charset=utf-8", false
	switch result := result.(type) {
	case nil:
		return object{}
	case []byte:
		data, contentType = result, "application/octet-stream"
	case string:
		data = []byte(result)
	case leftOutResult:
		data, isTruncated = []byte(result.note()), true
	default:
		var err error
		if data, err = marshalSafely(result); err == nil {
			contentType = "application/json"
		} else {
			return encodeResult(leftOutResult(err.Error()))
		}
	}
	if len(data) > resultBytesMax {
		data, isTruncated = data[:resultBytesMax], true
	}
	return object{"data": data, "contentType": contentType, "truncated": isTruncated}
}

// marshalSafely is json.Marshal, but returns an error if a MarshalJSON method panics.
func marshalSafely(value any) (data []byte, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v", cause)
		}
	}()
	return json.Marshal(value)
}
