// Compiles packed layouts, a binary form that is faster than msgpack for the common values of a
// record layout. A packing lists the layout's fields in the order of their bytes, and is compiled
// to straight-line code.
//   FORMAT-3. No field is lost in packing. A value with an optional field that the packing does
//       not list does not fit, and is stored as msgpack. An unlisted required one fails at startup.

import { assert, defined } from '#base/assert'
import type { PackedReader, PackedWriter } from './byte-cursor.ts'
import { compile, type Described, type Field, type Shape } from './layout.ts'

/** A property of `T`, or one up to two levels within it: `definition.retry.maxAgeMs`. */
type Path<T, Depth extends unknown[] = []> = Depth['length'] extends 3
  ? never
  : T extends readonly unknown[] | Uint8Array | string | number | boolean | undefined
    ? never
    : { [K in keyof T & string]-?: K | `${K}.${Path<T[K], [...Depth, K]>}` }[keyof T & string]

/**
 * How a field is written: by the `PackedWriter` method of that name, or as a list of texts or of
 * packed values. Two forms avoid allocating a string when reading. A `repeatedText` usually equals
 * the last one read, and an `expectedText` usually equals the context that is passed to `read`.
 */
type Form = 'byte' | 'number' | 'compact' | 'bytes' | TextForm | 'texts' | { packing: Declared }
type TextForm = 'text' | 'repeatedText' | 'expectedText'

export interface Packing<T, Context = never, Rest = unknown> {
  /**
   * The fields at fixed offsets after the `format` byte. For a list, this stores its length, which
   * otherwise precedes the list in the body.
   */
  readonly head?: { readonly [P in Path<T>]?: 'byte' | 'number' }
  readonly format?: number
  /**
   * The fields of a leading flag byte, from its lowest bit. A bit says that its field is true or
   * present.
   */
  readonly flags?: readonly Path<T>[]
  readonly body: { readonly [P in Path<T>]?: Form }
  /**
   * The fields that the caller stores itself. Each maps to a property of the object that `readRest`
   * returns after the body has been read.
   */
  readonly rest?: { readonly [P in Path<T>]?: keyof Rest }
  readonly readRest?: (from: PackedReader, context: Context) => Rest
  /**
   * If set, a value fits only if its strings are well-formed, so that it equals what is read back.
   */
  readonly isExact?: true
}

export interface Packed<T, Context = never> {
  readonly fits: (value: T) => boolean
  /**
   * Writes a value. A packing with a head begins a new record, and any other appends to the current
   * one.
   */
  readonly write: (out: PackedWriter, value: T) => void
  /** Reads a value. `from` must be positioned after the head. */
  readonly read: (from: PackedReader, context?: Context) => T
  readonly packing: Declared
  readonly headOffsets: Readonly<Record<string, number>>
  readonly headBytes: number
}

/** A `Packing` with its type parameters erased. */
export interface Declared {
  readonly head: Readonly<Record<string, 'byte' | 'number'>>
  readonly flags: readonly string[]
  readonly body: Readonly<Record<string, Form>>
  readonly rest: Readonly<Record<string, string>>
  readonly isExact?: true
}

export function compilePacking<T, Context = never, Rest = unknown>(
  { shape }: Described,
  declared: Packing<T, Context, Rest>,
): Packed<T, Context> {
  const packing = { head: {}, flags: [], body: {}, rest: {}, ...(declared as Partial<Declared>) }
  const code = new PackingSource(shape, packing)
  const { format, readRest } = declared
  const { headOffsets, headBytes } = code
  const hasHead = format !== undefined
  const value = code.generateObject(shape, '')
  const source = `let lastText = ''; return {
    fits: (value) => ${['true', ...code.conditions].join(' && ')},
    write(out, value) {
      ${hasHead ? `const head = out.begin(${headBytes}); head.setUint8(0, ${format})` : ''}
      ${code.writes.join('\n')}
    },
    read(from, context) {
      ${hasHead ? 'const head = from.view' : ''}
      ${code.reads.join('\n')}
      ${readRest ? 'const rest = readRest(from, context)' : ''}
      ${code.builds.join('\n')}
      return ${value}
    },
  }`
  const scope = { ...code.scope, readRest, readText, isWellFormed }
  const { fits, write, read } = compile<Packed<T, Context>>(source, scope)
  return { fits, write, read, packing, headOffsets, headBytes }
}

