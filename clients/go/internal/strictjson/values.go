// This file searches a Go value for a part that is invalid or that JSON cannot represent.

package strictjson

import (
	"encoding/json"
	"fmt"
	"iter"
	"reflect"
)

type validator interface{ Validate() error }

// validate calls the Validate methods from the inside out, so that each can rely on valid parts.
func validate(value reflect.Value, path string) *Mismatch {
	for value.Kind() == reflect.Pointer {
		value = value.Elem()
	}
	if !value.IsValid() || !value.CanInterface() {
		return nil
	}
	for at, part := range iterateParts(value, path) {
		if mismatch := validate(part, at); mismatch != nil {
			return mismatch
		}
	}
	if !implements[validator](value.Type()) {
		return nil
	}
	if !value.CanAddr() {
		copied := reflect.New(value.Type()).Elem()
		copied.Set(value)
		value = copied
	}
	if err := value.Addr().Interface().(validator).Validate(); err != nil {
		return &Mismatch{path, err}
	}
	return nil
}

// searchDepthMax ends the search in a value that contains itself.
const searchDepthMax = 16

// findUnencodable finds the innermost part that json.Marshal refuses.
func findUnencodable(value reflect.Value, path string, err error, depth int) *Mismatch {
	for at, part := range iterateParts(value, path) {
		if depth == searchDepthMax || !part.CanInterface() {
			continue
		}
		if _, err := json.Marshal(part.Interface()); err != nil {
			return findUnencodable(part, at, err, depth+1)
		}
	}
	return &Mismatch{path, err}
}

// iterateParts yields the fields, items or entries of a value, each with its path.
func iterateParts(value reflect.Value, path string) iter.Seq2[string, reflect.Value] {
	return func(yield func(string, reflect.Value) bool) {
		switch kind := value.Kind(); {
		case kind == reflect.Pointer || kind == reflect.Interface:
			_ = value.IsNil() || yield(path, value.Elem())
		case hasCustomUnmarshaler(value.Type()) || value.Type() == reflect.TypeFor[[]byte]():
		case kind == reflect.Struct:
			for _, field := range listFields(value.Type()) {
				part, err := value.FieldByIndexErr(field.index)
				// An optional field that was left out has nothing to check.
				isAbsent := err != nil || field.isOptional && part.IsZero()
				if !isAbsent && !yield(join(path, field.name), part) {
					return
				}
			}
		case kind == reflect.Slice || kind == reflect.Array:
			for i := 0; i < value.Len() && yield(fmt.Sprintf("%s[%d]", path, i), value.Index(i)); {
				i++
			}
		case kind == reflect.Map:
			for key, part := range value.Seq2() {
				if !yield(join(path, fmt.Sprint(key)), part) {
					return
				}
			}
		}
	}
}
