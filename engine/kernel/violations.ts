// Collects the field violations of one request, so that the client gets them all at once.

import { type FieldViolation, SchedulerError } from './errors.ts'

/** The maximum number of violations that one error reports. */
const violationsMax = 20

export class Violations {
  private readonly list: FieldViolation[] = []

  add(field: string, description: string): void {
    this.addViolation({ field, description })
  }

  addViolation(violation: FieldViolation): void {
    if (this.list.length < violationsMax) this.list.push(violation)
  }

  get any(): boolean {
    return this.list.length > 0
  }

  toError(metadata: Readonly<Record<string, string>> = {}): SchedulerError {
    const [first] = this.list
    const more = this.list.length > 1 ? ` (and ${this.list.length - 1} more)` : ''
    const message = first === undefined ? 'invalid' : `${first.field}: ${first.description}${more}`
    return new SchedulerError('INVALID_ARGUMENT', message, { violations: [...this.list], metadata })
  }

  /** Throws INVALID_ARGUMENT if any violation was added. */
  check(): void {
    if (this.any) throw this.toError()
  }
}

/** Creates the error for a single violation. */
export function invalid(field: string, description: string): SchedulerError {
  const violations = new Violations()
  violations.add(field, description)
  return violations.toError()
}