const readText = (from: PackedReader): string => from.text()
const isWellFormed = (text: string): boolean => text.isWellFormed()
const viewTypes = { byte: 'Uint8', number: 'Float64' } as const

/**
 * Generates the source code for one packing. The generated `read` stores each field in a constant,
 * and then builds the objects.
 */
class PackingSource {
  readonly writes: string[] = []
  readonly reads: string[] = []
  readonly builds: string[] = []
  readonly conditions: string[] = []
  readonly scope: Record<string, unknown> = {}
  readonly headOffsets: Record<string, number> = { format: 0 }
  headBytes = 1
  readonly #shape: Shape
  readonly #packing: Declared

  constructor(shape: Shape, packing: Declared) {
    this.#shape = shape
    this.#packing = packing
    for (const [path, form] of Object.entries(packing.head)) this.#addToHead(path, form)
    if (packing.flags.length > 0) this.#addFlags()
    for (const [path, form] of Object.entries(packing.body)) this.#addToBody(path, form)
  }

  /**
   * Adds the statements that build the record at `prefix`, with its properties in their declared
   * order. Returns the expression for that record.
   */
  generateObject(shape: Shape, prefix: string): string {
    assert(shape.type === 'record', `FORMAT-3: the required field ${prefix} is packed`)
    const name = `object_${toIdentifier(prefix)}`
    const required: string[] = []
    const optionals: string[] = []
    for (const [key, field] of Object.entries(shape.fields)) {
      const path = prefix === '' ? key : `${prefix}.${key}`
      if (field.optional === undefined) required.push(`${key}: ${this.#generateValue(field, path)}`)
      else if (path in this.#packing.rest) {
        const value = this.#generateValue(field, path)
        optionals.push(`if (${value} !== undefined) ${name}.${key} = ${value}`)
      } else if (this.#packing.flags.includes(path)) {
        const from = this.builds.length
        const assignment = `${name}.${key} = ${this.#generateValue(field, path)}`
        optionals.push(
          `if (${this.#generateFlagTest(path)}) {`,
          ...this.builds.splice(from),
          assignment,
          '}',
        )
        if (field.shape.type === 'flag') this.conditions.push(`${toOptionalChain(path)} !== false`)
      } else this.conditions.push(`${toOptionalChain(path)} === undefined`)
    }
    this.builds.push(`const ${name} = { ${required.join()} }`, ...optionals)
    return shape.intern ? `${this.#bind(shape.intern)}(${name})` : name
  }

