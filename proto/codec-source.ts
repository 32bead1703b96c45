// Generates the source code of codec functions from reflected types. fast-codec.ts compiles it.

import protobuf from 'protobufjs'

/** How 64-bit integers and enums appear in objects. An unknown enum value is always a number. */
export type CodecMode = 'string' | 'number'

const longTypes: ReadonlySet<string> = new Set(['int64', 'uint64'])

/** The other scalar types of our schema, each with the code that coerces a value to it. */
const coercions: Readonly<Record<string, (name: string) => string>> = {
  string: (name) => `String(${name})`,
  bytes: (name) => `R.bytes(${name})`,
  bool: (name) => `Boolean(${name})`,
  double: (name) => `Number(${name})`,
  int32: (name) => `${name} | 0`,
  uint32: (name) => `${name} >>> 0`,
  fixed32: (name) => `${name} >>> 0`,
}

/** The state that all functions of one codec share. The function for `types[i]` is named `f<i>`. */
export interface Context {
  readonly types: readonly protobuf.Type[]
  readonly enums: readonly protobuf.Enum[]
  readonly mode: CodecMode
}

export function codecContext(type: protobuf.Type, mode: CodecMode): Context {
  const types = new Set([type])
  const enums = new Set<protobuf.Enum>()
  // The loop also visits the types that it adds.
  for (const each of types) {
    for (const { resolvedType } of each.fieldsArray) {
      if (resolvedType instanceof protobuf.Type) types.add(resolvedType)
      if (resolvedType instanceof protobuf.Enum) enums.add(resolvedType)
    }
  }
  return { types: [...types], enums: [...enums], mode }
}

/** Generates the lookup tables between the names and numbers of the codec's enums. */
export function enumTables({ enums }: Context): string {
  return enums
    .map((each, at) => {
      const names = JSON.stringify(each.valuesById)
      return `const names${at} = ${names}, numbers${at} = ${JSON.stringify(each.values)}`
    })
    .join('\n')
}

// --------------------------------------------------------------------------------------- decoding

export function decoderSource(type: protobuf.Type, context: Context): string {
  const { types, mode } = context
  const cases = type.fieldsArray.map((field) => decodeCases(field, context)).join('\n')
  return `function f${types.indexOf(type)}(r, end) {
const m = { ${initialFields(type, mode)} }
while (r.pos < end) {
const tag = r.uint32()
switch (tag) {
${cases}
default: R.skip(r, tag, end)
}
}
R.finished(r, end)
return m
}`
}

/** Generates a message's initial properties. All fields but oneof members get a default value. */
function initialFields(type: protobuf.Type, mode: CodecMode): string {
  return type.fieldsArray
    .filter((field) => field.partOf === null)
    .map((field) => `${JSON.stringify(field.name)}: ${initialValue(field, mode)}`)
    .join(', ')
}

function initialValue(field: protobuf.Field, mode: CodecMode): string {
  if (field.map) return '{}'
  if (field.repeated) return '[]'
  if (field.resolvedType instanceof protobuf.Enum) return enumZero(field.resolvedType, mode)
  if (field.resolvedType !== null) return 'null'
  if (field.type === 'string') return "''"
  if (field.type === 'bytes') return 'R.noBytes'
  if (field.type === 'bool') return 'false'
  return longTypes.has(field.type) && mode === 'string' ? "'0'" : '0'
}

function enumZero(type: protobuf.Enum, mode: CodecMode): string {
  return mode === 'string' ? JSON.stringify(type.valuesById[0]) : '0'
}

function decodeCases(field: protobuf.Field, context: Context): string {
  if (field instanceof protobuf.MapField) return decodeMap(field)
  const value = readValue(field, context)
  const target = `m.${field.name}`
  if (!field.repeated) {
    return `case ${computeTag(field)}: ${oneofLine(field)}${target} = ${value}; break`
  }
  const single = `case ${computeTag(field)}: ${target}.push(${value}); break`
  if (!isPackable(field)) return single
  const packed = (field.id << 3) | 2
  return `${single}
case ${packed}: { const e = R.end(r); while (r.pos < e) ${target}.push(${value}); break }`
}

/**
 * Generates the code that clears a oneof's previous member, since the last one received wins. As in
 * proto-loader, a property with the oneof's name says which member is set.
 */
function oneofLine(field: protobuf.Field): string {
  if (field.partOf === null) return ''
  const { name } = field.partOf
  const text = JSON.stringify(field.name)
  return `if (m.${name} !== undefined && m.${name} !== ${text}) delete m[m.${name}]
m.${name} = ${text}; `
}

