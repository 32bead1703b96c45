package protojson

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"time"
)

// Unmarshal reads JSON into the struct that message points to.
func Unmarshal(data []byte, message any) error {
	return decode(data, reflect.ValueOf(message).Elem())
}

func decode(data json.RawMessage, target reflect.Value) error {
	if string(data) == "null" {
		return nil
	}
	switch target.Type() {
	case timeType, bytesType, reflect.TypeFor[json.RawMessage]():
		return json.Unmarshal(data, target.Addr().Interface())
	case durationType:
		duration, err := time.ParseDuration(string(bytes.Trim(data, `"`)))
		target.SetInt(int64(duration))
		return err
	}
	switch target.Kind() {
	case reflect.Pointer:
		target.Set(reflect.New(target.Type().Elem()))
		return decode(data, target.Elem())
	case reflect.Slice:
		return decodeList(data, target)
	case reflect.Struct:
		return decodeStruct(data, target)
	case reflect.Int64, reflect.Uint64:
		data = bytes.Trim(data, `"`)
	}
	return json.Unmarshal(data, target.Addr().Interface())
}

func decodeList(data json.RawMessage, target reflect.Value) error {
	var items []json.RawMessage
	if err := json.Unmarshal(data, &items); err != nil {
		return err
	}
	target.Set(reflect.MakeSlice(target.Type(), len(items), len(items)))
	for i, item := range items {
		if err := decode(item, target.Index(i)); err != nil {
			return fmt.Errorf("item %d: %w", i, err)
		}
	}
	return nil
}

func decodeStruct(data json.RawMessage, target reflect.Value) error {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(data, &members); err != nil {
		return err
	}
	for name, field := range Fields(target.Type()) {
		member, ok := members[name]
		if !ok {
			continue
		}
		if err := decode(member, target.FieldByIndex(field.Index)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}
