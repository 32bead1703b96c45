// Splits resources into parts that fit one ApplyResources call, in dependency order.

import type { MessageInputs } from '../../proto/index.ts'

/** A resource as a raw API message, as `export` returns it. */
export type Resource = MessageInputs['Resource']

export interface Part {
  /** The indexes of the resources that this part applies. */
  readonly own: readonly number[]
  /** Dependencies that other parts apply; they are included in this part's dry run. */
  readonly used: readonly number[]
}

export const partLimits = {
  /**
   * The maximum number of resources and keys to apply in one call, so that the call does not time
   * out.
   */
  ownMax: 100,
  /**
   * The maximum number of resources in one call, including dependencies. The server accepts 1,000.
   */
  allMax: 900,
  /** The approximate maximum size of one call. The server accepts 4 MiB. */
  bytesMax: 1 << 20,
} as const

const kinds = ['namespace', 'calendar', 'connection', 'queue', 'schedule', 'rule'] as const
export type KindField = (typeof kinds)[number]

type Message = Readonly<Record<string, unknown>>

/** Returns a resource's kind and id, such as `queue/mail`, or undefined for an unknown kind. */
export function formatResourceName(resource: Resource): `${KindField}/${string}` | undefined {
  const kind = kinds.find((field) => (resource[field] ?? null) !== null)
  if (kind === undefined) return undefined
  const id = (resource[kind] as Message)[kind === 'namespace' ? kind : `${kind}Id`]
  return `${kind}/${typeof id === 'string' ? id : ''}`
}

/**
 * Splits resources into parts. A dependency is in the same part as its dependent, or in an earlier
 * one.
 */
export function splitIntoParts(resources: readonly Resource[]): Part[] {
  const names = resources.map(formatResourceName)
  const positions = new Map(names.map((name, at) => [name as string | undefined, at]))
  const rank = (at: number): number => kinds.findIndex((kind) => names[at]?.startsWith(`${kind}/`))
  const order = resources.map((_, at) => at).sort((a, b) => rank(a) - rank(b) || a - b)
  const namespaces = order.filter((at) => rank(at) === 0)
  const parts: Part[] = []
  let own: number[] = []
  let used = new Set(namespaces)
  let bytes = 0
  let writes = 0
  for (const at of order) {
    const resource = resources[at] as Resource
    const uses = listDependencies(resource).flatMap((name) => positions.get(name) ?? [])
    const size =
      estimateSize(resource) + uses.reduce((sum, each) => sum + estimateSize(resources[each]), 0)
    const isFull =
      writes >= partLimits.ownMax ||
      own.length + used.size + uses.length >= partLimits.allMax ||
      bytes + size > partLimits.bytesMax
    if (isFull && own.length > 0) {
      parts.push(buildPart(own, used))
      own = []
      used = new Set(namespaces)
      bytes = 0
      writes = 0
    }
    own.push(at)
    for (const each of uses) used.add(each)
    bytes += size
    // A full slice of keys ends its part, so no part holds a queue twice (key-slices.ts).
    writes += 1 + (resource.keys?.length ?? 0)
  }
  return [...parts, buildPart(own, used)]
}

function buildPart(own: readonly number[], used: ReadonlySet<number>): Part {
  const owned = new Set(own)
  return { own, used: [...used].filter((at) => !owned.has(at)) }
}

/** Lists the resources that a resource depends on. Only schedules and rules have dependencies. */
function listDependencies({ schedule, rule }: Resource): string[] {
  if (rule?.queue) return [`queue/${rule.queue}`]
  if (schedule === undefined || schedule === null) return []
  const { spec, taskTemplate } = schedule
  const found = new Set([`queue/${taskTemplate?.queue || 'default'}`])
  for (const { calendarId } of spec?.calendars ?? []) found.add(`calendar/${calendarId ?? ''}`)
  const calls = [taskTemplate, ...(taskTemplate?.callbacks ?? []), ...(schedule.callbacks ?? [])]
  for (const call of calls) {
    if (call?.queue) found.add(`queue/${call.queue}`)
    const name = call?.target?.queue?.connection
    if (name) found.add(`connection/${name}`)
  }
  return [...found]
}

/**
 * Estimates a value's encoded size as one byte per character and a few bytes for any other value.
 */
function estimateSize(value: unknown): number {
  if (typeof value === 'string') return value.length + 4
  if (value instanceof Uint8Array) return value.length + 4
  if (typeof value !== 'object' || value === null) return 4
  return Object.entries(value).reduce(
    (sum, [name, part]) => sum + name.length + estimateSize(part),
    4,
  )
}
