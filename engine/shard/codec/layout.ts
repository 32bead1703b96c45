// Layouts: how an object is stored as a msgpack array, declared once for both directions.
// A field's position in the declaration is its position in the array, so it is a stored format:
// never reorder fields, only append optional ones. Readers ignore fields that they do not know.
// Values are not validated here: they come from this code, and checksums cover them.
//
// Each codec also describes itself. The packed forms (packed-layout.ts), the commands for older
// nodes (downgrade.ts) and the manual's tables are derived from these shapes.

import { compileFunction } from 'node:vm'
import { Packr } from 'msgpackr'
import { assert, AssertionFailure } from '#base/assert'

export const packr = new Packr({ useRecords: false, mapsAsObjects: false })

export interface Codec<T, Stored = unknown> {
  readonly encode: (value: T) => Stored
  readonly decode: (stored: unknown) => T
  readonly shape: Shape
}

export type Shape =
  | { readonly type: 'plain' | 'flag' }
  | { readonly type: 'constant'; readonly value: string }
  | { readonly type: 'oneOf'; readonly names: readonly string[]; readonly what: string }
  | { readonly type: 'list'; readonly item: Described }
  | { readonly type: 'orNone'; readonly item: Described; readonly none: number }
  | { readonly type: 'union'; readonly byType: Readonly<Record<string, Described>> }
  | RecordShape

export interface RecordShape {
  readonly type: 'record'
  readonly fields: Readonly<Record<string, Field>>
  /** Replaces a value that was read by an equal one that many records share. */
  readonly intern?: (value: never) => unknown
  /** For the manual: how it is stored, if not simply as the array of its fields. */
  readonly note?: string
}

export type Described = Pick<Codec<unknown>, 'shape'>
export type Field = Described & Partial<Pick<Optional<unknown>, 'optional'>>
export type Layout<T> = Codec<T, unknown[]> & { readonly shape: RecordShape }

export interface Introduction {
  /** The feature level that brought it; 0: it is older than the first release. */
  readonly since: number
  /**
   * Below that level, a command is proposed without the field. Otherwise it is refused, which is
   * right whenever it would then do something else than was asked.
   */
  readonly isDroppable?: true
}

interface Presence extends Introduction {
  /** Stored for an absent value when a later field is present. Default: nil. */
  readonly none?: unknown
  readonly isNone?: (stored: never, fields: readonly unknown[]) => boolean
  /** It is this bit of a number, which the bits declared next to it share. */
  readonly bit?: number
}

type Optional<T> = Omit<Codec<T>, 'encode'> & {
  readonly encodePresent: Codec<T>['encode']
  readonly optional: Presence
}

/** One codec for each property of `T`, so that the compiler finds a forgotten one. */
export type Fields<T> = {
  readonly [K in keyof T]-?: object extends Pick<T, K> ? Optional<NonNullable<T[K]>> : Codec<T[K]>
}

const same = <T>(value: unknown): T => value as T

/** For values that msgpack stores as they are. */
export const verbatim = <T>(shape: Shape = { type: 'plain' }): Codec<T> => {
  return { encode: same, decode: same, shape }
}
export const number = verbatim<number>()
export const text = verbatim<string>()
export const bytes = verbatim<Uint8Array>()
export const flag: Codec<boolean> = {
  encode: (on) => (on ? 1 : 0),
  decode: (stored) => stored === 1,
  shape: { type: 'flag' },
}

/** A name, stored as its position in `names`. */
export function oneOf<T extends string>(names: readonly T[], what: string): Codec<T, number> {
  return {
    encode: (name) => names.indexOf(name),
    decode: (code) => {
      const name = names[code as number]
      if (name !== undefined) return name
      throw new AssertionFailure(`a stored ${what} is known: ${code as number}`)
    },
    shape: { type: 'oneOf', names, what },
  }
}

export function listOf<T>(item: Codec<T>): Codec<readonly T[]> {
  const shape = { type: 'list', item } as const
  if (item.encode === same) return verbatim(shape)
  return {
    encode: (values) => values.map(item.encode),
    decode: (stored) => (stored as unknown[]).map(item.decode),
    shape,
  }
}

/** A required property whose value may be undefined, which is stored as `none`. */
export function orNone<T>(item: Codec<T>, none = 0): Codec<T | undefined> {
  return {
    encode: (value) => (value === undefined ? none : item.encode(value)),
    decode: (stored) => (stored === none ? undefined : item.decode(stored)),
    shape: { type: 'orNone', item, none },
  }
}

/** For a record that contains itself. */
export function declaredBelow<T>(codec: () => Codec<T>): Codec<T> {
  return {
    encode: (value) => codec().encode(value),
    decode: (stored) => codec().decode(stored),
    get shape() {
      return codec().shape
    },
  }
}

