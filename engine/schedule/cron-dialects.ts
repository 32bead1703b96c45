// Recognises expressions that are written for other schedulers (EventBridge, systemd, Quartz), and
// suggests the equivalent for schedd.

const dayNames = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT']

/**
 * The error message, with a translation, for an expression of another scheduler; undefined if none
 * is recognised. `text` is trimmed and in upper case.
 */
export function describeForeignSyntax(text: string): string | undefined {
  const rate = /^RATE\(\s*(\d+)\s+(MINUTE|HOUR|DAY)S?\s*\)$/.exec(text)
  if (rate !== null) {
    const every = `${rate[1]}${(rate[2] ?? '').charAt(0).toLowerCase()}`
    return `is a rate of Amazon EventBridge; put the duration, ${every}, in the field intervals`
  }
  const wrapped = /^CRON\((.*)\)$/.exec(text)
  const fields = (wrapped?.[1] ?? text).trim().split(/\s+/)
  // EventBridge has "?" in a day field; at those positions we and Quartz have hours and months.
  const isEventBridge = fields.length === 6 && (fields[2] === '?' || fields[4] === '?')
  if (isEventBridge || (wrapped !== null && fields.length === 6)) {
    const translated = fromEventBridge(fields)
    return `is written for Amazon EventBridge, with the year last; write "${translated}"`
  }
  if (wrapped !== null) return `has "cron()" around it; write "${fields.join(' ')}"`
  if (/^((MON|TUE|WED|THU|FRI|SAT|SUN)\S*\s+)?(\*|\d{4})-\S+-\S+(\s+\S+)?$/.test(text)) {
    return 'is a calendar event of systemd; write cron, for example "0 2 * * *" for 02:00 every day'
  }
  return undefined
}

function fromEventBridge(fields: readonly string[]): string {
  const [minute = '', hour = '', day = '', month = '', weekday = '', year = ''] = fields
  const star = (field: string): string => (field === '?' ? '*' : field)
  const plain = [minute, hour, star(day), month, replaceWeekdayNumbers(star(weekday), 1)]
  return (year === '*' ? plain : ['0', ...plain, year]).join(' ')
}

/**
 * The error message if the weekday numbers are ambiguous. Quartz counts Sunday as 1, others as 0,
 * and an expression with "?" or a year mostly comes from Quartz. Only new definitions are checked.
 */
export function describeAmbiguousWeekdays(text: string): string | undefined {
  const fields = text.trim().toUpperCase().split(/\s+/)
  const looksLikeQuartz = fields.length === 7 || fields.includes('?')
  const weekday = fields[fields.length === 5 ? 4 : 5] ?? ''
  const numbers = findWeekdayNumbers(weekday)
  // Quartz has no day 0, so an expression with one is unambiguous.
  if (!looksLikeQuartz || numbers.length === 0 || numbers.includes(0)) return undefined
  const [there, here] = [replaceWeekdayNumbers(weekday, 1), replaceWeekdayNumbers(weekday, 0)]
  return (
    `day of week "${weekday}": is ${there} in Quartz, whose expressions look like this one, and ` +
    `${here} elsewhere; write "${there}" or "${here}"`
  )
}

/** Matches the weekday numbers in a field, but not steps or the "3" of "6#3". */
const weekdayNumber = /(?<![#/\d])\d(?!\d)/g

function findWeekdayNumbers(field: string): number[] {
  return [...field.matchAll(weekdayNumber)].map(([digit]) => Number(digit))
}

function replaceWeekdayNumbers(field: string, sunday: number): string {
  return field.replace(weekdayNumber, (digit) => dayNames[(Number(digit) + 7 - sunday) % 7] ?? '')
}
