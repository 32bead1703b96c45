// Decides what happens to a call that is valid, but probably a mistake.
//   CLIENT-26. Such a call is carried out as it was written. Each job warns once about each kind of
//       mistake, and only a job with the option `strict` refuses it.

import { type FieldViolation, SchedulerError } from '../base/errors.ts'

export const isStrict = (option: boolean | undefined): boolean =>
  option ?? process.env['SCHEDD_STRICT'] === '1'

export class Strictness {
  private readonly job: string
  /** Warnings are counted by code and not by field, because a path may hold the keys of a map. */
  private readonly warnedCodes = new Set<string>()

  constructor(job: string) {
    this.job = job
  }

  /** `strict` is the job's option, which its application may set after the job was defined. */
  warnOrRefuse(code: string, violation: FieldViolation, strict: boolean | undefined): void {
    if (!isStrict(strict)) return this.warn(code, violation)
    const details = { tryAgain: 'no', violations: [violation] } as const
    throw new SchedulerError('INVALID_ARGUMENT', this.describe(violation), details)
  }

  warn(code: string, violation: FieldViolation): void {
    if (this.warnedCodes.has(code)) return
    this.warnedCodes.add(code)
    process.emitWarning(this.describe(violation), { type: 'SchedulerWarning', code })
  }

  private describe({ field, description }: FieldViolation): string {
    return `the job ${this.job}: ${field}: ${description}`
  }
}
