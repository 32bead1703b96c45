package protojson

import (
	"fmt"
	"reflect"
	"strings"
	"time"
)

// EachDuration visits the durations that a message sets, with paths like "tasks[3].delay".
func EachDuration(message any, visit func(path string, d time.Duration)) {
	eachDuration("", reflect.ValueOf(message), visit)
}

func eachDuration(path string, value reflect.Value, visit func(string, time.Duration)) {
	if !value.IsValid() || value.IsZero() || value.Type() == bytesType {
		return
	}
	if value.Type() == durationType {
		visit(strings.TrimPrefix(path, "."), time.Duration(value.Int()))
	}
	switch value.Kind() {
	case reflect.Pointer, reflect.Interface:
		eachDuration(path, value.Elem(), visit)
	case reflect.Map:
		for name, field := range value.Seq2() {
			eachDuration(path+"."+name.String(), field, visit)
		}
	case reflect.Slice:
		for i := range value.Len() {
			eachDuration(fmt.Sprintf("%s[%d]", path, i), value.Index(i), visit)
		}
	case reflect.Struct:
		for name, field := range Fields(value.Type()) {
			if member := value.FieldByIndex(field.Index); !member.IsZero() {
				eachDuration(path+"."+name, member, visit)
			}
		}
	}
}
