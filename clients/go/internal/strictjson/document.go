// This file walks a decoded JSON document and checks it against a Go type.

package strictjson

import (
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
)

type checker struct {
	// isSearching is set if encoding/json has refused the document. Each leaf is then decoded
	// separately, to find the path of the invalid value.
	isSearching bool
	hasFilled   bool
}

// checkValue checks a node against goType. It returns the node, or a replacement if the node is
// null.
func (c *checker) checkValue(node any, goType reflect.Type, path string) (any, *Mismatch) {
	if node == nil {
		return c.checkNull(goType, path)
	}
	goType = pointee(goType)
	object, isObject := node.(map[string]any)
	list, isList := node.([]any)
	var mismatch *Mismatch
	switch kind := goType.Kind(); {
	case hasCustomUnmarshaler(goType):
		mismatch = c.checkLeaf(node, goType, path)
	case isObject && kind == reflect.Struct:
		mismatch = c.checkFields(object, goType, path)
	case isObject && kind == reflect.Map:
		for _, key := range slices.Sorted(maps.Keys(object)) {
			if object[key], mismatch = c.checkValue(object[key], goType.Elem(), join(path, key)); mismatch != nil {
				break
			}
		}
	case isList && kind == reflect.Array && len(list) != goType.Len():
		mismatch = &Mismatch{path, fmt.Errorf("must have %d items, not %d", goType.Len(), len(list))}
	case isList && (kind == reflect.Array || kind == reflect.Slice):
		for i := 0; i < len(list) && mismatch == nil; i++ {
			list[i], mismatch = c.checkValue(list[i], goType.Elem(), fmt.Sprintf("%s[%d]", path, i))
		}
	default:
		mismatch = c.checkLeaf(node, goType, path)
	}
	return node, mismatch
}

// checkNull checks that goType allows null. It replaces a nil slice or map by an empty one, because
// the schemas of other languages would refuse null.
func (c *checker) checkNull(goType reflect.Type, path string) (any, *Mismatch) {
	switch kind := goType.Kind(); {
	case kind == reflect.Pointer || kind == reflect.Interface:
		return nil, nil
	case implements[json.Unmarshaler](goType) && goType != reflect.TypeFor[time.Time]():
		return nil, c.checkLeaf(nil, goType, path) // A custom unmarshaler may accept null.
	case kind == reflect.Map:
		c.hasFilled = true
		return map[string]any{}, nil
	case isBytes(goType):
		c.hasFilled = true
		return "", nil
	case kind == reflect.Slice:
		c.hasFilled = true
		return []any{}, nil
	}
	return nil, &Mismatch{path, fmt.Errorf("must be %s, not null", describeType(goType))}
}

func (c *checker) checkFields(object map[string]any, goType reflect.Type, path string) (mismatch *Mismatch) {
	for _, field := range listFields(goType) {
		key, isThere := findKey(object, field.name)
		at := join(path, field.name)
		switch {
		case object[key] == nil && field.isOptional:
		case !isThere:
			return &Mismatch{at, errors.New("is missing")}
		case field.isQuoted && object[key] != nil:
		default:
			if object[key], mismatch = c.checkValue(object[key], field.goType, at); mismatch != nil {
				return mismatch
			}
		}
	}
	return nil
}

// findKey finds a field's key. Like encoding/json, it falls back to a case-insensitive match.
func findKey(object map[string]any, name string) (string, bool) {
	if _, ok := object[name]; ok {
		return name, true
	}
	for key := range object {
		if strings.EqualFold(key, name) {
			return key, true
		}
	}
	return name, false
}

func (c *checker) checkLeaf(node any, goType reflect.Type, path string) *Mismatch {
	if !c.isSearching {
		return nil
	}
	data, _ := json.Marshal(node) // This cannot fail, because node was decoded from JSON.
	err := decode(data, reflect.New(goType).Interface())
	if err == nil {
		return nil
	}
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		err = fmt.Errorf("must be %s, not a JSON %s", describeType(goType), wrong.Value)
	}
	return &Mismatch{path, err}
}

func describeType(goType reflect.Type) string {
	switch kind := goType.Kind(); {
	case hasCustomUnmarshaler(goType):
	case kind == reflect.Struct || kind == reflect.Map:
		return "an object"
	case kind == reflect.Slice || kind == reflect.Array:
		return "a list"
	}
	return "of the type " + goType.String()
}

func hasCustomUnmarshaler(goType reflect.Type) bool {
	return implements[json.Unmarshaler](goType) || implements[encoding.TextUnmarshaler](goType)
}

func implements[Methods any](goType reflect.Type) bool {
	return reflect.PointerTo(goType).Implements(reflect.TypeFor[Methods]())
}

func pointee(goType reflect.Type) reflect.Type {
	for goType.Kind() == reflect.Pointer {
		goType = goType.Elem()
	}
	return goType
}

func join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}
