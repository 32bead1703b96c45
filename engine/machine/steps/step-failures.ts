// Decides when a step has failed for good, and which failures a redrive takes back.
//   STEP-3. If a step's failure uses up the retries, the step fails instead of its task. The
//       handler then runs again, gets the error from the step, and may catch it. The worker cannot
//       decide this by itself, because most retry policies end by age.

import type { AttemptRecord } from '../records/records.ts'
import type { StepRecord, Steps } from '../records/step-records.ts'
import { putSteps } from './step-list.ts'

/** Lists the steps whose functions have failed in the attempt with this token. */
export function listFailingSteps({ list }: Steps, token: number): StepRecord[] {
  return list.filter((step) => step.state === 'RETRYING' && step.token === token)
}

/**
 * Fails the steps that have caused an attempt which may not be retried. Returns undefined if there
 * are none. Other steps may have failed beside them, and keep the retries that they have left.
 */
export function failExhaustedSteps(steps: Steps, attempt: AttemptRecord): Steps | undefined {
  const failing = listFailingSteps(steps, attempt.token)
  const highestCount = Math.max(...failing.map(({ attemptCount }) => attemptCount))
  const exhausted = failing.filter(({ errorType, attemptCount }) =>
    // A retry rule can make an error permanent, which the worker does not know.
    attempt.outcome === 'FAILED_PERMANENT'
      ? errorType === attempt.details?.errorType
      : attemptCount === highestCount,
  )
  const failed = exhausted.map((step): StepRecord => ({ ...step, state: 'FAILED' }))
  return failed.length === 0 ? undefined : putSteps(steps, failed)
}

/**
 * Lists the steps that a redrive tries again: the failure that ended the job, those that failed
 * beside it, those that no handler has seen, and those after which no step began. The handler has
 * caught any other failure and taken further steps because of it. If that one succeeded now, the
 * job would have taken both ways.
 */
export function listStepsToRedrive({ list, uncaught }: Steps): StepRecord[] {
  const fatal = list.find(({ name }) => name === uncaught)
  const counts = [list.length, fatal?.stepCountAtChange]
  return list.filter(
    ({ state, stepCountAtChange, isUnseen }) =>
      state === 'RETRYING' ||
      (state === 'FAILED' && (isUnseen === true || counts.includes(stepCountAtChange))),
  )
}

/**
 * Returns whether the step has failed, and new steps have been stored since. Those may only have
 * run beside it, but the clocks of several nodes cannot safely tell that from a compensation.
 */
export function wasCaught({ list }: Steps, step: StepRecord): boolean {
  return step.state === 'FAILED' && step.isUnseen !== true && step.stepCountAtChange < list.length
}
