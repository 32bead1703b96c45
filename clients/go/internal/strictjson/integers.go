// This file decodes the payloads of plain tasks, in which no field is required.

package strictjson

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"strconv"
	"strings"
)

// largeDigitsMin is the length of the shortest integer that a float64 may round.
const largeDigitsMin = 16

// UnmarshalKeepingIntegers is like json.Unmarshal, but an integer that a float64 would print with
// other digits becomes a [json.Number] in an interface. All other numbers there are a float64.
func UnmarshalKeepingIntegers(data []byte, into any) error {
	if !hasLongDigits(data) {
		return json.Unmarshal(data, into)
	}
	return jsonv2.Unmarshal(data, into, json.DefaultOptionsV1(), keepIntegers)
}

var keepIntegers = jsonv2.WithUnmarshalers(jsonv2.UnmarshalFromFunc(func(decoder *jsontext.Decoder, into *any) error {
	if *into != nil || decoder.PeekKind() != '0' {
		return errors.ErrUnsupported // The default decoding takes over.
	}
	value, err := decoder.ReadValue()
	if err != nil {
		return err
	}
	text := string(value)
	number, err := strconv.ParseFloat(text, 64)
	if !strings.ContainsAny(text, ".eE") && isRounded(number, text) {
		*into = json.Number(text)
		return nil
	}
	*into = number
	return err
}))

// isRounded reports whether a number would print other digits. Holding the integer exactly is not
// enough: 2^60 prints as 1152921504606847000, which is another id.
func isRounded(number float64, digits string) bool {
	return strconv.FormatFloat(number, 'f', -1, 64) != digits
}

func hasLongDigits(data []byte) bool {
	length := 0
	for _, char := range data {
		if char < '0' || char > '9' {
			length = 0
		} else if length++; length == largeDigitsMin {
			return true
		}
	}
	return false
}
