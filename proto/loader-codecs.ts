// proto-loader's codecs for the messages of sched.v1. Loading the whole schema costs as much as a
// tenth of a node's start, and most processes use few messages. So proto-loader gets only the part
// of the schema that a message needs, when that message is first used.

import { fromJSON, type MessageTypeDefinition, type Options } from '@grpc/proto-loader'
import protobuf from 'protobufjs'
import type { Codec } from './fast-codec.ts'
import { readSchemaJson, type SchemaNode } from './schema-types.ts'

/** generate.ts makes the types for the same options. */
export const loaderOptions: Options = { longs: String, enums: String, defaults: true, oneofs: true }

export function createLoaderCodec(type: protobuf.Type): Codec {
  const loaded = fromJSON(extractSchema(type), loaderOptions)
  const definition = loaded[type.fullName.slice(1)] as MessageTypeDefinition<object, object>
  return { encode: definition.serialize, decode: definition.deserialize as Codec['decode'] }
}

/** Returns a schema with only this message and the types that it needs. */
function extractSchema(message: protobuf.Type): SchemaNode {
  const part: SchemaNode = {}
  for (const type of findNeededTypes(message)) {
    if (type.parent instanceof protobuf.Type) continue
    let from: SchemaNode | undefined = readSchemaJson()
    let to = part
    for (const name of type.fullName.split('.').slice(1)) {
      from = from?.nested?.[name]
      to.nested ??= {}
      to = to.nested[name] ??= {}
    }
    Object.assign(to, from)
  }
  return part
}

/** A nested type is copied with the message that declares it, so each needs the other. */
function findNeededTypes(message: protobuf.Type): Set<protobuf.ReflectionObject> {
  const needed = new Set<protobuf.ReflectionObject>([message])
  // The loop also visits the types that it adds.
  for (const type of needed) {
    if (type.parent instanceof protobuf.Type) needed.add(type.parent)
    if (!(type instanceof protobuf.Type)) continue
    for (const nested of type.nestedArray) needed.add(nested)
    for (const { resolvedType } of type.fieldsArray) if (resolvedType) needed.add(resolvedType)
  }
  return needed
}
