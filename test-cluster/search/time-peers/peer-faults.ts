// Lists the known cases in which another library (a peer) computes different schedule times than we
// do. Each exception is as narrow as possible, and in each case another library or our naive model
// agrees with us.

import { daySeconds } from '#engine/schedule/months'
import { zoneOf } from '#engine/schedule/zone'

/** Returns why the library may disagree about this time, or undefined if it must agree. */
export type Excuse = (second: number) => string | undefined

const has = (rule: string, ...parts: readonly string[]): boolean =>
  parts.some((part) => rule.includes(part))

/** croner 11 differs in times that a clock change skips or repeats, usually in the next hour. */
export function cronerExcuse(timeZone: string): Excuse {
  const zone = zoneOf(timeZone)
  return (second) => {
    const { beganAt, before, offset } = zone.at(second)
    if (second >= beganAt + Math.abs(offset - before)) return undefined
    return before < offset
      ? 'croner: of several times in a gap some are dropped'
      : 'croner: of several times that come twice some run twice'
  }
}

/** Returns the known difference of python-dateutil 2.8. */
export function dateutilExcuse(rule: string, start: number): Excuse {
  const isOf = has(rule, 'FREQ=WEEKLY') && has(rule, 'BYSETPOS=')
  return (second) =>
    isOf && second < start + 7 * daySeconds
      ? 'python-dateutil: BYSETPOS counts in what the start leaves of the first week'
      : undefined
}

/** Returns the known differences of libical 3.0. */
export function libicalExcuse(rule: string): Excuse {
  const reason = libicalReason(rule)
  return () => reason
}

function libicalReason(rule: string): string | undefined {
  const isOfTimes = has(rule, 'BYHOUR=', 'BYMINUTE=', 'FREQ=DAILY', 'FREQ=WEEKLY')
  if (has(rule, 'BYSETPOS=') && isOfTimes) return 'libical: BYSETPOS chooses among days, not times'
  if (has(rule, 'FREQ=DAILY') && /BYMONTHDAY=[^;]*-/.test(rule)) {
    return 'libical: FREQ=DAILY knows no days from the end of a month'
  }
  if (has(rule, 'BYSETPOS=') && /BYMONTHDAY=[^;]*-/.test(rule)) {
    return 'libical: BYSETPOS counts a day twice that is named from both ends of the month'
  }
  const isSparse = /INTERVAL=([2-9]|\d\d)/.test(rule)
  if (has(rule, 'FREQ=WEEKLY') && isSparse && !has(rule, 'WKST=SU')) {
    return 'libical: weeks begin on Sunday, whatever WKST says'
  }
  if (has(rule, 'FREQ=YEARLY') && has(rule, 'BYMONTHDAY=') && !has(rule, 'BYMONTH=')) {
    return 'libical: BYMONTHDAY of a year counts in one month alone'
  }
  return undefined
}
