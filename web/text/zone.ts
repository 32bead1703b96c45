// Formats and parses times in the display time zone, which all pages use. The user sets it to
// either the browser's zone or UTC.

/** An ISO time, or milliseconds since 1970. */
type Time = string | number

const localZone = Intl.DateTimeFormat().resolvedOptions().timeZone
let zone = localZone
/** Formatters are cached, because creating one takes far longer than using it. */
const formats = new Map<string, Intl.DateTimeFormat>()

export function showUtc(isUtc: boolean): void {
  zone = isUtc ? 'UTC' : localZone
  formats.clear()
}

/** Returns the display zone's IANA name, such as `Europe/Zurich`. */
export const displayZone = (): string => zone

/** Returns a readable name for a zone, such as `Zurich time` or `UTC`. */
export function zoneName(of = zone): string {
  return of.includes('/') ? `${of.replace(/^.*\//, '').replaceAll('_', ' ')} time` : of
}

export const localZoneName = (): string => zoneName(localZone)

function format(time: Time, options: Intl.DateTimeFormatOptions): string {
  const key = JSON.stringify(options)
  const known = formats.get(key) ?? new Intl.DateTimeFormat('en-GB', { ...options, timeZone: zone })
  formats.set(key, known)
  return known.format(new Date(time))
}

/** Formats a time like `14:05`. */
export function clockTime(time: Time, { hasSeconds = false } = {}): string {
  return format(time, { timeStyle: hasSeconds ? 'medium' : 'short' })
}

/** Formats a date like `Sun 31 Jan`. */
export function formatDay(time: Time): string {
  return format(time, { weekday: 'short', day: 'numeric', month: 'short' }).replace(',', '')
}

/** Formats a time like `31 Jan 2027, 14:05:00`. */
export function dateTime(time: Time): string {
  return format(time, { dateStyle: 'medium', timeStyle: 'medium' })
}

/**
 * Formats a time for an input field, like `2027-01-31 14:05:00`, so that `parseInstant` can parse
 * it.
 */
export function editableTime(time: Time): string {
  const date = format(time, { year: 'numeric', month: '2-digit', day: '2-digit' })
  return `${date.split('/').toReversed().join('-')} ${clockTime(time, { hasSeconds: true })}`
}

const timePattern =
  /^(\d{4}-\d\d-\d\d)(?:[T ]+(\d?\d:\d\d)(:\d\d(?:\.\d+)?)?)? *(Z|[+-]\d\d:?\d\d)?$/i

/**
 * Parses text such as `2027-01-31 15:00` into an ISO time. The text is in the display zone unless
 * it has an offset. Returns undefined if the text is invalid or the day does not exist.
 */
export function parseInstant(text: string): string | undefined {
  const [, date, minutes = '00:00', seconds = ':00', offset] = timePattern.exec(text.trim()) ?? []
  // Reject dates such as 30 February, which browsers would roll over into March.
  if (date === undefined || new Date(date).toJSON()?.slice(0, 10) !== date) return undefined
  const suffix = offset?.toUpperCase() ?? (zone === 'UTC' ? 'Z' : '')
  return new Date(`${date}T${minutes.padStart(5, '0')}${seconds}${suffix}`).toJSON() ?? undefined
}
