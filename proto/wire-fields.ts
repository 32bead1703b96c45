// Lookup tables for code that walks the bytes of a message. The reflection of protobufjs has the
// same facts, but behind getters and dictionaries that cost more than decoding the field does.

import protobuf from 'protobufjs'
import { wireType } from './codec-source.ts'

export interface WireField {
  readonly declared: protobuf.Field
  readonly name: string
  /** The wire type of a single value. A packed list is length-delimited instead. */
  readonly wireType: number
  /** Whether it is a repeated field or a map. */
  readonly isList: boolean
  /** The fields of its value, if that is a message. */
  readonly fields: WireFields | undefined
}

/** The fields of a message, indexed by their numbers. */
export type WireFields = readonly (WireField | undefined)[]

const tables = new Map<protobuf.Type, WireFields>()

export function wireFieldsOf(type: protobuf.Type): WireFields {
  const known = tables.get(type)
  if (known !== undefined) return known
  const table: WireField[] = []
  // The table is registered before it is filled, because a message may contain its own type.
  tables.set(type, table)
  for (const declared of type.fieldsArray) {
    const { id, name, repeated, map, resolvedType } = declared
    const fields = resolvedType instanceof protobuf.Type ? wireFieldsOf(resolvedType) : undefined
    table[id] = { declared, name, wireType: wireType(declared), isList: repeated || map, fields }
  }
  return table
}