/** An optional property. If it and all later ones are absent, it is left off the array. */
export function optional<T>(codec: Codec<T>, presence: Presence): Optional<T> {
  const { encode, decode, shape } = codec
  return { encodePresent: encode, decode, shape, optional: presence }
}

/**
 * The layout of a stored record or a part of one. Its field count is asserted once, at startup, so
 * that a format cannot grow or shrink by accident.
 */
export function recordLayout<T>(fieldCount: number, fields: NoInfer<Fields<T>>): Layout<T> {
  const names = Object.keys(fields)
  assert(names.length === fieldCount, `a stored record has ${fieldCount} fields`, () => names)
  return layout<T>(fields)
}

/**
 * Every task passes through several layouts, so each is compiled to straight-line code instead of
 * looping over its fields. `{ key: text, force: flag }` becomes, in effect:
 *
 *     encode: (value) => [value.key, force.encode(value.force)]
 *     decode: (stored) => ({ key: stored[0], force: force.decode(stored[1]) })
 */
export function layout<T>(declared: NoInfer<Fields<T>>): Layout<T> {
  const fields = declared as RecordShape['fields']
  const parts = positionsOf(fields).map((names, at) => sourceOf(fields, names, at))
  const tailFrom = parts.findLastIndex((part) => part.isPresent === undefined) + 1
  const tail = parts.slice(tailFrom).map(({ write }, at, all) => {
    const isNeeded = all.slice(at).map((part) => part.isPresent)
    return `if (${isNeeded.join(' || ')}) stored.push(${write})`
  })
  const head = parts.slice(0, tailFrom).map((part) => part.write)
  const required = parts.filter((part) => !part.isPresent).map((part) => part.read)
  const optionals = parts.filter((part) => part.isPresent).map((part) => part.read)
  const source = `return {
    encode(value) { const stored = [${head.join()}]; ${tail.join(';')}; return stored },
    decode(stored) { const value = { ${required.join()} }; ${optionals.join(';')}; return value },
  }`
  const scope = Object.fromEntries(Object.entries(fields).map(([name, one]) => [`$${name}`, one]))
  const { encode, decode } = compile<Layout<T>>(source, scope)
  return { encode, decode, shape: { type: 'record', fields } }
}

/** Runs source code that is built from declared names only, never from data. */
export function compile<T>(source: string, scope: Readonly<Record<string, unknown>>): T {
  const constants = `const { ${Object.keys(scope).join()} } = scope;`
  return (compileFunction(constants + source, ['scope']) as (scope: unknown) => T)(scope)
}

/** The names at each position of the array: one, or those of several bits. */
export function positionsOf(fields: RecordShape['fields']): string[][] {
  const positions: string[][] = []
  for (const [name, field] of Object.entries(fields)) {
    if ((field.optional?.bit ?? 1) === 1) positions.push([])
    positions.at(-1)?.push(name)
  }
  return positions
}

/** The source code that writes and reads one position. */
function sourceOf(fields: RecordShape['fields'], names: readonly string[], at: number) {
  const [name = ''] = names
  const declared = fields[name] as Field & Partial<Codec<unknown>>
  const [field, value, stored] = [`$${name}`, `value.${name}`, `stored[${at}]`]
  const isVerbatim = declared.decode === same
  const decoded = isVerbatim ? stored : `${field}.decode(${stored})`
  if (declared.optional === undefined) {
    return { write: isVerbatim ? value : `${field}.encode(${value})`, read: `${name}: ${decoded}` }
  }
  if (declared.optional.bit !== undefined) {
    const bits = names.map((one) => [`value.${one}`, fields[one]?.optional?.bit] as const)
    return {
      isPresent: bits.map(([one]) => `${one} === true`).join(' || '),
      write: bits.map(([one, bit]) => `(${one} === true ? ${bit} : 0)`).join(' | '),
      read: bits.map(([one, bit]) => `if (${stored} & ${bit}) ${one} = true`).join(';'),
    }
  }
  const none = JSON.stringify(declared.optional.none ?? null)
  const isNone = declared.optional.isNone
    ? `${field}.optional.isNone(${stored}, stored)`
    : `${stored} === ${none}`
  return {
    isPresent: `${value} !== undefined`,
    write: `${value} === undefined ? ${none} : ${field}.encodePresent(${value})`,
    read: `if (${stored} !== undefined && !(${isNone})) ${value} = ${decoded}`,
  }
}

/** Compiles a comparison by `===` of these properties, which may be paths such as `a.b`. */
export function sameIn<T>(paths: readonly string[]): (a: T, b: T) => boolean {
  const tests = paths.map((path) => `a.${path} === b.${path}`)
  return compile(`return (a, b) => a === b || (${tests.join(' && ')})`, {})
}

/** The codecs and fields directly within a shape. */
export function partsOf(shape: Shape): Field[] {
  if (shape.type === 'record') return Object.values(shape.fields)
  if (shape.type === 'union') return Object.values(shape.byType)
  return 'item' in shape ? [shape.item] : []
}
