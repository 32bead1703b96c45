// Package arbitrary generates Go types and values for property-based tests, and says what it means
// for two values to be equal. It shares no code with the checks that it tests.
package arbitrary

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unsafe"
)

// Source generates types and values from one seed.
type Source struct {
	*rand.Rand
	// IsTame leaves out everything that JSON cannot carry.
	IsTame bool
}

// Seeds returns count seeds. They begin at SEED, if that is set.
func Seeds(count int) (seeds []uint64) {
	first, _ := strconv.ParseUint(os.Getenv("SEED"), 10, 64)
	for i := range uint64(count) {
		seeds = append(seeds, first+i)
	}
	return seeds
}

// New returns the source for a seed. Every third one is tame.
func New(seed uint64) Source { return Source{rand.New(rand.NewPCG(seed, 0)), seed%3 == 0} }

// pick chooses a tame option or, now and then, a wild one.
func pick[T any](s Source, tame []T, wild ...T) T {
	if !s.IsTame && len(wild) > 0 && s.IntN(6) == 0 {
		return wild[s.IntN(len(wild))]
	}
	return tame[s.IntN(len(tame))]
}

// stamped gets the JSON methods of time.Time, which drop Note.
type stamped struct {
	time.Time
	Note string
}

// Left and Right hide each other's field when a struct embeds both.
type (
	Left  struct{ Name string }
	Right struct{ Name string }
	both  struct {
		Left
		*Right
		Size int
	}
)

var (
	tameLeaves = listTypes(false, 0, int8(0), int64(0), uint64(0), float32(0), 0.0, "", []byte{}, time.Time{}, time.Second, Left{})
	wildLeaves = append(listTypes(1i, make(chan int), func() {}, stamped{}, both{}), reflect.TypeFor[error]())
)

func listTypes(examples ...any) (types []reflect.Type) {
	for _, example := range examples {
		types = append(types, reflect.TypeOf(example))
	}
	return types
}

// Type returns a type with up to depth levels.
func (s Source) Type(depth int) reflect.Type {
	if depth == 0 {
		return pick(s, tameLeaves, wildLeaves...)
	}
	switch inner := s.Type(s.IntN(depth)); s.IntN(8) {
	case 0:
		if s.IsTame {
			inner = s.Type(0)
		}
		return reflect.PointerTo(inner)
	case 1:
		return reflect.SliceOf(inner)
	case 2:
		return reflect.ArrayOf(s.IntN(3), inner)
	case 3:
		return reflect.MapOf(pick(s, listTypes("", 0), listTypes(time.Time{}, 0.5)...), inner)
	case 4:
		return reflect.TypeFor[any]()
	}
	fields := make([]reflect.StructField, s.IntN(4))
	for i := range fields {
		tag := pick(s, []string{"", fmt.Sprint("f", i), ",omitempty", ",omitzero"}, "same", "SAME,omitempty", ",string")
		fields[i] = reflect.StructField{Name: fmt.Sprint(pick(s, []string{"F"}, "f"), i), Type: s.Type(depth - 1), Tag: reflect.StructTag(`json:"` + tag + `"`)}
		if fields[i].Name[0] == 'f' {
			fields[i].PkgPath = "arbitrary"
		}
	}
	return reflect.StructOf(fields)
}

// Value returns a pointer to a value of the type.
func (s Source) Value(goType reflect.Type) reflect.Value {
	pointer := reflect.New(goType)
	s.fill(pointer.Elem())
	return pointer
}

func (s Source) fill(value reflect.Value) {
	value = expose(value)
	switch kind, goType := value.Kind(), value.Type(); {
	case s.IntN(8) == 0:
	case goType == reflect.TypeFor[time.Time]():
		zone := time.FixedZone("", pick(s, []int{0, 3600, -34200}, 3601))
		value.Set(reflect.ValueOf(time.Unix(pick(s, []int64{0, 2e9, -1e9}, 1e12), s.Int64N(1e9)).In(zone)))
	case kind == reflect.Bool:
		value.SetBool(true)
	case value.CanInt():
		value.SetInt(pick(s, []int64{-1, 7, 1<<53 + 1, math.MaxInt64, math.MinInt64}))
	case value.CanUint():
		value.SetUint(pick(s, []uint64{7, 1<<53 + 1, math.MaxUint64}))
	case value.CanFloat():
		value.SetFloat(pick(s, []float64{0.1, -3, 1e21, 5e-324, s.NormFloat64()}, math.NaN(), math.Inf(1)))
	case value.CanComplex():
		value.SetComplex(1i)
	case kind == reflect.String:
		value.SetString(pick(s, []string{"a", "null", "12", "<\"\\\x00\u2028>", "\uFFFD😀"}, "\xff", "a\xed\xa0\x80"))
	case goType == reflect.TypeFor[error]():
		value.Set(reflect.ValueOf(errors.New("lost")))
	case kind == reflect.Interface:
		plain := listTypes(false, 0, uint64(0), 0.0, "", []string{}, map[string]int{}, Left{})
		value.Set(s.Value(pick(s, plain, s.Type(0), s.Type(2))).Elem())
	case kind == reflect.Pointer:
		value.Set(s.Value(goType.Elem()))
		if s.IsTame && value.Elem().IsZero() {
			value.SetZero()
		}
	case kind == reflect.Slice || kind == reflect.Array:
		if kind == reflect.Slice {
			length := s.IntN(3)
			value.Set(reflect.MakeSlice(goType, length, length))
		}
		for i := range value.Len() {
			s.fill(value.Index(i))
		}
	case kind == reflect.Map:
		value.Set(reflect.MakeMap(goType))
		for range s.IntN(3) {
			value.SetMapIndex(s.Value(goType.Key()).Elem(), s.Value(goType.Elem()).Elem())
		}
	case kind == reflect.Struct:
		for _, field := range value.Fields() {
			s.fill(field)
		}
	}
}

