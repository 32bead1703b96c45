// Lets a redriven job continue at the step that failed. Its completed steps stay (STEP-1).
//   STEP-13. A step whose function has succeeded is not repeated by a redrive, even if its result
//       could not be stored. It becomes a completed step without a result.

import { isKnownDone } from '../attempts/late-success.ts'
import { readChild } from '../groups/ancestors.ts'
import { isRuleActive } from '../level.ts'
import type { TaskRecord } from '../records/records.ts'
import { invalidStepType, noSteps, type StepRecord } from '../records/step-records.ts'
import { amendSteps, type State } from '../state.ts'
import { markFinalTimeouts, recountTimeouts } from './late-signals.ts'
import { listStepsToRedrive, wasCaught } from './step-failures.ts'
import { replaceStepList } from './step-list.ts'
import { unmarkUnseen } from './step-order.ts'
import { collectEndedCalls } from './step-waits.ts'

/** Takes back the failures that ended the job, and calls `redrive` for their failed children. */
export function redriveSteps(
  state: State,
  task: TaskRecord,
  redrive: (child: TaskRecord) => void,
): void {
  collectEndedCalls(state, task)
  const before = markFinalTimeouts(state, task, task.extra?.steps ?? noSteps)
  const redriven = new Set(listStepsToRedrive(before))
  const children: TaskRecord[] = []
  const list = before.list.flatMap((step): StepRecord[] => {
    if (hasLostResult(step) && isRuleActive(state, 'unstorableStepsStayDone'))
      return [{ ...step, state: 'COMPLETED' }]
    if (!redriven.has(step)) return [step]
    const child = step.kind === 'CALL' ? readChild(state.tasks, step.task, task.number) : undefined
    // The handler takes a forgotten step anew. For a call, that creates another child.
    if (child === undefined || child.state === 'CANCELLED' || child.state === 'EXPIRED') return []
    children.push(child)
    return [{ ...unmarkUnseen(step), state: 'WAITING', endedAtMs: 0 }]
  })
  // If the step fails again, it does so after the compensating steps, and the list looks harmless.
  const isMarked =
    isRuleActive(state, 'compensationIsRemembered') &&
    [...redriven].some((step) => wasCaught(before, step))
  const kept = { ...before, uncaught: '', ...(isMarked && { mayHaveCompensated: true }) }
  amendSteps(state, task, { steps: replaceStepList(kept, recountTimeouts(state, list)) })
  for (const child of children)
    if (child.state === 'FAILED' && isSafeToRepeat(child)) redrive(child)
  // A child may have been redriven by itself, and have completed since.
  collectEndedCalls(state, task)
}

function hasLostResult({ kind, state, errorType }: StepRecord): boolean {
  return kind === 'RUN' && state === 'FAILED' && errorType === invalidStepType
}

/** The other children run again only if a client names them. */
export function isSafeToRepeat(child: TaskRecord): boolean {
  return child.definition.guarantee === 'AT_LEAST_ONCE' && !isKnownDone(child)
}
