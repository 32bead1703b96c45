// Lists the waits for signals that a replay must not pass. Suppose that a deploy adds an approval
// before a payout, and is rolled back. The old code knows no such wait, and would pay as soon as the
// job wakes, even if the signal is a rejection. Its worker therefore holds back every new step until
// the handler has asked for these waits (CLIENT-63).

import type { Output } from '#engine/kernel/wire-types'
import type { StepRecord, TaskRecord } from '#machine'

/** The times of steps come from the clocks of different nodes. */
const clockSkewMs = 1_000

/** `granted` are the steps of the task's assignment, in their order. */
export function listRequiredWaits(
  task: TaskRecord,
  granted: readonly StepRecord[],
): Output<'RequiredWait'>[] {
  // A handler may catch a step's failure, and wait for an operator before it gives up. If the step
  // succeeds after a redrive, the same code takes another way, and never comes to that wait.
  if (task.extra?.steps?.mayHaveCompensated === true) return []
  return granted
    .filter(({ kind }) => kind === 'SIGNAL')
    .map((wait) => ({
      name: wait.name,
      position: granted.findIndex((step) => step === wait || wasSeenAfter(step, wait)),
    }))
}

/**
 * Returns whether the handler has surely begun the wait before it saw the step's outcome. A replay
 * keeps that order, because the outcome may win a race and cancel the branch that leads to the wait.
 */
function wasSeenAfter(step: StepRecord, wait: StepRecord): boolean {
  if (step.state !== 'COMPLETED' && step.state !== 'FAILED') return false
  // The other kinds answer only in a later pass than the one that has stored them.
  const answersAtOnce = step.kind === 'RUN' || step.kind === 'ENQUEUE'
  const isOfLaterPass = answersAtOnce ? step.token > wait.token : step.token >= wait.token
  if (isOfLaterPass) return true
  if (step.token === wait.token && step.sequence !== undefined && wait.sequence !== undefined)
    return step.sequence >= wait.sequence
  return step.endedAtMs > wait.startedAtMs + clockSkewMs
}
