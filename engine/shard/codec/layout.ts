// Layouts: how an object is stored as a msgpack array, declared once for both directions.
// A field's position in the declaration is its position in the array, so it is a stored format:
// never reorder fields, only append optional ones. Readers ignore fields that they do not know.
// Values are not validated here: they come from this code, and checksums cover them.

import { compileFunction } from 'node:vm'
import { Packr } from 'msgpackr'
import { assert, AssertionFailure } from '#base/assert'

export const packr = new Packr({ useRecords: false, mapsAsObjects: false })

/** A command as it is stored in a log entry: `[code, ...fields]`. */
export type CommandFields = readonly [number, ...unknown[]]

export interface Codec<T, Stored = unknown> {
  readonly encode: (value: T) => Stored
  readonly decode: (stored: unknown) => T
}

export type Layout<T> = Codec<T, unknown[]>

interface Optional<T> {
  readonly codec: Codec<T>
  readonly placeholder: unknown
  readonly isPlaceholder: (stored: never, fields: readonly unknown[]) => boolean
}

/** One codec for each property of `T`, so that the compiler finds a forgotten one. */
export type Fields<T> = {
  readonly [K in keyof T]-?: object extends Pick<T, K> ? Optional<NonNullable<T[K]>> : Codec<T[K]>
}

const identity: Codec<unknown> = { encode: (value) => value, decode: (stored) => stored }

/** For values that msgpack stores as they are. */
export const verbatim = <T>(): Codec<T> => identity as Codec<T>
export const number = verbatim<number>()
export const text = verbatim<string>()
export const bytes = verbatim<Uint8Array>()
export const flag: Codec<boolean> = { encode: (on) => (on ? 1 : 0), decode: (bit) => bit === 1 }

/** A name, stored as its position in `names`. */
export function oneOf<T extends string>(names: readonly T[], what: string): Codec<T, number> {
  return {
    encode: (name) => names.indexOf(name),
    decode: (code) => {
      const name = names[code as number]
      if (name !== undefined) return name
      throw new AssertionFailure(`a stored ${what} is known: ${code as number}`)
    },
  }
}

export function listOf<T>(item: Codec<T>): Codec<readonly T[]> {
  if (item === identity) return verbatim()
  return {
    encode: (values) => values.map(item.encode),
    decode: (stored) => (stored as unknown[]).map(item.decode),
  }
}

/** A required property whose value may be undefined, which is stored as `none`. */
export function orNone<T>(codec: Codec<T>, none = 0): Codec<T | undefined> {
  return {
    encode: (value) => (value === undefined ? none : codec.encode(value)),
    decode: (stored) => (stored === none ? undefined : codec.decode(stored)),
  }
}

/**
 * An optional property. If it is absent, it is left off the end of the array, or stored as
 * `placeholder` when a later field is present. Without a placeholder, 0 fills the gap and is read
 * back as a value.
 */
export function optional<T>(
  codec: Codec<T>,
  placeholder?: unknown,
  isPlaceholder: Optional<T>['isPlaceholder'] = (stored) => stored === placeholder,
): Optional<T> {
  return { codec, placeholder: placeholder ?? 0, isPlaceholder }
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
 *     encode: (value) => [value.key, field1.encode(value.force)]
 *     decode: (stored) => ({ key: stored[0], force: field1.decode(stored[1]) })
 *
 * The source is built from the declared property names only, never from data.
 */
export function layout<T>(fields: NoInfer<Fields<T>>): Layout<T> {
  const declared = Object.values<object>(fields as Record<string, object>)
  const parts = Object.keys(fields).map((name, at) => sourceOf(name, at, declared[at] as object))
  const tailFrom = parts.findLastIndex((part) => !part.isOptional) + 1
  const tail = parts.slice(tailFrom).map(({ write }, at, all) => {
    const isNeeded = all.slice(at).map(({ name }) => `value.${name} !== undefined`)
    return `if (${isNeeded.join(' || ')}) stored.push(${write})`
  })
  const head = parts.slice(0, tailFrom).map((part) => part.write)
  const required = parts.filter((part) => !part.isOptional).map((part) => part.read)
  const optionals = parts.filter((part) => part.isOptional).map((part) => part.read)
  const source = `
    const [${parts.map((_, at) => `field${at}`).join()}] = declared
    return {
      encode(value) { const stored = [${head.join()}]; ${tail.join(';')}; return stored },
      decode(stored) { const value = { ${required.join()} }; ${optionals.join(';')}; return value },
    }`
  const build = compileFunction(source, ['declared']) as (declared: unknown) => Layout<T>
  return build(declared)
}

/** The source code that writes and reads one field. */
function sourceOf(name: string, at: number, declared: object) {
  const [field, value, stored] = [`field${at}`, `value.${name}`, `stored[${at}]`]
  if ('codec' in declared) {
    const isPresent = `${stored} !== undefined && !${field}.isPlaceholder(${stored}, stored)`
    const write = `${value} === undefined ? ${field}.placeholder : ${field}.codec.encode(${value})`
    const read = `if (${isPresent}) ${value} = ${field}.codec.decode(${stored})`
    return { name, isOptional: true, write, read }
  }
  const write = declared === identity ? value : `${field}.encode(${value})`
  const read = declared === identity ? stored : `${field}.decode(${stored})`
  return { name, isOptional: false, write, read: `${name}: ${read}` }
}