// expose makes an addressable value usable even if it is an unexported field.
func expose(value reflect.Value) reflect.Value {
	return reflect.NewAt(value.Type(), unsafe.Pointer(value.UnsafeAddr())).Elem()
}

// Dump returns a text that is the same for two values exactly if a job should treat them as equal.
// It takes a pointer to the value.
func Dump(pointer reflect.Value) string { return dump(pointer.Elem(), false) }

// dump ignores the types inside an interface, where a job gets plain JSON data.
func dump(value reflect.Value, isPlain bool) string {
	if !value.CanAddr() {
		copied := reflect.New(value.Type()).Elem()
		copied.Set(value)
		value = copied
	}
	value = expose(value)
	var parts []string
	switch kind := value.Kind(); {
	case isPlain && value.Type() == reflect.TypeFor[time.Time]() && value.IsZero(), isPlain && kind == reflect.Slice && value.Len() == 0:
		return "" // A struct may omit these, as it may omit other zero values.
	case value.Type() == reflect.TypeFor[time.Time]():
		return value.Interface().(time.Time).UTC().String()
	case value.Type() == reflect.TypeFor[[]byte]():
		return fmt.Sprintf("bytes %x", value.Bytes())
	case kind == reflect.Interface && value.IsNil(), kind == reflect.Pointer && value.IsNil() && isPlain:
		return "" // In plain data, a nil slice or map is null too.
	case kind == reflect.Interface:
		return dump(value.Elem(), true)
	case kind == reflect.Pointer && !value.IsNil() && !isPlain:
		return "&" + dump(value.Elem(), false)
	case kind == reflect.Pointer && isPlain:
		return dump(value.Elem(), true)
	case kind == reflect.Slice || kind == reflect.Array:
		for i := range value.Len() {
			parts = append(parts, dump(value.Index(i), isPlain))
		}
	case kind == reflect.Map:
		for key, item := range value.Seq2() {
			parts = append(parts, dump(key, isPlain)+":"+dump(item, isPlain))
		}
		slices.Sort(parts)
	case kind == reflect.Struct:
		for i := range value.NumField() {
			parts = append(parts, value.Type().Field(i).Name+":"+dump(value.Field(i), isPlain))
		}
	case isPlain && value.IsZero() && (kind == reflect.Chan || kind == reflect.Func || value.CanComplex()):
		// Only the option omitzero lets such a field through.
	default:
		return dumpLeaf(value)
	}
	if isPlain {
		return dumpLeaves(parts)
	}
	return "(" + strings.Join(parts, ",") + ")"
}

// dumpLeaves keeps only the sorted leaves that are not zero. In plain data, a struct's tags may
// have renamed, reordered or omitted its fields.
func dumpLeaves(parts []string) string {
	var leaves []string
	for _, part := range parts {
		for leaf := range strings.SplitSeq(part, "|") {
			if leaf = leaf[strings.LastIndex(leaf, ":")+1:]; !slices.Contains([]string{"", "false", "0", `""`}, leaf) {
				leaves = append(leaves, leaf)
			}
		}
	}
	slices.Sort(leaves)
	return strings.Join(leaves, "|")
}

func dumpLeaf(value reflect.Value) string {
	text := fmt.Sprintf("%#v", value.Interface())
	switch {
	case value.Type() == reflect.TypeFor[json.Number]():
		text = value.String()
	case value.CanInt():
		text = strconv.FormatInt(value.Int(), 10)
	case value.CanUint() || value.CanFloat():
		text = fmt.Sprint(value.Interface())
	case value.Kind() == reflect.Pointer:
		return "nil"
	default:
		return text
	}
	if number, ok := new(big.Rat).SetString(text); ok {
		return number.RatString()
	}
	return text
}
