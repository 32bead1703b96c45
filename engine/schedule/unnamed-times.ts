// Warns about recurrence rules that take the parts which they omit from the schedule's start time,
// with a result that their author is unlikely to expect.

import { parseRrule } from './rrule-syntax.ts'
import type { SpecViolation } from './spec.ts'

/**
 * Checks rules that are known to be valid. `anchor` is the wall time from which they count, encoded
 * as if it were UTC.
 */
export function findImplicitTimeParts(rrules: readonly string[], anchor: Date): SpecViolation[] {
  const [minute, second] = [anchor.getUTCMinutes(), anchor.getUTCSeconds()]
  return rrules.flatMap((text, at) => {
    const { hours, minutes, seconds } = parseRrule(text)
    if (hours.length + minutes.length === 0) return []
    const unnamed = [
      ...(minutes.length === 0 && minute !== 0 ? ['BYMINUTE'] : []),
      ...(seconds.length === 0 && second !== 0 ? ['BYSECOND'] : []),
    ]
    if (unnamed.length === 0) return []
    const time = [hours[0] ?? anchor.getUTCHours(), minutes[0] ?? minute, seconds[0] ?? second]
      .map((part) => String(part).padStart(2, '0'))
      .join(':')
    const description =
      `runs at ${time}, since omitted minutes and seconds come from the schedule's start or ` +
      `creation; add ${unnamed.map((part) => `;${part}=0`).join('')}`
    return [{ field: `rrules[${at}]`, description }]
  })
}

/**
 * Finds the rules that would first run at `startMs` if that were a whole second. A rule's times are
 * whole seconds, so a start such as `Date.now()` plus a trial comes just after the first of them.
 */
export function findMissedStarts(rrules: readonly string[], startMs: number): SpecViolation[] {
  if (startMs % 1000 === 0) return []
  return rrules.flatMap((text, at) => {
    const { months, monthDays, days, hours, minutes, seconds } = parseRrule(text)
    if ([months, monthDays, days, hours, minutes, seconds].flat().length > 0) return []
    const description =
      'does not run at its start, but first a whole period later, since start_time has a ' +
      'fraction of a second; to run then, round start_time up to a whole second'
    return [{ field: `rrules[${at}]`, description }]
  })
}
