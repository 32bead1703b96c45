// Builds the errors with which steps end, from what is stored and from the cluster's refusals.

import { SchedulerError } from '../base/errors.ts'
import { readProperty } from '../base/thrown-values.ts'
import { NonRetryableError } from '../worker/worker-outcomes.ts'
import type { StoredStep } from './step-journal.ts'
import { InvalidStep, StepFailed } from './step-types.ts'

/**
 * The prototypes of errors, by their names. JavaScript cannot list the loaded classes, so this has
 * the standard ones and those that steps have thrown in this process.
 */
const prototypes = new Map<string, object>(
  [EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError, NonRetryableError].map(
    (type) => [type.name, type.prototype],
  ),
)

export function rememberErrorClass(thrown: unknown, errorType: string): void {
  if (!(thrown instanceof Error) || errorType === 'Error') return
  const prototype = Object.getPrototypeOf(thrown) as object
  // A subclass that inherits its parent's `name` cannot be told from that parent later.
  const className = readProperty(readProperty(prototype, 'constructor'), 'name')
  if (className === errorType) prototypes.set(errorType, prototype)
}

/** Builds the error of a step that has failed in an earlier pass, or outside of this process. */
export function rebuildStepError({
  name,
  error,
  errorType,
}: Pick<StoredStep, 'name' | 'error' | 'errorType'>): Error {
  if (errorType === 'InvalidStep') return new InvalidStep(name, error)
  const cause = new Error(error)
  cause.name = errorType || 'Error'
  // The stack of this function would only mislead.
  cause.stack = `${cause.name}: ${error}`
  Object.setPrototypeOf(cause, prototypes.get(errorType) ?? Error.prototype)
  return new StepFailed(name, error, errorType, { cause })
}

/** An operator can fix these fields, for example by creating a queue, so they are retried. */
const fixableField = /^task\.(queue|target|callbacks|payload)\b/

/** Replaces a refusal that no retry would change. Any other error is returned as it is. */
export function convertRefusal(name: string, error: unknown): unknown {
  if (!(error instanceof SchedulerError)) return error
  const { rule, stepError } = error.metadata
  // The cluster has stored this refusal as the step's outcome.
  if (stepError !== undefined)
    return rebuildStepError({ name, error: stepError, errorType: error.code })
  const isNeverValid =
    rule === undefined
      ? error.violations.some(({ field }) => !fixableField.test(field))
      : rule !== 'OUTDATED_PAYLOAD' && rule !== 'CANCELLED_ABOVE'
  return isNeverValid ? new InvalidStep(name, error.message) : error
}
