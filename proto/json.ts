// ProtoJSON of public messages: what `schedctl -o json` prints and the REST gateway speaks.
// Owns: objects as gRPC handlers see them ↔ canonical JSON.  Does not: print or parse text.
// Canonical: lowerCamelCase names, RFC 3339 times, "1.5s" durations, 64-bit integers as strings,
// base64 bytes, unset fields left out. Reading takes more (json-input.ts).

import type protobuf from 'protobufjs'
import protojson from 'protobufjs/ext/protojson.js'
import type { MessageInputs, MessageOutputs } from './gen/types.ts'
import { type JsonProblem, JsonProblems, messageIn } from './json-input.ts'
import { apiCodec, type MessageName, schemaRoot } from './schema.ts'

export type JsonValue =
  | null
  | boolean
  | number
  | string
  | readonly JsonValue[]
  | { readonly [key: string]: JsonValue }

export interface FromJsonOptions {
  /** Members that no field is named for are dropped instead of refused. Default false. */
  readonly ignoreUnknownFields?: boolean
  /**
   * For what people write: `payload: "test"` is refused, although those are letters of base64.
   * What {@link toJson} has made may hold such bytes by chance. Default false.
   */
  readonly refuseWords?: boolean
}

function typeOf(name: string): protobuf.Type {
  return schemaRoot().lookupType(`sched.v1.${name}`)
}

export interface ToJsonOptions {
  /** Lists of the message itself are there when they are empty, as `{"tasks":[]}`. */
  readonly emptyLists?: boolean
}

/** The canonical JSON of a message, ready for JSON.stringify. */
export function toJson<Name extends MessageName>(
  name: Name,
  message: MessageInputs[Name],
  { emptyLists = false }: ToJsonOptions = {},
): JsonValue {
  const type = typeOf(name)
  // Through bytes: longs and enums become what reflection expects, whatever the caller gave.
  const json = protojson.toJson(type, type.decode(apiCodec(name).encode(message))) as JsonValue
  if (!emptyLists) return json
  const lists = type.fieldsArray.filter(({ repeated }) => repeated).map((list) => [list.name, []])
  return { ...(Object.fromEntries(lists) as object), ...(json as object) }
}

/**
 * The message that a JSON value stands for. Throws {@link JsonProblems}, which name all that is
 * wrong by its path.
 */
export function fromJson<Name extends MessageName>(
  name: Name,
  json: JsonValue,
  { ignoreUnknownFields = false, refuseWords = false }: FromJsonOptions = {},
): MessageOutputs[Name] {
  const type = typeOf(name)
  const problems: JsonProblem[] = []
  const options = { ignoreUnknownFields, refuseWords }
  const plain = messageIn(type, json, { path: '', depth: 0, problems, ...options })
  if (problems.length > 0) throw new JsonProblems(problems)
  const message = type.fromObject(plain as Record<string, unknown>)
  return apiCodec(name).decode(type.encode(message).finish())
}
