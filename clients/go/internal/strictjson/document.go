// Compares a JSON document with a type.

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
	// isSearching means that encoding/json has refused some value, without saying exactly which.
	isSearching bool
	hasFilled   bool
}

// value returns the node, or what stands in for it if it is null.
func (c *checker) value(node any, goType reflect.Type, path string) (any, *Misfit) {
	if node == nil {
		return c.null(goType, path)
	}
	goType = pointee(goType)
	object, isObject := node.(map[string]any)
	list, isList := node.([]any)
	var misfit *Misfit
	switch kind := goType.Kind(); {
	case readsItself(goType):
		misfit = c.leaf(node, goType, path)
	case isObject && kind == reflect.Struct:
		misfit = c.fields(object, goType, path)
	case isObject && kind == reflect.Map:
		for _, key := range slices.Sorted(maps.Keys(object)) {
			if object[key], misfit = c.value(object[key], goType.Elem(), join(path, key)); misfit != nil {
				break
			}
		}
	case isList && kind == reflect.Array && len(list) != goType.Len():
		misfit = &Misfit{path, fmt.Errorf("must have %d items, not %d", goType.Len(), len(list))}
	case isList && (kind == reflect.Array || kind == reflect.Slice):
		for i := 0; i < len(list) && misfit == nil; i++ {
			list[i], misfit = c.value(list[i], goType.Elem(), fmt.Sprintf("%s[%d]", path, i))
		}
	default:
		misfit = c.leaf(node, goType, path)
	}
	return node, misfit
}

// null fills in for a nil slice or map, which the schemas of other languages would refuse.
func (c *checker) null(goType reflect.Type, path string) (any, *Misfit) {
	switch kind := goType.Kind(); {
	case kind == reflect.Pointer || kind == reflect.Interface:
		return nil, nil
	case has[json.Unmarshaler](goType) && goType != reflect.TypeFor[time.Time]():
		return nil, c.leaf(nil, goType, path) // It may have a meaning for null.
	case kind == reflect.Map:
		c.hasFilled = true
		return map[string]any{}, nil
	case kind == reflect.Slice && goType.Elem().Kind() == reflect.Uint8:
		c.hasFilled = true
		return "", nil
	case kind == reflect.Slice:
		c.hasFilled = true
		return []any{}, nil
	}
	return nil, &Misfit{path, fmt.Errorf("must be %s, not null", wanted(goType))}
}

func (c *checker) fields(object map[string]any, goType reflect.Type, path string) (misfit *Misfit) {
	for _, field := range fieldsOf(goType) {
		key, isThere := keyFor(object, field.name)
		at := join(path, field.name)
		switch {
		case object[key] == nil && field.isOptional:
		case !isThere:
			return &Misfit{at, errors.New("is missing")}
		case field.isQuoted && object[key] != nil:
		default:
			if object[key], misfit = c.value(object[key], field.goType, at); misfit != nil {
				return misfit
			}
		}
	}
	return nil
}

// keyFor ignores case if it has to, as encoding/json does.
func keyFor(object map[string]any, name string) (string, bool) {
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

func (c *checker) leaf(node any, goType reflect.Type, path string) *Misfit {
	if !c.isSearching {
		return nil
	}
	data, _ := json.Marshal(node) // It was read from JSON.
	err := decode(data, reflect.New(goType).Interface())
	if err == nil {
		return nil
	}
	if wrong := (*json.UnmarshalTypeError)(nil); errors.As(err, &wrong) {
		err = fmt.Errorf("must be %s, not a JSON %s", wanted(goType), wrong.Value)
	}
	return &Misfit{path, err}
}

func wanted(goType reflect.Type) string {
	switch kind := goType.Kind(); {
	case readsItself(goType):
	case kind == reflect.Struct || kind == reflect.Map:
		return "an object"
	case kind == reflect.Slice || kind == reflect.Array:
		return "a list"
	}
	return "of the type " + goType.String()
}

func readsItself(goType reflect.Type) bool {
	return has[json.Unmarshaler](goType) || has[encoding.TextUnmarshaler](goType)
}

func has[Methods any](goType reflect.Type) bool {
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
