// Describes the filter of a bulk operation in words, so that users can distinguish two operations
// of the same kind.

import { apiCodec, snakeCase, toJson } from '#proto'

const selectionCharsMax = 400

/** Formats a filter, for example as `queues mail, sms; end time until 2027-01-05T10:00:00Z`. */
export function describeSelection(
  name: 'TaskFilter' | 'ScheduleFilter',
  filter: object | null,
): string {
  const codec = apiCodec(name)
  const json = toJson(name, codec.decode(codec.encode(filter ?? {})))
  // Viewers read operations, and must not learn from them what the payloads contain.
  const hidden = 'payload' in (json as object) && { payload: '(hidden)' }
  const text = formatFields({ ...(json as object), ...hidden }).join('; ')
  return text.length > selectionCharsMax
    ? `${text.slice(0, selectionCharsMax).toWellFormed()}…`
    : text
}

function formatFields(message: object): string[] {
  return Object.entries(message).map(
    ([name, value]) => `${snakeCase(name).replaceAll('_', ' ')} ${formatValue(value)}`,
  )
}

const enumPrefix = /^(?:\w+_(?:STATE|KIND|SOURCE|REASON))_(?=[A-Z_]+$)/

function formatValue(value: unknown): string {
  if (Array.isArray(value)) return value.map(formatValue).join(', ')
  if (typeof value !== 'object' || value === null) return String(value).replace(enumPrefix, '')
  if (!('first' in value || 'last' in value)) return formatFields(value).join(' ')
  const { first = 0, last = first } = value as { readonly first?: number; readonly last?: number }
  return first === last ? String(first) : `${first}-${last}`
}
