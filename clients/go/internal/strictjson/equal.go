// This file compares a value with what a worker would decode from its JSON. encoding/json changes
// some values without an error: it drops unexported fields, replaces bytes that are not UTF-8, and
// cannot tell a nil pointer from a pointer to nil.

package strictjson

import (
	"bytes"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"unicode/utf8"
)

// MarshalExactly is like Marshal, but also refuses a value that Unmarshal would not restore. These
// differences are allowed, because the type asks for them or no JSON could avoid them:
//
//   - A nil slice or map equals an empty one, and a time keeps its instant but not its zone's name.
//   - A field with the tag `json:"-"` is left out.
//   - An interface holds plain JSON data: [json.Number], []any and map[string]any.
//   - A type that decodes itself is trusted, unless it has a method Equal.
func MarshalExactly[T any](value T) ([]byte, *Mismatch) {
	return marshalExactly(reflect.ValueOf(&value))
}

func marshalExactly(pointer reflect.Value) ([]byte, *Mismatch) {
	data, mismatch := marshal(pointer)
	decoded := reflect.New(pointer.Type().Elem())
	if mismatch == nil {
		_, mismatch = unmarshal(data, decoded)
	}
	if mismatch == nil {
		mismatch = comparison{}.compare(pointer.Elem(), decoded.Elem(), "")
	}
	if mismatch != nil {
		return nil, mismatch
	}
	return data, nil
}

type comparison struct {
	// isInInterface is set for the parts of a value whose type the worker does not know.
	isInInterface bool
}

var (
	errNotUTF8       = errors.New("is not valid UTF-8, so JSON would change it: use []byte")
	errBecomesNil    = errors.New("would arrive as nil, because what it points to is omitted or sent as null")
	errArrivesQuoted = errors.New(`has the option "string" in an interface, and would arrive as text: give the interface's field that type`)
)

// compare finds the first part of sent that differs in decoded. Both have the same type.
func (c comparison) compare(sent, decoded reflect.Value, path string) *Mismatch {
	goType := sent.Type()
	switch kind := sent.Kind(); {
	case kind == reflect.Interface:
		return compareDynamic(sent, path)
	case kind == reflect.Pointer && sent.IsNil():
		return nil
	case kind == reflect.Pointer && decoded.IsNil():
		return &Mismatch{path, errBecomesNil}
	case kind == reflect.Pointer:
		return c.compare(sent.Elem(), decoded.Elem(), path)
	case c.isInInterface && needsItsType(goType):
		const format = "is a %v in an interface, and would arrive as plain JSON: give the field that type, or use json.RawMessage"
		return &Mismatch{path, fmt.Errorf(format, goType)}
	case kind == reflect.String && !hasCustomUnmarshaler(goType) && !utf8.ValidString(sent.String()):
		return &Mismatch{path, errNotUTF8}
	case hasCustomUnmarshaler(goType) && !embedsUnmarshaler(goType):
		if isEqualByMethod(sent, decoded) {
			return nil
		}
	case kind == reflect.Struct:
		return c.compareFields(sent, decoded, path)
	case isBytes(goType):
		if bytes.Equal(sent.Bytes(), decoded.Bytes()) {
			return nil
		}
	case kind == reflect.Slice || kind == reflect.Array || kind == reflect.Map:
		if sent.Len() == decoded.Len() {
			return c.compareItems(sent, decoded, path)
		}
	case sent.Comparable() && sent.Equal(decoded):
		return nil
	}
	return &Mismatch{path, fmt.Errorf("would change on its way, because JSON cannot hold this %v exactly", goType)}
}

// compareDynamic checks the value in an interface. The worker will see plain JSON data, which is
// complete if the value's own type could be restored from it.
func compareDynamic(holder reflect.Value, path string) *Mismatch {
	sent := holder.Elem()
	if !sent.IsValid() || !sent.CanInterface() {
		return nil
	}
	decoded := reflect.New(sent.Type())
	data, err := json.Marshal(sent.Interface())
	if err == nil {
		err = decode(data, decoded.Interface())
	}
	if err != nil {
		return &Mismatch{path, fmt.Errorf("is a %v in an interface, and cannot be read back: %w", sent.Type(), err)}
	}
	return comparison{isInInterface: true}.compare(sent, decoded.Elem(), path)
}

func (c comparison) compareItems(sent, decoded reflect.Value, path string) *Mismatch {
	if sent.Kind() != reflect.Map {
		for i := range sent.Len() {
			if mismatch := c.compare(sent.Index(i), decoded.Index(i), fmt.Sprintf("%s[%d]", path, i)); mismatch != nil {
				return mismatch
			}
		}
		return nil
	}
	// Keys are matched by their text, because a decoded time is not == to the original.
	decodedKeys := map[string]reflect.Value{}
	for _, key := range decoded.MapKeys() {
		decodedKeys[formatKey(key)] = key
	}
	for key, item := range sent.Seq2() {
		name := formatKey(key)
		match, isThere := decodedKeys[name]
		if !isThere || c.compare(key, match, path) != nil {
			return &Mismatch{path, fmt.Errorf("has the key %q, which JSON would change", name)}
		}
		if mismatch := c.compare(item, decoded.MapIndex(match), join(path, name)); mismatch != nil {
			return mismatch
		}
	}
	return nil
}

