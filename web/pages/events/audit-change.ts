// Converts an entry of the audit log into a readable list of fields and values.

import type { Message } from '#web/messages'
import { durationText } from '#web/resources/setting'

/** One changed field. Only audit entries of updates record the previous value. */
export type Change = readonly [field: string, value: string, before?: string]

const ids = 'request|queue|schedule|rule|channel|calendar|connection|credential|secret|apiKey'
/**
 * Matches request fields that identify the call or its resource. They are not listed as changes.
 */
const bookkeeping = new RegExp(`^(?:etag|namespace|updateMask|(?:${ids})Id)$`)

export function listAuditChanges({ fields = [], change }: Message<'AuditEvent'>): Change[] {
  if (fields.length === 0) return listRequestChanges(change)
  const shown = (json?: string): string => (json === undefined ? 'unset' : formatValue(parse(json)))
  // A host is not a resource, so its name has to be taken from the request.
  const subject = listRequestChanges(change).filter(([field]) => field === 'host')
  const changed = fields.map(({ path = '', oldValue, newValue }): Change => {
    const field = formatFieldPath(path.split('.'))
    // A path such as `queue/mail` is a whole resource that applying a manifest created or deleted.
    if (oldValue === undefined && /^\w+\/[^.]*$/.test(path)) return [field, shown(newValue)]
    return oldValue === newValue
      ? [field, 'changed; not recorded']
      : [field, shown(newValue), shown(oldValue)]
  })
  return [...subject, ...changed]
}

/** Lists the fields that a request set, given the request as JSON. */
export function listRequestChanges(request: string | undefined): Change[] {
  const parsed = parse(request ?? '{}')
  if (!isRecord(parsed)) return [['request', request ?? '']]
  const { updateMask } = parsed
  // In a create or update request, the only field that holds an object is the resource.
  const objects = Object.values(parsed).filter(isRecord)
  const [resource] = objects
  if (typeof updateMask !== 'string' || updateMask === '' || resource === undefined) {
    const names = objects.length === 1 ? Object.keys(resource ?? {}) : []
    const isCreation = names.some((name) => bookkeeping.test(name))
    const rest = Object.entries(parsed).filter(([, value]) => !isCreation || value !== resource)
    return [...Object.entries(isCreation ? (resource ?? {}) : {}), ...rest]
      .filter(([name]) => !bookkeeping.test(name))
      .flatMap(([name, value]) => flatten([name], value))
  }
  // Fields outside the mask were sent, but not applied.
  return updateMask.split(',').flatMap((masked) => {
    const path = masked.split('.')
    const value = path.reduce<unknown>(
      (at, name) => (isRecord(at) ? at[name] : undefined),
      resource,
    )
    return value === undefined
      ? [[formatFieldPath(path), '(cleared, or not recorded)']]
      : flatten(path, value)
  })
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function flatten(path: readonly string[], value: unknown): Change[] {
  if (isRecord(value))
    return Object.entries(value).flatMap(([name, one]) =>
      name === 'requestId' && path[0] === 'options' ? [] : flatten([...path, name], one),
    )
  return [[formatFieldPath(path), formatValue(value)]]
}

function formatValue(value: unknown): string {
  if (Array.isArray(value)) return value.map(formatValue).join(value.some(isRecord) ? '; ' : ', ')
  if (isRecord(value)) {
    const parts = Object.entries(value).map(
      ([name, one]) => `${splitCamelCase(name)} ${formatValue(one)}`,
    )
    return parts.join(', ') || 'on'
  }
  if (typeof value !== 'string') return String(JSON.stringify(value))
  // The dashboard sends this as the bound of an operation that has none.
  if (value === String(Number.MAX_SAFE_INTEGER)) return 'no bound'
  if (/^\d+(?:\.\d{1,3})?s$/.test(value)) return durationText(value)
  const [, name] = enumValue.exec(value) ?? []
  return name?.toLowerCase().replaceAll('_', ' ') ?? value
}

const enums = 'KIND|POLICY|MODE|SEVERITY|EVENT|GUARANTEE|ALGORITHM|METHOD'
/** These are named in full, because a user's own value may look like `ORDER_STATE_PAID`. */
const otherEnums = [
  'ROLE|(?:TASK|SCHEDULE|QUEUE)_STATE|(?:END|SKIP|DEAD_LETTER)_REASON|TRIGGER_SOURCE|RETRY_ACTION',
  'ON_DIFFERENCE|IF_EXISTS|SHORT_MONTHS|INTERVAL_ANCHOR|DEAD_LETTER_OVERFLOW|SMTP_SECURITY',
].join('|')
const enumValue = new RegExp(`^(?:${otherEnums}|[A-Z_]+?_(?:${enums}))_([A-Z0-9_]+)$`)

/** Any other name below `options` is a key of a connection's map. */
const operationOptions = /^(?:maxAffected|maxPerSecond|dryRun)$/

/**
 * Formats a field path for display. Names that the user chose, such as label keys and resource ids,
 * are left unchanged.
 */
function formatFieldPath(path: readonly string[]): string {
  const isOwn = (name: string, at: number): boolean =>
    name.includes('/') ||
    /^(?:labels|setLabels|metadata|headers)$/.test(path[at - 1] ?? '') ||
    (path[at - 1] === 'options' && !operationOptions.test(name))
  return path
    .map((name, at) => (isOwn(name, at) ? name : splitCamelCase(name).replaceAll('_', ' ')))
    .join(' › ')
}

/** Splits camel case into words, so that `PauseQueue` becomes "pause queue". */
export const splitCamelCase = (name: string): string =>
  name.replace(/(?<=[a-z\d])(?=[A-Z])/g, ' ').toLowerCase()
