// A layout declares how an object is stored as a msgpack array, once for both encoding and
// decoding. A field's position in the declaration is its position in the array, so it is a stored
// format: never reorder fields, and append only optional ones. Readers ignore fields that they do
// not know. Values are not validated here, because they come from this code and checksums cover
// them.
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
  /**
   * Returns the feature levels of all optional fields in a stored value, where level n is bit n.
   */
  readonly levelsIn: (stored: unknown) => number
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
  /**
   * Explains for the manual how the record is stored, if it is not simply an array of its fields.
   */
  readonly note?: string
}

export type Described = Pick<Codec<unknown>, 'shape'>
export type Field = Described & Partial<Pick<Optional<unknown>, 'optional'>>
export type Layout<T> = Codec<T, unknown[]> & { readonly shape: RecordShape }

export interface Introduction {
  /** The feature level that introduced the field, or 0 if it predates the first release. */
  readonly since: number
  /**
   * If true, the field is removed from commands while the cluster is below that level. Otherwise
   * such commands are refused, which is the right choice if the command would do something other
   * than what was asked without the field.
   */
  readonly isDroppable?: true
}

interface Presence extends Introduction {
  /**
   * The placeholder that is stored for an absent value if a later field is present. The default is
   * nil.
   */
  readonly none?: unknown
  readonly isNone?: (stored: never, fields: readonly unknown[]) => boolean
  /** Stores the flag as this bit of a number that it shares with the adjacent flags. */
  readonly bit?: number
}

export type Optional<T> = Omit<Codec<T>, 'encode'> & {
  readonly encodePresent: Codec<T>['encode']
  readonly optional: Presence
}

/** One codec for each property of `T`, so that the compiler finds a forgotten one. */
export type Fields<T> = {
  readonly [K in keyof T]-?: object extends Pick<T, K> ? Optional<NonNullable<T[K]>> : Codec<T[K]>
}

const same = <T>(value: unknown): T => value as T
const noLevels = (): number => 0

/** Creates a codec for values that msgpack stores as they are. */
export const verbatim = <T>(shape: Shape = { type: 'plain' }): Codec<T> => {
  return { encode: same, decode: same, levelsIn: noLevels, shape }
}
export const number = verbatim<number>()
export const text = verbatim<string>()
export const bytes = verbatim<Uint8Array>()
export const flag: Codec<boolean> = {
  encode: (on) => (on ? 1 : 0),
  decode: (stored) => stored === 1,
  levelsIn: noLevels,
  shape: { type: 'flag' },
}

/** Creates a codec that stores a name as its position in `names`. */
export function oneOf<T extends string>(names: readonly T[], what: string): Codec<T, number> {
  return {
    encode: (name) => names.indexOf(name),
    decode: (code) => {
      const name = names[code as number]
      if (name !== undefined) return name
      throw new AssertionFailure(`a stored ${what} is known: ${code as number}`)
    },
    levelsIn: noLevels,
    shape: { type: 'oneOf', names, what },
  }
}

/**
 * All empty lists share this array. Most lists are empty, and each would take 32 bytes of the heap.
 */
const noItems: readonly never[] = []

export function listOf<T>(item: Codec<T>): Codec<readonly T[]> {
  const shape = { type: 'list', item } as const
  if (item.encode === same) return verbatim(shape)
  const addLevels = (levels: number, one: unknown): number => levels | item.levelsIn(one)
  return {
    encode: (values) => values.map(item.encode),
    decode: (stored) => {
      const items = stored as unknown[]
      return items.length === 0 ? noItems : items.map(item.decode)
    },
    levelsIn: (stored) => (stored as unknown[]).reduce(addLevels, 0),
    shape,
  }
}

/** A required property whose value may be undefined, which is stored as `none`. */
export function orNone<T>(item: Codec<T>, none = 0): Codec<T | undefined> {
  return {
    encode: (value) => (value === undefined ? none : item.encode(value)),
    decode: (stored) => (stored === none ? undefined : item.decode(stored)),
    levelsIn: (stored) => (stored === none ? 0 : item.levelsIn(stored)),
    shape: { type: 'orNone', item, none },
  }
}

