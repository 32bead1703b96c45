// Protobuf cannot tell false, 0 or an empty list from a field that was left out, but JSON can. The
// REST gateway therefore notes the zero values of an update on its resource, for field-mask.ts.
//   UPDATE-2. Over REST, an update without a mask applies the zero values that its body spells out
//       inside a spec, a template or a policy. Those of the resource itself count as not sent.

import protobuf from 'protobufjs'
import { internalRoot, isFieldSet, type JsonValue, snakeCase } from '#proto'

type Members = Readonly<Record<string, JsonValue>>
type Message = Readonly<Record<string, unknown>>

/** The key is a symbol, so that the note is neither encoded nor part of the request's hash. */
const sentZeros = Symbol('sentZeros')

/** Returns the mask paths of the zero values that were sent for a resource. */
export const listSentZeros = (resource: object): readonly string[] =>
  (resource as { readonly [sentZeros]?: readonly string[] })[sentZeros] ?? []

/** Adds the note to a request that was decoded from `json`, if it is an update. */
export function noteSentZeros(requestName: string, json: Members, request: object): object {
  if (!requestName.startsWith('Update')) return request
  const [field] = internalRoot().lookupType(`sched.v1.${requestName}`).fieldsArray
  const type = field?.resolvedType
  if (field === undefined || !(type instanceof protobuf.Type)) return request
  const body = readMember(json, field)
  if (!isObject(body)) return request
  const resource = (request as Message)[field.name] as Message
  // A struct without `omitempty` sends `maxRuns: 0` beside the one field that its caller has set,
  // which must not remove the limit.
  const paths = type.fieldsArray
    .filter((one) => listMergedFields(one) !== undefined)
    .flatMap((one) => listZeroPaths(one, body, resource))
  if (paths.length === 0) return request
  return { ...request, [field.name]: { ...resource, [sentZeros]: paths } }
}

/** A null counts as not sent, as in ProtoJSON. An empty policy is named whole, which resets it. */
function listZeroPaths(field: protobuf.Field, json: Members, message: Message): string[] {
  const given = readMember(json, field) ?? null
  if (given === null) return []
  const path = snakeCase(field.name)
  const parts = listMergedFields(field)
  if (parts === undefined || !isObject(given)) return isFieldSet(field, message) ? [] : [path]
  if (Object.keys(given).length === 0) return [path]
  return parts
    .flatMap((part) => listZeroPaths(part, given, message[field.name] as Message))
    .map((below) => `${path}.${below}`)
}

/** Finds a field in either spelling, or in the shorthand for bytes, such as `payloadText`. */
function readMember(json: Members, { name }: protobuf.Field): JsonValue | undefined {
  const keys = [name, `${name}Text`].flatMap((key) => [key, snakeCase(key)])
  return keys.map((key) => json[key]).find((value) => value !== undefined)
}

const isObject = (json: JsonValue | undefined): json is Members =>
  typeof json === 'object' && json !== null && !Array.isArray(json)

/**
 * Returns the fields of a message whose settings merge one by one, such as a policy. Returns
 * undefined for a value that is replaced whole. Targets, and the oneofs of credentials and channels,
 * are such values: a new address must not inherit the headers or the secret of the old one.
 */
export function listMergedFields(field: protobuf.Field): protobuf.Field[] | undefined {
  const { resolvedType: type, repeated, map, partOf } = field
  if (!(type instanceof protobuf.Type) || repeated || map || partOf !== null) return undefined
  const isWhole = type.name === 'Target' || type.fullName.startsWith('.google.')
  return isWhole ? undefined : type.fieldsArray
}
