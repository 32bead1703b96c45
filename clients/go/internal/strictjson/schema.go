// This file describes a Go type as a JSON Schema.

package strictjson

import (
	"encoding/json"
	"reflect"
	"slices"
	"time"
)

// schemaNodesMax keeps a schema near the 16 KiB that a server stores, and bounds the work for types
// that refer to each other. The parts beyond it are described as "any value".
const schemaNodesMax = 300

type schema = map[string]any

// Schema returns a JSON Schema that accepts what Marshal writes for goType. It does not express the
// rules of Validate methods and custom unmarshalers. Equal types give equal text.
func Schema(goType reflect.Type) string {
	text, _ := json.Marshal((&schemaBuilder{}).build(goType, nil)) // A schema is plain data.
	return string(text)
}

type schemaBuilder struct{ nodeCount int }

// build describes goType. outer lists the types that contain it, to stop at a cycle.
func (b *schemaBuilder) build(goType reflect.Type, outer []reflect.Type) schema {
	if b.nodeCount++; b.nodeCount > schemaNodesMax || slices.Contains(outer, goType) {
		return schema{}
	}
	outer = append(outer, goType)
	switch kind, zero := goType.Kind(), reflect.Zero(goType); {
	case kind == reflect.Pointer:
		inner := b.build(goType.Elem(), outer)
		if name, ok := inner["type"].(string); ok {
			inner["type"] = []string{name, "null"}
		}
		return inner
	case goType == reflect.TypeFor[time.Time]():
		return schema{"type": "string", "format": "date-time"}
	case hasCustomUnmarshaler(goType):
	case zero.CanFloat() || goType == reflect.TypeFor[json.Number]():
		return schema{"type": "number"}
	case zero.CanInt() || zero.CanUint():
		return schema{"type": "integer"}
	case kind == reflect.Bool:
		return schema{"type": "boolean"}
	case kind == reflect.String:
		return schema{"type": "string"}
	case isBytes(goType):
		return schema{"type": "string", "contentEncoding": "base64"}
	case kind == reflect.Slice:
		return schema{"type": "array", "items": b.build(goType.Elem(), outer)}
	case kind == reflect.Array:
		return schema{"type": "array", "items": b.build(goType.Elem(), outer), "minItems": goType.Len(), "maxItems": goType.Len()}
	case kind == reflect.Map:
		return schema{"type": "object", "additionalProperties": b.build(goType.Elem(), outer)}
	case kind == reflect.Struct:
		return b.buildObject(goType, outer)
	}
	return schema{}
}

func (b *schemaBuilder) buildObject(goType reflect.Type, outer []reflect.Type) schema {
	properties, required := schema{}, []string{}
	for _, field := range listFields(goType) {
		if field.isQuoted {
			properties[field.name] = schema{}
		} else {
			properties[field.name] = b.build(field.goType, outer)
		}
		if !field.isOptional {
			required = append(required, field.name)
		}
	}
	return schema{"type": "object", "properties": properties, "required": required}
}
