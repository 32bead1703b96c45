package protojson

import (
	"encoding/json"
	"fmt"
	"net/url"
	"reflect"
	"strings"
	"time"
)

// Object is a message without a struct type. Like a struct, it omits its zero values.
type Object map[string]any

// Marshal returns the JSON of a message.
func Marshal(message any) ([]byte, error) {
	return json.Marshal(encode(reflect.ValueOf(message)))
}

// Query returns a message as URL parameters. The names of nested fields are joined by dots.
func Query(message any) url.Values {
	query := url.Values{}
	flatten(query, "", encode(reflect.ValueOf(message)))
	return query
}

func flatten(query url.Values, path string, value any) {
	switch value := value.(type) {
	case Object:
		for name, field := range value {
			flatten(query, strings.TrimPrefix(path+"."+name, "."), field)
		}
	case []any:
		for _, item := range value {
			flatten(query, path, item)
		}
	default:
		query.Add(path, fmt.Sprint(value))
	}
}

// encode returns a value that encoding/json writes as protobuf expects it.
func encode(value reflect.Value) any {
	if !value.IsValid() {
		return nil
	}
	switch plain := value.Interface().(type) {
	case time.Time:
		return plain.UTC().Format(time.RFC3339Nano)
	case time.Duration:
		return formatDuration(plain)
	case []byte:
		return plain
	case Object:
		object := Object{}
		for name, field := range plain {
			object.put(name, reflect.ValueOf(field))
		}
		return object
	}
	switch value.Kind() {
	case reflect.Pointer:
		return encode(value.Elem())
	case reflect.Int64, reflect.Uint64:
		return fmt.Sprint(value.Interface())
	case reflect.Slice:
		items := make([]any, value.Len())
		for i := range items {
			items[i] = encode(value.Index(i))
		}
		return items
	case reflect.Struct:
		object := Object{}
		for name, field := range Fields(value.Type()) {
			object.put(name, value.FieldByIndex(field.Index))
		}
		return object
	}
	return value.Interface()
}

func (o Object) put(name string, value reflect.Value) {
	if !value.IsValid() || value.IsZero() {
		return
	}
	// A zero time that was moved to another zone is not a zero struct.
	if moment, ok := value.Interface().(time.Time); ok && moment.IsZero() {
		return
	}
	o[name] = encode(value)
}

// formatDuration uses integers, because a float64 cannot hold the nanoseconds of a year.
func formatDuration(d time.Duration) string {
	sign, seconds, nanos := "", d/time.Second, d%time.Second
	if d < 0 {
		sign, seconds, nanos = "-", -seconds, -nanos
	}
	fraction := strings.TrimRight(fmt.Sprintf(".%09d", nanos), ".0")
	return fmt.Sprintf("%s%d%ss", sign, seconds, fraction)
}
