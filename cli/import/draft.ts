// What every importer makes of another scheduler's entry: a draft of a schedule, or a refusal.
// Does not: read a format, compute times or print (report.ts).
//   IMPORT-1. An entry keeps its meaning, or a note names the difference, or it is refused.
//   IMPORT-2. A draft depends on the file and the options alone, never on the time of the import.

import { createHash } from 'node:crypto'
import type { Json } from '../output/output.ts'

export interface ImportOptions {
  readonly queue: string
  /** For entries that name no zone and used that of their machine. */
  readonly timeZone?: string | undefined
  readonly isSystem?: boolean | undefined
  readonly isContainer?: boolean | undefined
  /** Targets without an equivalent become tasks for workers, instead of being refused. */
  readonly toWorkers?: boolean | undefined
  readonly credential?: string | undefined
  /** Without its folder. Stdin has none. */
  readonly fileName?: string | undefined
  /** Of the site that Vercel calls. */
  readonly url?: string | undefined
  /** Where GitHub has the workflows. */
  readonly repository?: string | undefined
  readonly ref?: string | undefined
  readonly apiUrl?: string | undefined
}

export interface Timing {
  readonly cron?: string
  readonly excludeCron?: string
  /** Counted from 1970, so that the day of the import does not matter. */
  readonly interval?: { readonly everyMs: number; readonly phaseMs: number }
  readonly atMs?: number
  readonly startMs?: number | undefined
  readonly endMs?: number | undefined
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
  /** Differences that hold for all entries. */
  readonly notes: readonly string[]
  readonly entries: readonly Entry[]
}

/** Ends the translation of one entry or, outside {@link entryOf}, of the whole file. */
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

export function entryOf(origin: string, translate: (notes: string[]) => Draft): Entry {
  const notes: string[] = []
  try {
    return { type: 'taken', origin, draft: translate(notes), notes }
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    return { type: 'refused', origin, reason: error.message, nearest: error.nearest }
  }
}

export const digestOf = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, 10)

/** Fits the id of a schedule and the name of a handler, with room for the digest. */
const nameCharsMax = 110

/** A name that had to be changed gets a digest, so that different names stay different. */
export function idOf(name: string): string {
  const words = name.normalize().replaceAll(/[^A-Za-z0-9_.:~-]+/g, '-')
  // On a command line, an id that begins with "-" would be taken for an option.
  const id = words.replace(/^[-.]+/, '').slice(0, nameCharsMax)
  return id === name ? id : `${id || 'job'}-${digestOf(name.normalize())}`
}

export const duration = (ms: number): string => `${Math.round(ms) / 1_000}s`

/** The nearest duration that schedd allows. */
export function bounded(
  what: string,
  ms: number,
  [min, max]: readonly [number, number],
  notes: string[],
): string {
  const nearest = Math.min(Math.max(ms, min), max)
  if (nearest !== ms) notes.push(`${what} was ${duration(ms)}; the limit is ${duration(nearest)}.`)
  return duration(nearest)
}

/** In UTC, where a day always has 24 hours, as it has in the intervals of all sources. */
export function intervalTiming(everyMs: number, anchorMs: number): Timing {
  const phaseMs = everyMs > 0 ? Math.round(anchorMs) % everyMs : 0
  return { interval: { everyMs, phaseMs }, timeZone: 'UTC' }
}

/** The zone of an entry that names none, and so ran in that of `owner`. */
export function assumedZone(owner: string, options: ImportOptions, notes: string[]): string {
  if (options.timeZone !== undefined) return options.timeZone
  notes.push(`It ran in the time zone of ${owner}. UTC is assumed; --time-zone names another.`)
  return 'UTC'
}

/** For sources without a timeout: the longest that schedd allows. */
export const longestAttempt = '86400s'
/** For sources that make up for a missed run however old it is. */
export const longestWindow = '31622400s'

/** By default schedd gives up on some statuses, and disables the URL on 410. */
export const sameForAllStatuses = [
  { httpStatuses: [{ first: 300, last: 599 }], action: 'RETRY_ACTION_RETRY' },
]
/** The retry policy for sources that call a URL once. */
export const singleCall = { maxAttempts: 1, rules: sameForAllStatuses }

export const isSecretName = (name: string): boolean =>
  /auth(?!or\b)|cookie|token|secret|passw|credential|signature|(^|[-_]|api)key$/i.test(name)
