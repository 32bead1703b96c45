// Maps a local time in a time zone to instants: one, none (DST gap) or two (DST overlap).

export interface WallTime {
  readonly year: number
  readonly month: number
  readonly day: number
  readonly hour: number
  readonly minute: number
  readonly second: number
  readonly ms: number
}

/** Interprets a local time as UTC. Returns undefined if there is no such date or time of day. */
export function interpretAsUtc(wall: WallTime): number | undefined {
  const { year, month, day, hour, minute, second, ms } = wall
  const date = new Date(0)
  date.setUTCFullYear(year, month - 1, day)
  date.setUTCHours(hour, minute, second, ms)
  const isSame =
    date.getUTCFullYear() === year &&
    date.getUTCMonth() === month - 1 &&
    date.getUTCDate() === day &&
    date.getUTCHours() === hour &&
    date.getUTCMinutes() === minute &&
    date.getUTCSeconds() === second
  return isSame ? date.getTime() : undefined
}

/** Searching a day each way is enough: no offset is larger, and no two clock changes are closer. */
const dayMs = 86_400_000

/** The UTC offsets, in ms, at which a zone shows this time; undefined for an unknown zone. */
export function findOffsets(wallUtcMs: number, timeZone: string): readonly number[] | undefined {
  const format = formatterOf(timeZone)
  if (format === undefined) return undefined
  const near = [-dayMs, 0, dayMs].map((away) => offsetAt(format, wallUtcMs + away))
  const offsets = [...new Set(near)].sort((a, b) => b - a)
  return offsets.filter((offset) => offsetAt(format, wallUtcMs - offset) === offset)
}

/**
 * Returns the first instant of the day whose midnight is given. Some zones change their clocks at
 * midnight, so that it comes twice or not at all. Returns NaN for an unknown zone.
 */
export function findStartOfDay(midnightUtcMs: number, timeZone: string): number {
  // If midnight is skipped, the day begins when the clocks of the day before would have shown it.
  const [offset = Number.NaN] = [midnightUtcMs, midnightUtcMs - dayMs].flatMap(
    (wallMs) => findOffsets(wallMs, timeZone) ?? [],
  )
  return midnightUtcMs - offset
}

/** Returns the date, as `2027-01-31`, that a zone has at an instant. An unknown zone is UTC. */
export function findLocalDate(atMs: number, timeZone: string): string {
  const format = formatterOf(timeZone)
  return new Date(atMs + (format ? offsetAt(format, atMs) : 0)).toISOString().slice(0, 10)
}

function formatterOf(timeZone: string): Intl.DateTimeFormat | undefined {
  if (last?.timeZone !== timeZone) last = { timeZone, format: createFormatter(timeZone) }
  return last.format
}

/** The last formatter is cached: creating one is slow, and a file has many times in one zone. */
let last:
  | { readonly timeZone: string; readonly format: Intl.DateTimeFormat | undefined }
  | undefined

function createFormatter(timeZone: string): Intl.DateTimeFormat | undefined {
  try {
    return new Intl.DateTimeFormat('en-US', {
      timeZone,
      calendar: 'gregory',
      numberingSystem: 'latn',
      hourCycle: 'h23',
      year: 'numeric',
      month: 'numeric',
      day: 'numeric',
      hour: 'numeric',
      minute: 'numeric',
      second: 'numeric',
    })
  } catch {
    return undefined
  }
}

function offsetAt(format: Intl.DateTimeFormat, atMs: number): number {
  const wholeMs = Math.floor(atMs / 1_000) * 1_000
  // The format is "3/14/2027, 03:00:00", so the numbers come in a fixed order.
  const [month = 0, day = 0, year = 0, hour = 0, minute = 0, second = 0] = format
    .format(wholeMs)
    .split(/\D+/)
    .map(Number)
  return Date.UTC(year, month - 1, day, hour, minute, second) - wholeMs
}