func formatKey(key reflect.Value) string {
	if key.Kind() == reflect.String {
		return key.String()
	}
	if marshaler, ok := key.Interface().(encoding.TextMarshaler); ok {
		text, _ := marshaler.MarshalText() // Marshal has already called it without an error.
		return string(text)
	}
	return fmt.Sprintf("%d", key.Interface())
}

// compareFields compares the fields that JSON carries, and requires all others to be zero.
func (c comparison) compareFields(sent, decoded reflect.Value, path string) *Mismatch {
	fields := listFields(sent.Type())
	if embedsUnmarshaler(sent.Type()) {
		fields = listOwnFields(sent.Type())
	}
	for _, field := range fields {
		before, err := sent.FieldByIndexErr(field.index)
		if err != nil {
			continue // The field belongs to an embedded pointer that is nil.
		}
		if c.isInInterface && field.isQuoted {
			return &Mismatch{join(path, field.name), errArrivesQuoted}
		}
		after, err := decoded.FieldByIndexErr(field.index)
		if err != nil {
			after = reflect.Zero(before.Type())
		}
		if mismatch := c.compare(before, after, join(path, field.name)); mismatch != nil {
			return mismatch
		}
	}
	return findDropped(sent, decoded, nil, fields, path)
}

// findDropped finds a field that has a value but is not among those sent. index is the position of
// value in the outermost struct, if value is embedded.
func findDropped(value, decoded reflect.Value, index []int, sent []field, path string) *Mismatch {
	// Messages that protoc has generated keep caches in unexported fields.
	if implements[interface{ ProtoMessage() }](value.Type()) {
		return nil
	}
	for i := range value.NumField() {
		declared, part, at := value.Type().Field(i), value.Field(i), append(slices.Clone(index), i)
		isSent := slices.ContainsFunc(sent, func(one field) bool { return slices.Equal(one.index, at) })
		switch {
		case isSent || part.IsZero() || declared.Tag.Get("json") == "-":
		case declared.Anonymous && pointee(declared.Type).Kind() == reflect.Struct:
			arrived := reflect.Indirect(decoded.Field(i))
			if !arrived.IsValid() {
				return &Mismatch{join(path, declared.Name), errBecomesNil}
			}
			if mismatch := findDropped(reflect.Indirect(part), arrived, at, sent, path); mismatch != nil {
				return mismatch
			}
		case declared.IsExported():
			return &Mismatch{join(path, declared.Name), errors.New("would be lost, because another field has its name in JSON: rename one")}
		default:
			return &Mismatch{join(path, declared.Name), errors.New("would be lost, because it is unexported: export it, or tag it `json:\"-\"`")}
		}
	}
	return nil
}

// embedsUnmarshaler reports whether a struct embeds a type that decodes itself, such as time.Time.
// Go then promotes that type's methods, which know nothing of the struct's other fields.
func embedsUnmarshaler(goType reflect.Type) bool {
	if goType.Kind() != reflect.Struct || !hasCustomUnmarshaler(goType) {
		return false
	}
	for declared := range goType.Fields() {
		if declared.Anonymous && hasCustomUnmarshaler(pointee(declared.Type)) {
			return true
		}
	}
	return false
}

// listOwnFields lists the fields of a struct without looking into the embedded ones.
func listOwnFields(goType reflect.Type) (fields []field) {
	for declared := range goType.Fields() {
		if (declared.IsExported() || declared.Anonymous) && declared.Tag.Get("json") != "-" {
			fields = append(fields, field{name: declared.Name, index: declared.Index})
		}
	}
	return fields
}

// isEqualByMethod calls sent.Equal(decoded). It returns true if there is no such method.
func isEqualByMethod(sent, decoded reflect.Value) bool {
	goType := sent.Type()
	signature := reflect.FuncOf([]reflect.Type{goType, goType}, []reflect.Type{reflect.TypeFor[bool]()}, false)
	method, ok := goType.MethodByName("Equal")
	if !ok || method.Type != signature || !sent.CanInterface() {
		return true
	}
	return method.Func.Call([]reflect.Value{sent, decoded})[0].Bool()
}

// needsItsType reports whether only the type says what a value's JSON means. For example, a time
// and a []byte are both sent as strings.
func needsItsType(goType reflect.Type) bool {
	return goType != reflect.TypeFor[json.RawMessage]() && (hasCustomUnmarshaler(goType) || isBytes(goType))
}

func isBytes(goType reflect.Type) bool {
	return goType.Kind() == reflect.Slice && goType.Elem().Kind() == reflect.Uint8
}
