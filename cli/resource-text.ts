// Serializes resources for `export`, with readable payloads, in the form that `apply` reads.

import { type MessageInputs, toJson } from '#proto'
import type { Json } from './output.ts'

/** `resources:` with all of them, as YAML or JSON. */
export async function textOfResources(
  resources: readonly MessageInputs['Resource'][],
  format: 'yaml' | 'json' | 'jsonl',
): Promise<string> {
  const all = { resources: resources.map((resource) => readable(toJson('Resource', resource))) }
  if (format !== 'yaml') return JSON.stringify(all, null, format === 'json' ? 2 : 0)
  const { stringify } = await import('yaml')
  // Equal objects do not become aliases, so each can be edited alone.
  return stringify(all, { lineWidth: 0, aliasDuplicateObjects: false }).trimEnd()
}

function readable(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(readable)
  if (typeof value !== 'object' || value === null) return value
  const json = value as Json
  const { payload } = json
  const members = Object.entries(json).map(([name, part]) =>
    name === 'payload' && typeof payload === 'string'
      ? readablePayload(payload, json)
      : [name, readable(part)],
  )
  return Object.fromEntries(members) as unknown
}

/** Uses text or JSON only if it reads back as exactly these bytes and this content type. */
function readablePayload(payload: string, { contentType }: Json): [string, unknown] {
  // Without a type, `apply` would mistake base64 that consists of letters for plain text.
  if (contentType === undefined) return ['payload', payload.replace(/^[A-Za-z]+$/, '$& ')]
  const bytes = Buffer.from(payload, 'base64')
  const text = bytes.toString()
  if (!Buffer.from(text).equals(bytes)) return ['payload', payload]
  const json = jsonOf(text)
  return json === undefined ? ['payloadText', text] : ['payloadJson', json]
}

/** Undefined if parsing would lose whitespace or digits. */
function jsonOf(text: string): object | undefined {
  try {
    const value: unknown = JSON.parse(text)
    const isSame = typeof value === 'object' && value !== null && JSON.stringify(value) === text
    return isSame ? value : undefined
  } catch {
    return undefined
  }
}
