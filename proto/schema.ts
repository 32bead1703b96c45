// The reflected messages of the schema, and the codecs that are compiled from them on first use.
// proto-loader has its own copy of protobufjs: its Types must not be mixed with these.
//   PROTO-1. TaskSpec has the numbers and types of the caller's fields of Task: its stored bytes,
//       followed by the server's fields, are the whole Task.

import type protobuf from 'protobufjs'
import type { CodecMode } from './codec-source.ts'
import { type Codec, compileCodec } from './fast-codec.ts'
import type { MessageInputs, MessageOutputs } from './gen/types.ts'
import { findType } from './schema-types.ts'

const publicPackage = 'sched.v1'
const internalPackage = 'sched.internal.v1'

const messageTypes = new Map<MessageName, protobuf.Type>()

export function messageType(name: MessageName): protobuf.Type {
  const known = messageTypes.get(name)
  if (known !== undefined) return known
  const type = findType(`${publicPackage}.${name}`)
  messageTypes.set(name, type)
  return type
}

/**
 * Creates a cache of codecs, each compiled on first use. It is keyed by the name without `prefix`,
 * so that a lookup concatenates no strings.
 */
function createCodecCache(prefix: string, mode: CodecMode): (name: string) => Codec {
  const codecs = new Map<string, Codec>()
  return (name) => {
    const known = codecs.get(name)
    if (known !== undefined) return known
    const codec = compileCodec(findType(prefix + name), mode)
    codecs.set(name, codec)
    return codec
  }
}

const codecByFullName = createCodecCache('', 'string')
const getPublicCodec = createCodecCache(`${publicPackage}.`, 'string')
const getInternalCodec = createCodecCache(`${internalPackage}.`, 'number')

/** A fast codec for any message by its full name: objects as proto-loader gives them (PROTO-2). */
export function apiCodecByFullName(fullName: string): Codec {
  return codecByFullName(fullName)
}

export type MessageName = keyof MessageInputs

/** A fast codec for a message of sched.v1. */
export function apiCodec<Name extends MessageName>(
  name: Name,
): Codec<MessageInputs[Name], MessageOutputs[Name]> {
  const codec: unknown = getPublicCodec(name)
  return codec as Codec<MessageInputs[Name], MessageOutputs[Name]>
}

const noBytes = Buffer.alloc(0)

/** A message of sched.v1 with the given fields, and all others at their defaults. */
export function wholeMessage<Name extends MessageName>(
  name: Name,
  fields: Partial<MessageOutputs[Name]> = {},
): MessageOutputs[Name] {
  return Object.assign(apiCodec(name).decode(noBytes), fields)
}

/** A fast codec for a message of sched.internal.v1; longs and enums are numbers (PROTO-3). */
export function internalCodec<T extends object = Record<string, unknown>>(
  name: string,
): Codec<T, T> {
  const codec: unknown = getInternalCodec(name)
  return codec as Codec<T, T>
}
