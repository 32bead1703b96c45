// Parses the times that users type into the task and schedule forms. Pure.

import type { Values } from './form.ts'

/** Numbers with units, such as `1h 30m`: the cluster reads them. */
const span = /^(?:\d+(?:\.\d+)?\s*[a-z]+\s*)+$/i

/** A delay from now, or a time in the user's own zone. */
export function timeOf(text: string): object {
  const written = text.trim()
  if (written === '') return {}
  if (span.test(written)) return { delay: written }
  const time = new Date(written)
  if (Number.isNaN(time.getTime())) {
    throw new Error(`When: "${text}" is neither a duration, such as 10s, nor a time`)
  }
  // Browsers take the 30th of February for a day in March.
  const [, day] = /^\d{4}-\d\d-(\d\d)(?![^]*(?:Z|[+-]\d\d:?\d\d)$)/i.exec(written) ?? []
  if (day !== undefined && Number(day) !== time.getDate() && written.length > 10) {
    throw new Error(`When: "${text}" is a day that does not exist`)
  }
  return { scheduleTime: time.toISOString() }
}

/** A cron expression, a cron alias, or `every` and a duration. */
export function specOf(values: Values): object {
  const text = (values['times'] ?? '').trim()
  const [, every = ''] = /^every\s+(.+)$/i.exec(text) ?? []
  if (every === '') return { cron: text === '' ? [] : [text], timeZone: values['zone'] ?? '' }
  // The cluster parses and validates the duration.
  return { intervals: [{ every }] }
}
