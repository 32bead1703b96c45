// This file lists the fields of a struct by the same rules as encoding/json.

package strictjson

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"sync"
)

type field struct {
	name   string
	index  []int
	goType reflect.Type
	// isQuoted is set if the field's tag has the option "string".
	isTagged, isOptional, isQuoted bool
}

var knownFields sync.Map

func listFields(goType reflect.Type) []field {
	if known, ok := knownFields.Load(goType); ok {
		return known.([]field)
	}
	all := collectFields(goType, field{}, nil)
	var fields []field
	for i, one := range all {
		// If two fields have the same name, the less deeply embedded one wins, and then the tagged
		// one. In a tie, both are dropped.
		isHidden := false
		for j, other := range all {
			isHidden = isHidden || i != j && other.name == one.name && other.rank() <= one.rank()
		}
		if !isHidden {
			fields = append(fields, one)
		}
	}
	knownFields.Store(goType, fields)
	return fields
}

func (f field) rank() int {
	if f.isTagged {
		return 2*len(f.index) - 1
	}
	return 2 * len(f.index)
}

// collectFields returns all fields, including those of embedded structs. outer lists the types that
// embed goType, to stop at a cycle.
func collectFields(goType reflect.Type, parent field, outer []reflect.Type) (fields []field) {
	if slices.Contains(outer, goType) {
		return nil
	}
	for i := range goType.NumField() {
		declared := goType.Field(i)
		tag := strings.Split(declared.Tag.Get("json"), ",")
		name, options := tag[0], tag[1:]
		isOmitted := slices.Contains(options, "omitempty") || slices.Contains(options, "omitzero")
		one := field{
			name:       cmp.Or(name, declared.Name),
			index:      append(slices.Clone(parent.index), i),
			goType:     declared.Type,
			isTagged:   name != "",
			isOptional: parent.isOptional || isOmitted || declared.Type.Kind() == reflect.Pointer,
			isQuoted:   slices.Contains(options, "string"),
		}
		isEmbedded := declared.Anonymous && pointee(declared.Type).Kind() == reflect.Struct
		switch {
		case name == "-" && len(options) == 0:
		case isEmbedded && name == "":
			fields = append(fields, collectFields(pointee(declared.Type), one, append(outer, goType))...)
		case isEmbedded || declared.IsExported():
			fields = append(fields, one)
		}
	}
	return fields
}
