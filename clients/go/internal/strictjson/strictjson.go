// Package strictjson is encoding/json for the inputs and results of jobs.
//
// encoding/json leaves a field at zero if it is missing or null, so that a job would charge 0 cents.
// Here that is an error, unless the field is a pointer or has the option omitempty or omitzero.
// Each error names its field. Unknown fields are ignored, since a newer producer may add some.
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

// Misfit says which part of a value is wrong.
type Misfit struct {
	// Field is like "lines[2].cents", and empty for the whole value.
	Field string
	Err   error
}

func (m *Misfit) Error() string { return strings.TrimPrefix(m.Field+": ", ": ") + m.Err.Error() }

func (m *Misfit) Unwrap() error { return m.Err }

// Marshal returns JSON that Unmarshal accepts. It is empty for nil and for a struct without fields.
func Marshal[T any](value T) ([]byte, *Misfit) {
	if goType := reflect.TypeFor[T](); goType.Kind() == reflect.Struct && goType.NumField() == 0 {
		return nil, nil
	}
	// Through a pointer, so that methods on pointers count as they do when it is read.
	data, err := json.Marshal(&value)
	if err != nil {
		return nil, unwritable(reflect.ValueOf(&value), "", err, 0)
	}
	_, filled, misfit := unmarshal[T](data)
	if filled != nil {
		data, _ = json.Marshal(filled) // It was read from JSON.
	}
	if misfit != nil || string(data) == "null" {
		return nil, misfit
	}
	return data, nil
}

// Unmarshal also calls the method Validate() error of the value and of its parts. Numbers in an
// interface are of the type [json.Number], which is exact. No data at all counts as null.
func Unmarshal[T any](data []byte) (T, *Misfit) {
	value, _, misfit := unmarshal[T](bytes.TrimPrefix(data, []byte("\uFEFF")))
	return value, misfit
}

// unmarshal also returns the document, if it has put empty lists or maps in place of null.
func unmarshal[T any](data []byte) (value T, filled any, _ *Misfit) {
	var zero T
	goType := reflect.TypeFor[T]()
	if len(bytes.TrimSpace(data)) == 0 {
		if kind := goType.Kind(); kind == reflect.Slice || kind == reflect.Map {
			return zero, nil, &Misfit{"", errors.New("it is empty")}
		}
		data = []byte("null")
	}
	if !utf8.Valid(data) {
		return zero, nil, &Misfit{"", errors.New("it is not UTF-8")}
	}
	if !json.Valid(data) {
		return zero, nil, &Misfit{"", fmt.Errorf("it is not JSON: %w", json.Unmarshal(data, new(any)))}
	}
	var document any
	_ = decode(data, &document) // It is valid.
	if document == nil && goType.Kind() == reflect.Struct && !readsItself(goType) {
		document = map[string]any{}
	}
	err := decode(data, &value)
	check := checker{isSearching: err != nil}
	document, misfit := check.value(document, goType, "")
	if misfit == nil && err != nil {
		misfit = &Misfit{"", err}
	}
	if misfit == nil {
		misfit = validate(reflect.ValueOf(&value).Elem(), "")
	}
	if misfit != nil {
		return zero, nil, misfit
	}
	if check.hasFilled {
		filled = document
	}
	return value, filled, nil
}

func decode(data []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	return decoder.Decode(into)
}

// Opaque returns a struct within a type whose fields all stay out of JSON, as happens when their
// names are in lower case; or nil.
func Opaque(goType reflect.Type) reflect.Type { return opaqueIn(goType, map[reflect.Type]bool{}) }

func opaqueIn(goType reflect.Type, seen map[reflect.Type]bool) reflect.Type {
	if seen[goType] || readsItself(goType) {
		return nil
	}
	seen[goType] = true
	switch goType.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return opaqueIn(goType.Elem(), seen)
	case reflect.Struct:
		fields := fieldsOf(goType)
		if goType.NumField() > 0 && len(fields) == 0 {
			return goType
		}
		for _, one := range fields {
			if found := opaqueIn(goType.FieldByIndex(one.index).Type, seen); found != nil {
				return found
			}
		}
	}
	return nil
}
