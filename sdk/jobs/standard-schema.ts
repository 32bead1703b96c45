// The part of Standard Schema (standardschema.dev) that jobs use. zod, valibot and others implement
// it, so the client depends on none of them.

export interface StandardSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1
    readonly vendor: string
    readonly validate: (value: unknown) => Validation<Output> | Promise<Validation<Output>>
    /** Some libraries also implement Standard JSON Schema. */
    readonly jsonSchema?: { input(options: { readonly target: 'draft-2020-12' }): unknown }
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

export type Validation<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly Issue[] }

export interface Issue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/** The type that a schema accepts, before defaults and transforms are applied. */
export type InputOf<S extends StandardSchema> = NonNullable<S['~standard']['types']>['input']
export type OutputOf<S extends StandardSchema> = NonNullable<S['~standard']['types']>['output']

/** `AfterJson` stops at such a type. It would never finish if the type is a recursive list. */
type JsonValue =
  | string
  | number
  | boolean
  | null
  | undefined
  | readonly JsonValue[]
  | { readonly [key: string]: JsonValue }

/**
 * The type of a value after `JSON.stringify` and `JSON.parse`. For example, a Date becomes a
 * string, and a small bigint becomes a number.
 */
export type AfterJson<T> = T extends { toJSON(): infer Json }
  ? Json
  : T extends bigint
    ? number | bigint
    : T extends JsonValue | void
      ? T
      : T extends object
        ? { [Key in keyof T]: AfterJson<T[Key]> }
        : T

/**
 * T if it survives JSON unchanged. Otherwise it is a type that causes a compile error, because only
 * a schema can restore the value.
 */
export type KeptByJson<T> = [AfterJson<T>] extends [T]
  ? T
  : { readonly 'JSON changes this type, so the job needs a schema': never }

/** Gives a job the type of its input or output without a schema. Its fields are not checked. */
export function unchecked<T>(): StandardSchema<KeptByJson<T>, T> {
  const validate = (value: unknown): Validation<T> => ({ value: value as T })
  return { '~standard': { version: 1, vendor: 'schedd', validate } }
}

export const isUnchecked = (schema: StandardSchema): boolean =>
  schema['~standard'].vendor === 'schedd'

/**
 * Returns the JSON Schema of what a schema accepts, as text, or '' if its library has none. The
 * same code gives the same text in every process.
 */
export function toJsonSchema(schema: StandardSchema | undefined): string {
  // These options are zod's. Without them, one Date would keep it from describing the whole input.
  const libraryOptions = { unrepresentable: 'any' }
  const options = { target: 'draft-2020-12', libraryOptions } as const
  try {
    const described = schema?.['~standard'].jsonSchema?.input(options)
    return JSON.stringify(withoutDefaults(described)) ?? ''
  } catch {
    return ''
  }
}

/** The keywords whose values map names, which may well include `default`, to schemas. */
const namingKeywords = new Set(['properties', 'patternProperties', '$defs', 'definitions'])
/** The keywords whose values are data rather than schemas. */
const dataKeywords = new Set(['const', 'enum', 'examples'])

/**
 * Removes the keyword `default`. A library writes the result of a computed default there, such as
 * the time or the host's name, and nothing tells that from a constant.
 */
function withoutDefaults(node: unknown, isByName = false): unknown {
  if (Array.isArray(node)) return node.map((one) => withoutDefaults(one))
  if (typeof node !== 'object' || node === null) return node
  const entries = Object.entries(node).flatMap(([key, value]) => {
    if (isByName) return [[key, withoutDefaults(value)]]
    if (key === 'default') return []
    return [[key, dataKeywords.has(key) ? value : withoutDefaults(value, namingKeywords.has(key))]]
  })
  return Object.fromEntries(entries)
}
