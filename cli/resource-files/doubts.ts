// Finds values that are valid, but would not do what their author meant. `apply` refuses one only
// if it creates the resource or changes that field, so a file that is in use keeps passing.

import type { Scalar } from 'yaml'

export interface Doubt {
  /** The field's names within the resource, as written, without the positions in lists. */
  readonly path: readonly string[]
  /** The fairness key whose settings hold the field. */
  readonly key?: string
  readonly line: number
  readonly description: string
}

/** The fields with `isLimit` in proto/fields.ts, which the dashboard's parser does not load. */
export const limitNames: readonly string[] = [
  'maxAttempts',
  'maxRuns',
  'maxConcurrentRuns',
  'maxCatchupRuns',
  'maxDispatchesPerSecond',
  'maxConcurrentDispatches',
]

export const normalizeName = (name: string): string => name.replaceAll('_', '').toLowerCase()

const limits = new Set(limitNames.map(normalizeName))

/** Describes what is doubtful about a scalar. `meant` is the kind of value at its path. */
export function describeDoubt(
  { value, source = '' }: Scalar,
  path: readonly string[],
  meant: 'text' | 'json' | 'value',
): string | undefined {
  if (meant === 'json' && typeof value === 'number' && /^(\+|-?0\d)/.test(source)) {
    const lost = source.startsWith('+') ? 'sign' : 'leading zero'
    return `${source} would lose its ${lost}: write "${source}" for a text, or ${value} for a number`
  }
  const name = path.at(-1) ?? ''
  const isZero = meant === 'value' && source !== '' && Number(source) === 0
  if (!isZero || !limits.has(normalizeName(name))) return undefined
  return `${name}: 0 would mean the default or no limit: write a number above 0, or leave it out`
}

/** What a dry run says of one resource. */
interface PlannedChange {
  readonly action?: string
  readonly fields?: readonly { readonly path?: string }[]
}

export function findRefusedDoubts(doubts: readonly Doubt[], change: PlannedChange = {}): Doubt[] {
  if (change.action === 'CHANGE_ACTION_CREATE') return [...doubts]
  // A change may name a whole message or list, such as `rate_limit` or `keys["a"]`.
  const changed = (change.fields ?? []).map(({ path = '' }) => path)
  return doubts.filter(({ path, key }) => {
    if (key !== undefined) return changed.includes(`keys[${JSON.stringify(key)}]`)
    const stored = `${normalizeName(path.slice(1).join('.'))}.`.replace(
      /\bpayloadjson\./,
      'payload.',
    )
    return changed.some((field) => stored.startsWith(`${normalizeName(field)}.`))
  })
}