function decodeMap(field: protobuf.MapField): string {
  if (field.keyType !== 'string' || field.type !== 'string') {
    throw new TypeError(`map ${field.fullName}: only map<string, string> is supported`)
  }
  return `case ${(field.id << 3) | 2}: {
const e = R.end(r)
    let k = '', v = ''
while (r.pos < e) {
const t = r.uint32()
if (t === 10) k = r.string()
      else if (t === 18) v = r.string()
else R.skip(r, t, e)
}
R.finished(r, e)
R.put(m.${field.name}, k, v)
break
}`
}

function readValue(field: protobuf.FieldBase, { types, enums, mode }: Context): string {
  const { resolvedType } = field
  if (resolvedType instanceof protobuf.Type) return `f${types.indexOf(resolvedType)}(r, R.end(r))`
  if (resolvedType instanceof protobuf.Enum) {
    if (mode === 'number') return 'r.int32()'
    return `R.enumName(names${enums.indexOf(resolvedType)}, r.int32())`
  }
  if (longTypes.has(field.type)) {
    const signed = field.type === 'int64'
    return mode === 'string' ? `R.longString(r, ${signed})` : `R.longNumber(r, ${signed})`
  }
  return `r.${field.type}()`
}

// --------------------------------------------------------------------------------------- encoding

export function encoderSource(type: protobuf.Type, context: Context): string {
  const lines = type.fieldsArray.map((field) => encodeLine(field, context)).join('\n')
  return `function f${context.types.indexOf(type)}(m, w) {
let v
${lines}
}`
}

function encodeLine(field: protobuf.Field, context: Context): string {
  const present = `(v = m.${field.name}) != null`
  if (field.map) {
    return `if (${present}) for (const k of Object.keys(v)) {
w.uint32(${(field.id << 3) | 2}).fork().uint32(10).string(k)
w.uint32(18).string(String(v[k])); w.ldelim()
}`
  }
  if (field.repeated) return `if (${present} && v.length > 0) { ${encodeRepeated(field, context)} }`
  const skipZero = field.partOf === null ? zeroTest(field) : ''
  const write = writeValue(field, 'v', context)
  return `if (${present}${skipZero}) { w.uint32(${computeTag(field)}); ${write} }`
}

function encodeRepeated(field: protobuf.Field, context: Context): string {
  const each = writeValue(field, 'x', context)
  if (!isPackable(field)) return `for (const x of v) { w.uint32(${computeTag(field)}); ${each} }`
  return `w.uint32(${(field.id << 3) | 2}).fork(); for (const x of v) { ${each} } w.ldelim()`
}

/** Generates the condition that skips a zero value. It is not used for oneof members. */
export function zeroTest(field: protobuf.Field): string {
  if (field.resolvedType instanceof protobuf.Enum) {
    return ` && v !== 0 && v !== ${JSON.stringify(field.resolvedType.valuesById[0])}`
  }
  if (field.resolvedType !== null) return ''
  if (field.type === 'string' || field.type === 'bytes') return ' && v.length > 0'
  if (field.type === 'bool') return ' && v !== false'
  if (field.type === 'double') return ' && !Object.is(v, 0)'
  return longTypes.has(field.type) ? ' && !R.isZeroLong(v)' : ' && v !== 0'
}

function writeValue(field: protobuf.Field, name: string, { types, enums }: Context): string {
  const { resolvedType } = field
  if (resolvedType instanceof protobuf.Type) {
    return `w.fork(); f${types.indexOf(resolvedType)}(${name}, w); w.ldelim()`
  }
  if (resolvedType instanceof protobuf.Enum) {
    return `w.int32(R.enumNumber(numbers${enums.indexOf(resolvedType)}, ${name}))`
  }
  if (longTypes.has(field.type)) return `R.writeLong(w, ${field.type === 'int64'}, ${name})`
  const coerce = coercions[field.type]
  if (coerce !== undefined) return `w.${field.type}(${coerce(name)})`
  throw new TypeError(`field ${field.fullName}: type ${field.type} is not supported`)
}

/** Everything can be packed that is not length-delimited. */
const isPackable = (field: protobuf.Field): boolean => wireType(field) !== 2

function computeTag(field: protobuf.Field): number {
  return (field.id << 3) | wireType(field)
}

export function wireType(field: protobuf.FieldBase): number {
  if (field.resolvedType instanceof protobuf.Enum) return 0
  if (field.resolvedType !== null) return 2
  return protobuf.types.basic[field.type as keyof typeof protobuf.types.basic]
}
