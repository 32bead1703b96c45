// Validation that applies only to new schedule definitions. A schedule that is already running must
// not stop because a later version is stricter.

import { describeAmbiguousWeekdays } from './cron-dialects.ts'
import { describeInvalidUntil } from './rrule-syntax.ts'
import type { SpecViolation } from './spec.ts'

/** The texts of a spec, as the API names them. */
interface SpecTexts {
  readonly cron: readonly string[]
  readonly excludeCron: readonly string[]
  readonly rrules: readonly string[]
}

const checks = [
  { name: 'cron', field: 'cron', faultOf: describeAmbiguousWeekdays },
  { name: 'excludeCron', field: 'exclude_cron', faultOf: describeAmbiguousWeekdays },
  { name: 'rrules', field: 'rrules', faultOf: describeInvalidUntil },
] as const

/**
 * Lists a spec's violations. Expressions that are already in `known`, the definition being
 * replaced, are not checked.
 */
export function validateNewDefinition(spec: SpecTexts, known?: SpecTexts): SpecViolation[] {
  return checks.flatMap(({ name, field, faultOf }) =>
    spec[name].flatMap((text, at) => {
      const description = known?.[name].includes(text) === true ? undefined : faultOf(text)
      return description === undefined ? [] : [{ field: `${field}[${at}]`, description }]
    }),
  )
}
