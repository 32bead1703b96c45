// This file finds the fields of a document that decoding would ignore.

package strictjson

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// FindIgnoredField returns the path of the first field in data that goType does not have, or "".
// The data must fit goType.
func FindIgnoredField(data []byte, goType reflect.Type) string {
	var document any
	if json.Unmarshal(data, &document) != nil {
		return ""
	}
	return findIgnored(document, goType, "")
}

func findIgnored(value any, goType reflect.Type, path string) (ignored string) {
	for goType.Kind() == reflect.Pointer {
		goType = goType.Elem()
	}
	kind := goType.Kind()
	if hasCustomUnmarshaler(goType) {
		return ""
	}
	if list, ok := value.([]any); ok && (kind == reflect.Slice || kind == reflect.Array) {
		for i := 0; i < len(list) && ignored == ""; i++ {
			ignored = findIgnored(list[i], goType.Elem(), fmt.Sprintf("%s[%d]", path, i))
		}
		return ignored
	}
	object, ok := value.(map[string]any)
	if !ok || kind != reflect.Map && kind != reflect.Struct {
		return ""
	}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		if fieldType := findFieldType(goType, key); fieldType != nil {
			ignored = findIgnored(object[key], fieldType, join(path, key))
		} else if !strings.HasPrefix(key, "$schedd:") { // The Python client's keys are no arguments.
			ignored = join(path, key)
		}
		if ignored != "" {
			break
		}
	}
	return ignored
}

// findFieldType returns the type that a struct or a map has under key, or nil.
func findFieldType(goType reflect.Type, key string) (found reflect.Type) {
	if goType.Kind() == reflect.Map {
		return goType.Elem()
	}
	for _, field := range listFields(goType) {
		if field.name == key || found == nil && strings.EqualFold(field.name, key) {
			found = field.goType
		}
	}
	return found
}