  #generateValue({ shape }: Field, path: string): string {
    const { head, flags, body, rest } = this.#packing
    if (shape.type === 'constant') return JSON.stringify(shape.value)
    if (path in rest) return `rest.${rest[path]}`
    if (path in head || path in body) return `field_${toIdentifier(path)}`
    if (shape.type === 'flag' && flags.includes(path)) return this.#generateFlagTest(path)
    return this.generateObject(shape, path)
  }

  #addToHead(path: string, form: 'byte' | 'number'): void {
    const [type, at] = [viewTypes[form], this.headBytes]
    const order = form === 'byte' ? '' : ', true'
    const read = `head.get${type}(${at}${order})`
    const isList = this.#fieldAt(path).shape.type === 'list'
    const written = isList ? `value.${path}.length` : this.#generateEncode(path)
    this.writes.push(`head.set${type}(${at}, ${written}${order})`)
    if (isList) this.reads.push(`const count_${toIdentifier(path)} = ${read}`)
    else this.reads.push(`const field_${toIdentifier(path)} = ${this.#generateDecode(path, read)}`)
    this.headOffsets[isList ? `${path}.length` : path] = at
    this.headBytes += form === 'byte' ? 1 : 8
  }

  #addFlags(): void {
    assert(this.#packing.flags.length <= 8, 'the flags of a packing fit into one byte')
    const bits = this.#packing.flags.map((path, at) => {
      const test = this.#fieldAt(path).shape.type === 'flag' ? '=== true' : '!== undefined'
      return `(${toOptionalChain(path)} ${test} ? ${1 << at} : 0)`
    })
    this.writes.push(`const flags = ${bits.join(' | ')}; out.byte(flags)`)
    this.reads.push('const flags = from.byte()')
  }

  #addToBody(path: string, form: Form): void {
    const { write, read, fits } =
      form === 'texts' || typeof form === 'object'
        ? this.#generateList(path, form)
        : this.#generateScalar(path, form)
    const owner = this.#packing.flags.findLast((one) => `${path}.`.startsWith(`${one}.`))
    const isSet = owner === undefined ? 'true' : this.#generateFlagTest(owner)
    this.writes.push(`if (${isSet}) { ${write} }`)
    this.reads.push(`const field_${toIdentifier(path)} = ${isSet} ? ${read} : undefined`)
    if (fits === undefined) return
    this.conditions.push(owner ? `(${toOptionalChain(path)} === undefined || ${fits})` : fits)
  }

  #generateScalar(path: string, form: Exclude<Form, 'texts' | object>) {
    const reads = {
      text: 'from.text()',
      repeatedText: '(lastText = from.text(lastText))',
      expectedText: 'from.text(context)',
    }
    if (!(form in reads)) {
      const read = this.#generateDecode(path, `from.${form}()`)
      return { write: `out.${form}(${this.#generateEncode(path)})`, read, fits: undefined }
    }
    const fits = this.#packing.isExact && `value.${path}.isWellFormed()`
    return { write: `out.text(value.${path})`, read: reads[form as TextForm], fits }
  }

  #generateList(path: string, form: 'texts' | object) {
    const isCounted = path in this.#packing.head
    const count = isCounted ? `count_${toIdentifier(path)}` : 'from.compact()'
    const each = `${isCounted ? '' : `out.compact(value.${path}.length);`}
      for (const item of value.${path})`
    if (form === 'texts') {
      const fits = this.#packing.isExact && `value.${path}.every(isWellFormed)`
      return { write: `${each} out.text(item)`, read: `from.list(${count}, readText)`, fits }
    }
    const { write, read, fits } = form as Packed<unknown>
    return {
      write: `${each} ${this.#bind(write)}(out, item)`,
      read: `from.list(${count}, ${this.#bind(read)})`,
      fits: `value.${path}.every(${this.#bind(fits)})`,
    }
  }

  /**
   * Generates the expression that encodes a field. Names and flags use the numbers of their layout.
   */
  #generateEncode(path: string): string {
    const field = this.#fieldAt(path)
    if (field.shape.type === 'plain') return `value.${path}`
    return `${this.#bind(field)}.${field.optional ? 'encodePresent' : 'encode'}(value.${path})`
  }

  #generateDecode(path: string, stored: string): string {
    const field = this.#fieldAt(path)
    return field.shape.type === 'plain' ? stored : `${this.#bind(field)}.decode(${stored})`
  }

  #generateFlagTest(path: string): string {
    return `(flags & ${1 << this.#packing.flags.indexOf(path)}) !== 0`
  }

  #fieldAt(path: string): Field {
    const within = ({ shape }: Field, key: string): Field =>
      defined(shape.type === 'record' ? shape.fields[key] : undefined, `${path} is a field`)
    return path.split('.').reduce(within, { shape: this.#shape })
  }

  #bind(value: unknown): string {
    const name = `bound${Object.keys(this.scope).length}`
    this.scope[name] = value
    return name
  }
}

const toIdentifier = (path: string): string => path.replaceAll('.', '_')
const toOptionalChain = (path: string): string => `value.${path.replaceAll('.', '?.')}`
