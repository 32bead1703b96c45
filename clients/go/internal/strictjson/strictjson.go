// Package strictjson is a stricter encoding/json for the inputs and results of jobs.
//
// encoding/json leaves a missing or null field at zero, so a job might charge 0 cents. Here that is
// an error, unless the field is a pointer or has the option omitempty or omitzero. Each error names
// its field. Unknown fields are ignored, since a newer producer may add some.
package strictjson

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"unicode/utf8"
)

// Mismatch says which part of a value is wrong.
type Mismatch struct {
	// Field is a path such as "lines[2].cents". It is empty for the whole value.
	Field string
	Err   error
}

func (m *Mismatch) Error() string { return strings.TrimPrefix(m.Field+": ", ": ") + m.Err.Error() }

func (m *Mismatch) Unwrap() error { return m.Err }

// Marshal returns JSON that Unmarshal accepts. It is empty for nil and for a struct without fields.
func Marshal[T any](value T) ([]byte, *Mismatch) { return marshal(reflect.ValueOf(&value)) }

// MarshalDynamic is like Marshal, but checks the value as its dynamic type. It must not be nil.
func MarshalDynamic(value any) ([]byte, *Mismatch) {
	pointer := reflect.New(reflect.TypeOf(value))
	pointer.Elem().Set(reflect.ValueOf(value))
	return marshal(pointer)
}

// marshal takes a pointer, so that methods with pointer receivers apply, as they do when decoding.
func marshal(pointer reflect.Value) ([]byte, *Mismatch) {
	goType := pointer.Type().Elem()
	if goType.Kind() == reflect.Struct && goType.NumField() == 0 {
		return nil, nil
	}
	data, err := json.Marshal(pointer.Interface())
	if err != nil {
		return nil, findUnencodable(pointer, "", err, 0)
	}
	filled, mismatch := unmarshal(data, reflect.New(goType))
	if filled != nil {
		data, _ = json.Marshal(filled) // This cannot fail, because filled was decoded from JSON.
	}
	if mismatch != nil || string(data) == "null" {
		return nil, mismatch
	}
	return data, nil
}

// Unmarshal decodes and checks data, and calls the method Validate() error on the value and its
// parts if they have one. Numbers in an interface become [json.Number], which is exact. Empty data
// counts as null.
func Unmarshal[T any](data []byte) (T, *Mismatch) {
	var value, zero T
	if _, mismatch := unmarshal(bytes.TrimPrefix(data, []byte("\uFEFF")), reflect.ValueOf(&value)); mismatch != nil {
		return zero, mismatch
	}
	return value, nil
}

// unmarshal decodes into a pointer. It returns the document if it has put empty lists or maps in
// place of null.
func unmarshal(data []byte, into reflect.Value) (filled any, _ *Mismatch) {
	goType := into.Type().Elem()
	if len(bytes.TrimSpace(data)) == 0 {
		if kind := goType.Kind(); (kind == reflect.Slice || kind == reflect.Map) && !hasCustomUnmarshaler(goType) {
			return nil, &Mismatch{"", errors.New("it is empty")}
		}
		data = []byte("null")
	}
	if !utf8.Valid(data) {
		return nil, &Mismatch{"", errors.New("it is not UTF-8")}
	}
	if !json.Valid(data) {
		return nil, &Mismatch{"", fmt.Errorf("it is not JSON: %w", json.Unmarshal(data, new(any)))}
	}
	var document any
	_ = decode(data, &document) // This cannot fail, because the JSON is valid.
	if document == nil && goType.Kind() == reflect.Struct && !hasCustomUnmarshaler(goType) {
		document = map[string]any{}
	}
	err := decode(data, into.Interface())
	check := checker{isSearching: err != nil}
	document, mismatch := check.checkValue(document, goType, "")
	if mismatch == nil && err != nil {
		mismatch = &Mismatch{"", err}
	}
	if mismatch == nil {
		mismatch = validate(into.Elem(), "")
	}
	if mismatch != nil {
		return nil, mismatch
	}
	if check.hasFilled {
		filled = document
	}
	return filled, nil
}

func decode(data []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	return decoder.Decode(into)
}

// Opaque returns a struct type within goType that has fields but would encode none of them, as
// happens when all are unexported. It returns nil if there is no such type.
func Opaque(goType reflect.Type) reflect.Type { return findOpaque(goType, map[reflect.Type]bool{}) }

func findOpaque(goType reflect.Type, seen map[reflect.Type]bool) reflect.Type {
	if seen[goType] || hasCustomUnmarshaler(goType) {
		return nil
	}
	seen[goType] = true
	switch goType.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return findOpaque(goType.Elem(), seen)
	case reflect.Struct:
		fields := listFields(goType)
		if goType.NumField() > 0 && len(fields) == 0 {
			return goType
		}
		for _, one := range fields {
			if found := findOpaque(goType.FieldByIndex(one.index).Type, seen); found != nil {
				return found
			}
		}
	}
	return nil
}
