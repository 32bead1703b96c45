// Codecs for hot methods and for node-to-node frames: one pass between bytes and plain objects.
//   PROTO-2. In 'string' mode (the API) a decoded object is deep-equal to proto-loader's with our
//       options, and proto-loader decodes the encoded bytes to the same object.
//   PROTO-3. In 'number' mode (internal) a long beyond 2^53 is an error; it is never rounded.
//   PROTO-4. Malformed bytes make the decoder throw. It never reads past the message or loops.
//
// proto-loader is slower, because it builds a message and then an object from it. It decodes a task
// of 265 bytes in 2.6 µs and encodes it in 2.4 µs. These codecs take 1.2 µs and 0.7 µs.

import protobuf from 'protobufjs'
import {
  codecContext,
  type CodecMode,
  type Context,
  decoderSource,
  encoderSource,
  enumTables,
} from './codec-source.ts'

export interface Codec<Input extends object = object, Output extends object = object> {
  /** Encodes a message. Fields that are absent, null or zero are omitted. */
  readonly encode: (message: Input) => Buffer
  /** Fields of type `bytes` are views of the input: copy them before retaining them. */
  readonly decode: (bytes: Uint8Array) => Output
}

type EncodeFunction = (message: object, writer: protobuf.Writer) => void
type DecodeFunction = (reader: protobuf.Reader, end: number) => object

/**
 * The writer is reused: a new one grows by doubling, and leaves three times its size as garbage.
 */
let idleWriter: protobuf.Writer | undefined
/** The writer of a larger message is not used again, so that its memory is freed. */
const keptBytesMax = 1 << 20

/** Compiles a codec for `type`. That takes a few milliseconds, so cache the result. */
export function compileCodec<Input extends object, Output extends object>(
  type: protobuf.Type,
  mode: CodecMode,
): Codec<Input, Output> {
  const context = codecContext(type, mode)
  const encode = link(context, encoderSource) as EncodeFunction
  const decode = link(context, decoderSource) as DecodeFunction
  return {
    encode: (message) => {
      // Take the writer exclusively, because a getter of the message may encode too, or throw.
      const writer = idleWriter ?? protobuf.Writer.create()
      idleWriter = undefined
      encode(message, writer)
      const bytes = writer.finish() as Buffer
      if (bytes.length <= keptBytesMax) idleWriter = writer.reset()
      return bytes
    },
    decode: (bytes) => {
      const reader = protobuf.Reader.create(bytes)
      return decode(reader, reader.len) as Output
    },
  }
}

/** Compiles the sources of all types into one closure and returns the root type's function. */
function link(
  context: Context,
  source: (type: protobuf.Type, context: Context) => string,
): unknown {
  const functions = context.types.map((type) => source(type, context)).join('\n')
  // This is safe, since the code contains only the schema's names and numbers. protobufjs does the
  // same.
  // oxlint-disable-next-line typescript/no-implied-eval
  const make = new Function(
    'R',
    `'use strict'\n${enumTables(context)}\n${functions}\nreturn f0`,
  ) as (runtime: typeof codecRuntime) => unknown
  return make(codecRuntime)
}

