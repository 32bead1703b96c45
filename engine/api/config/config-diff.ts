// The field-by-field diff of two definitions of a resource, compared as JSON.

import { type JsonValue, type MessageOutputs, snakeCase, toJson } from '#proto'
import { type ConfigKind, extractDefinition, mapFields, type Message } from './config-kinds.ts'
import { withoutSecrets } from './config-secrets.ts'

type FieldChange = MessageOutputs['FieldChange']

/**
 * Returns the fields that differ. `before` is undefined for a new resource. Maps are compared as a
 * whole.
 */
export function diffDefinitions(
  kind: ConfigKind,
  before: Message | undefined,
  after: Message,
): FieldChange[] {
  const old = before === undefined ? {} : toDefinitionJson(kind, before)
  return diffJson(old, toDefinitionJson(kind, after))
}

export function diffJson(before: JsonValue, after: JsonValue): FieldChange[] {
  const found: FieldChange[] = []
  compare(found, '', [before, after])
  return found
}

function toDefinitionJson(kind: ConfigKind, message: Message): JsonValue {
  return toJson(kind.message, extractDefinition(kind, message) as never)
}

function compare(
  found: FieldChange[],
  path: string,
  [before, after]: readonly [JsonValue | undefined, JsonValue | undefined],
): void {
  const name = path.slice(path.lastIndexOf('.') + 1)
  if (isObject(before) && isObject(after) && !mapFields.has(name)) {
    for (const field of new Set([...Object.keys(before), ...Object.keys(after)])) {
      const below = path === '' ? snakeCase(field) : `${path}.${snakeCase(field)}`
      compare(found, below, [before[field], after[field]])
    }
    return
  }
  if (toCanonicalJson(before) === toCanonicalJson(after)) return
  // Redact secrets, because the diff is printed and ends up in deployment logs.
  const [oldValue, newValue] = [before, after].map((value) =>
    toCanonicalJson(withoutSecrets({ [name]: value })[name]),
  ) as [string, string]
  found.push({ path, oldValue, newValue })
}

function isObject(value: JsonValue | undefined): value is { readonly [key: string]: JsonValue } {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Canonical JSON: keys are sorted, so equal values give equal texts. */
function toCanonicalJson(value: JsonValue | undefined): string {
  return value === undefined ? '' : JSON.stringify(sortKeysDeep(value))
}

function sortKeysDeep(value: JsonValue): JsonValue {
  if (Array.isArray(value)) return value.map((item: JsonValue) => sortKeysDeep(item))
  if (!isObject(value)) return value
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
  return Object.fromEntries(entries.map(([name, of]) => [name, sortKeysDeep(of)]))
}