/** Refers to a codec lazily, so that a record can contain itself. */
export function declaredBelow<T>(codec: () => Codec<T>): Codec<T> {
  return {
    encode: (value) => codec().encode(value),
    decode: (stored) => codec().decode(stored),
    levelsIn: (stored) => codec().levelsIn(stored),
    get shape() {
      return codec().shape
    },
  }
}

/** An optional property. If it and all later ones are absent, it is left off the array. */
export function optional<T>(codec: Codec<T>, presence: Presence): Optional<T> {
  assert(presence.since < 31, 'a feature level is a bit of an integer')
  const { encode, ...rest } = codec
  return { ...rest, encodePresent: encode, optional: presence }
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
  const parts = groupFieldsByPosition(fields).map((names, at) =>
    generateFieldSource(fields, names, at),
  )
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
    levelsIn: (stored) => ${parts.map((part) => part.levels).join(' | ')},
  }`
  const scope = Object.fromEntries(Object.entries(fields).map(([name, one]) => [`$${name}`, one]))
  return { ...compile<Layout<T>>(source, scope), shape: { type: 'record', fields } }
}

/** Runs source code that is built from declared names only, never from data. */
export function compile<T>(source: string, scope: Readonly<Record<string, unknown>>): T {
  const constants = `const { ${Object.keys(scope).join()} } = scope;`
  return (compileFunction(constants + source, ['scope']) as (scope: unknown) => T)(scope)
}

/**
 * Lists the field names at each position of the array. Flags that are stored as bits share a
 * position.
 */
export function groupFieldsByPosition(fields: RecordShape['fields']): string[][] {
  const positions: string[][] = []
  for (const [name, field] of Object.entries(fields)) {
    if ((field.optional?.bit ?? 1) === 1) positions.push([])
    positions.at(-1)?.push(name)
  }
  return positions
}

/** Generates the source code that writes and reads one position, and finds its feature levels. */
function generateFieldSource(fields: RecordShape['fields'], names: readonly string[], at: number) {
  const [name = ''] = names
  const declared = fields[name] as Field & Partial<Codec<unknown>>
  const [field, value, stored] = [`$${name}`, `value.${name}`, `stored[${at}]`]
  const isVerbatim = declared.decode === same
  const decoded = isVerbatim ? stored : `${field}.decode(${stored})`
  const within = declared.levelsIn === noLevels ? '0' : `${field}.levelsIn(${stored})`
  if (declared.optional === undefined) {
    const write = isVerbatim ? value : `${field}.encode(${value})`
    return { write, read: `${name}: ${decoded}`, levels: within }
  }
  if (declared.optional.bit !== undefined) {
    const bits = names.map((one) => ({
      of: `value.${one}`,
      ...(fields[one]?.optional as Presence),
    }))
    return {
      isPresent: bits.map(({ of }) => `${of} === true`).join(' || '),
      write: bits.map(({ of, bit }) => `(${of} === true ? ${bit} : 0)`).join(' | '),
      read: bits.map(({ of, bit }) => `if (${stored} & ${bit}) ${of} = true`).join(';'),
      levels: bits.map(({ bit, since }) => `(${stored} & ${bit} ? ${1 << since} : 0)`).join(' | '),
    }
  }
  const none = JSON.stringify(declared.optional.none ?? null)
  const isNone = declared.optional.isNone
    ? `${field}.optional.isNone(${stored}, stored)`
    : `${stored} === ${none}`
  const isStored = `${stored} !== undefined && !(${isNone})`
  return {
    isPresent: `${value} !== undefined`,
    write: `${value} === undefined ? ${none} : ${field}.encodePresent(${value})`,
    read: `if (${isStored}) ${value} = ${decoded}`,
    levels: `(${isStored} ? ${1 << declared.optional.since} | ${within} : 0)`,
  }
}

/** Compiles a comparison by `===` of these properties, which may be paths such as `a.b`. */
export function compileEquality<T>(paths: readonly string[]): (a: T, b: T) => boolean {
  const tests = paths.map((path) => `a.${path} === b.${path}`)
  return compile(`return (a, b) => a === b || (${tests.join(' && ')})`, {})
}