/** The run-time support that generated functions call as `R`. */
export const codecRuntime = {
  noBytes: Buffer.alloc(0),

  longString(reader: protobuf.Reader, signed: boolean): string {
    const value = readLong(reader, signed)
    return typeof value === 'number' ? formatNumber(value) : value.toString()
  },

  longNumber(reader: protobuf.Reader, signed: boolean): number {
    const value = readLong(reader, signed)
    // Negative values arrive as bigint too. Rounding cannot turn an unsafe value into a safe one.
    const number = Number(value)
    if (Number.isSafeInteger(number)) return number
    throw new RangeError(`64-bit value ${value} is not a safe integer`)
  },

  /** The end of a nested message. If that is past the input, a read or `finished` throws. */
  end: (reader: protobuf.Reader): number => reader.uint32() + reader.pos,

  finished(reader: protobuf.Reader, end: number): void {
    if (reader.pos !== end) throw new RangeError('field reaches beyond its message')
  },

  skip(reader: protobuf.Reader, tag: number, end: number): void {
    if (tag >>> 3 === 0) throw new RangeError('field number 0')
    reader.skipType(tag & 7)
    if (reader.pos > end) throw new RangeError('field reaches beyond its message')
  },

  /** A map entry whose key is `__proto__` must be an entry, not a prototype. */
  put(target: Record<string, unknown>, key: string, value: unknown): void {
    if (key !== '__proto__') {
      target[key] = value
      return
    }
    Object.defineProperty(target, key, {
      value,
      enumerable: true,
      configurable: true,
      writable: true,
    })
  },

  writeLong(writer: protobuf.Writer, signed: boolean, value: unknown): void {
    const long = toWritableLong(value)
    // Seconds and counts fit in 32 bits, where the varint is the same and needs no object.
    if (typeof long === 'number' && long >>> 0 === long) writer.uint32(long)
    else if (signed) writer.int64(long)
    else writer.uint64(long)
  },

  /** Returns the digits that a decoder reads after `writeLong`. */
  formatLong(value: unknown, signed: boolean): string {
    const long = toWritableLong(value)
    if (typeof long === 'number' && long >= 0) return formatNumber(long)
    const { low, high } = typeof long === 'number' ? splitBigInt(BigInt(long)) : long
    return joinLong(low >>> 0, high >>> 0, signed).toString()
  },

  isZeroLong: (value: unknown): boolean => value === 0 || value === '0' || value === 0n,

  enumName: (names: Readonly<Record<number, string>>, value: number): string | number =>
    names[value] ?? value,

  enumNumber(values: Readonly<Record<string, number>>, value: unknown): number {
    if (typeof value === 'number') return value
    const known = typeof value === 'string' ? values[value] : undefined
    if (known === undefined) throw new TypeError(`no such enum value: ${String(value)}`)
    return known
  },

  bytes: (value: unknown): Uint8Array =>
    value instanceof Uint8Array ? value : Buffer.from(String(value), 'base64'),
}

/** Formats a number, with a shortcut for zero, which is the most common value. */
function formatNumber(value: number): string {
  return value === 0 ? '0' : `${value}`
}

/** Reads a varint of up to 64 bits. Returns a number if that is exact, and otherwise a bigint. */
function readLong(reader: protobuf.Reader, signed: boolean): number | bigint {
  const { buf, len } = reader
  let low = 0
  let high = 0
  for (let at = 0; at < 10; at += 1) {
    if (reader.pos >= len) throw new RangeError('varint is truncated')
    const byte = buf[reader.pos] as number
    reader.pos += 1
    const bits = byte & 0x7f
    if (at < 4) low |= bits << (7 * at)
    else if (at === 4) {
      low |= bits << 28
      high |= bits >> 4
    } else high |= bits << (7 * at - 32)
    if (byte < 0x80) return joinLong(low >>> 0, high >>> 0, signed)
  }
  throw new RangeError('varint is longer than ten bytes')
}

const two32 = 2 ** 32
const high53 = 2 ** 21

function joinLong(low: number, high: number, signed: boolean): number | bigint {
  if (high < high53) return high * two32 + low
  const value = (BigInt(high) << 32n) | BigInt(low)
  return signed ? BigInt.asIntN(64, value) : value
}

/** Safe integers stay numbers, which is the writer's fast path; others go through bigint. */
function toWritableLong(value: unknown): number | protobuf.Long {
  if (typeof value === 'number') return checkedNumber(value)
  if (typeof value === 'string' && value.length <= 15) return checkedNumber(Number(value))
  if (typeof value === 'bigint' || typeof value === 'string') return splitBigInt(BigInt(value))
  const { low, high } = value as { low?: unknown; high?: unknown }
  if (typeof low !== 'number' || typeof high !== 'number') throw new TypeError('not an integer')
  return { low, high, unsigned: true }
}

function checkedNumber(value: number): number {
  if (!Number.isSafeInteger(value)) throw new TypeError(`not an integer: ${value}`)
  return value
}

function splitBigInt(value: bigint): protobuf.Long {
  const bits = BigInt.asUintN(64, value)
  const low = Number(bits & 0xffffffffn) | 0
  return { low, high: Number(bits >> 32n) | 0, unsigned: true }
}
