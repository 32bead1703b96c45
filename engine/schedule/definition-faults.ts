// Validation that applies only to new schedule definitions. A schedule that is already running must
// not stop because a later version is stricter.

import { ambiguousWeekdays } from './cron-dialects.ts'
import { untilFault } from './rrule-syntax.ts'
import type { SpecViolation } from './spec.ts'

/** The texts of a spec, as the API names them. */
interface SpecTexts {
  readonly cron: readonly string[]
  readonly excludeCron: readonly string[]
  readonly rrules: readonly string[]
}

const checks = [
  { name: 'cron', field: 'cron', faultOf: ambiguousWeekdays },
  { name: 'excludeCron', field: 'exclude_cron', faultOf: ambiguousWeekdays },
  { name: 'rrules', field: 'rrules', faultOf: untilFault },
] as const

/**
 * Lists a spec's violations. Expressions that are already in `known`, the definition being
 * replaced, are not checked.
 */
export function definitionFaults(spec: SpecTexts, known?: SpecTexts): SpecViolation[] {
  return checks.flatMap(({ name, field, faultOf }) =>
    spec[name].flatMap((text, at) => {
      const description = known?.[name].includes(text) === true ? undefined : faultOf(text)
      return description === undefined ? [] : [{ field: `${field}[${at}]`, description }]
    }),
  )
}
