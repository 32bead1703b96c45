// Warns about recurrence rules that give a time of day but omit its minute or second. Such a rule
// takes the missing parts from the schedule's start time.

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
