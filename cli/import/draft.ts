// Types and helpers that all importers of `schedctl import` share. An importer turns each entry of
// another scheduler (the source) into either a draft of a schedule or a refusal. A refusal has a
// reason and, in `nearest`, the closest alternative. report.ts validates and prints the results.
//   IMPORT-1. An entry keeps its meaning, or a note names the difference, or it is refused.
//   IMPORT-2. A draft depends on the file and the options alone, never on the time of the import.

import { createHash } from 'node:crypto'
import type { Json } from '../output/output.ts'

export interface ImportOptions {
  readonly queue: string
  /** The time zone for entries that have none, and so ran in the zone of their machine. */
  readonly timeZone?: string | undefined
  readonly isSystem?: boolean | undefined
  readonly isContainer?: boolean | undefined
  /** Targets without an equivalent become tasks for workers, instead of being refused. */
  readonly toWorkers?: boolean | undefined
  readonly credential?: string | undefined
  /** The base name of the imported file. It is undefined for stdin. */
  readonly fileName?: string | undefined
  /** The address of the site that Vercel's cron jobs call. */
  readonly url?: string | undefined
  /** The GitHub repository that contains the workflows. */
  readonly repository?: string | undefined
  readonly ref?: string | undefined
  readonly apiUrl?: string | undefined
}

export interface Timing {
  readonly cron?: string
  readonly excludeCron?: string
  /** The phase is relative to the Unix epoch, so that the day of the import does not matter. */
  readonly interval?: { readonly everyMs: number; readonly phaseMs: number }
  readonly atMs?: number
  readonly startMs?: number | undefined
  readonly endMs?: number | undefined
  /** The last day, if the source gives its end without a time of day. */
  readonly endDate?: string
  readonly timeZone: string
  readonly gap?: 'SKIP'
  readonly overlap?: 'LAST' | 'BOTH'
}

export interface Draft {
  readonly id: string
  readonly timing: Timing
  /** Further fields of the schedule and of its task template, as in a resource file. */
  readonly schedule: Json
  readonly template: Json
  readonly wasDisabled?: boolean
  readonly connection?: Json
}

export type Entry = { readonly origin: string } & (
  | { readonly type: 'taken'; readonly draft: Draft; readonly notes: readonly string[] }
  | { readonly type: 'refused'; readonly reason: string; readonly nearest: string }
)

export interface Imported {
  /** The differences in behaviour from the source that apply to all entries. */
  readonly notes: readonly string[]
  readonly entries: readonly Entry[]
}

/**
 * Thrown when something cannot be imported. Inside {@link translateEntry} it refuses one entry, and
 * elsewhere the whole file.
 */
export class Refusal extends Error {
  override readonly name = 'Refusal'
  readonly nearest: string

  constructor(reason: string, nearest: string) {
    super(reason)
    this.nearest = nearest
  }
}

export function refuse(reason: string, nearest: string): never {
  throw new Refusal(reason, nearest)
}

export function translateEntry(origin: string, translate: (notes: string[]) => Draft): Entry {
  const notes: string[] = []
  try {
    return { type: 'taken', origin, draft: translate(notes), notes }
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    return { type: 'refused', origin, reason: error.message, nearest: error.nearest }
  }
}

export const computeShortHash = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, 10)

/** A name of this length plus a hash suffix still fits in a schedule id and in a handler name. */
const nameCharsMax = 110

/**
 * Converts a name to a valid id. If that changes the name, a hash of the original is appended, so
 * that different names get different ids.
 */
export function toValidId(name: string): string {
  const words = name.normalize().replaceAll(/[^A-Za-z0-9_.:~-]+/g, '-')
  // On a command line, an id that begins with "-" would be taken for an option.
  const id = words.replace(/^[-.]+/, '').slice(0, nameCharsMax)
  return id === name ? id : `${id || 'job'}-${computeShortHash(name.normalize())}`
}

export const formatSeconds = (ms: number): string => `${Math.round(ms) / 1_000}s`

/** Clamps a duration to schedd's limits and formats it. Adds a note if the value had to change. */
export function clampDuration(
  what: string,
  ms: number,
  [min, max]: readonly [number, number],
  notes: string[],
): string {
  const nearest = Math.min(Math.max(ms, min), max)
  if (nearest !== ms)
    notes.push(`${what} was ${formatSeconds(ms)}; the limit is ${formatSeconds(nearest)}.`)
  return formatSeconds(nearest)
}

/**
 * Builds the timing of a fixed interval. It uses UTC, because all sources count a day in an
 * interval as exactly 24 hours.
 */
export function intervalTiming(everyMs: number, anchorMs: number): Timing {
  const phaseMs = everyMs > 0 ? Math.round(anchorMs) % everyMs : 0
  return { interval: { everyMs, phaseMs }, timeZone: 'UTC' }
}

/**
 * Chooses the time zone for an entry that has none: --time-zone, or else UTC with a note. `owner`
 * names the process or machine whose zone the source used.
 */
export function chooseFallbackZone(owner: string, options: ImportOptions, notes: string[]): string {
  if (options.timeZone !== undefined) return options.timeZone
  notes.push(`It ran in the time zone of ${owner}. UTC is assumed; --time-zone names another.`)
  return 'UTC'
}

/** The longest attempt timeout that schedd allows, which is used if the source has no timeout. */
export const longestAttempt = '86400s'
/** A window of 366 days, which is used if the source catches up on missed runs of any age. */
export const longestWindow = '31622400s'

/**
 * Retry rules that treat all failing HTTP statuses alike. By default schedd gives up on some
 * statuses, and disables the URL on 410.
 */
export const sameForAllStatuses = [
  { httpStatuses: [{ first: 300, last: 599 }], action: 'RETRY_ACTION_RETRY' },
]
/** The retry policy for sources that call a URL once. */
export const singleCall = { maxAttempts: 1, rules: sameForAllStatuses }

export const isSecretName = (name: string): boolean =>
  /auth(?!or\b)|cookie|token|secret|passw|credential|signature|(^|[-_]|api)key$/i.test(name)
