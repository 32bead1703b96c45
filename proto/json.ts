// Converts public messages to and from ProtoJSON, for the REST gateway and `schedctl -o json`. The
// output is canonical: lowerCamelCase names, RFC 3339 times, "1.5s" durations, 64-bit integers as
// strings, base64 bytes, and no unset fields. Input is parsed more leniently (json-input.ts).

import type { MessageInputs, MessageOutputs } from './gen/types.ts'
import { type JsonProblem, JsonProblems, type JsonValue, parseMessage } from './json-input.ts'
import { messageToJson } from './json-output.ts'
import { apiCodec, type MessageName, messageType } from './schema.ts'

/** The canonical JSON of a message. `emptyLists` keeps empty top-level lists: `{"tasks":[]}`. */
export function toJson<Name extends MessageName>(
  name: Name,
  message: MessageInputs[Name],
  { emptyLists = false } = {},
): JsonValue {
  const type = messageType(name)
  const json = messageToJson(type, message)
  if (!emptyLists) return json
  const lists: Record<string, JsonValue> = {}
  for (const field of type.fieldsArray) {
    if (field.repeated && field.type !== 'Warning') lists[field.name] = []
  }
  return Object.assign(lists, json)
}

/**
 * Converts JSON to a message, or throws {@link JsonProblems}. `refuseWords` is for hand-written
 * input: it refuses `payload: "test"`, which is valid base64 that {@link toJson} could produce.
 */
export function fromJson<Name extends MessageName>(
  name: Name,
  json: JsonValue,
  { refuseWords = false } = {},
): MessageOutputs[Name] {
  const type = messageType(name)
  const problems: JsonProblem[] = []
  const plain = parseMessage(type, json, { path: '', depth: 0, problems, refuseWords })
  if (problems.length > 0) throw new JsonProblems(problems)
  // Decoding gives the message the defaults and the forms that it would have over gRPC.
  const { encode, decode } = apiCodec(name)
  return decode(encode(plain as MessageInputs[Name]))
}
