// Keeps a job's outcomes in the order in which its handler sees them, which decides its races.
//   STEP-8. An outcome that arises outside of the running attempt gets its place in the order at
//       the next grant: after all that a handler has seen, and otherwise by its time.
//   STEP-14. The outcomes of one attempt are in the order in which their worker has numbered them.
//       It can therefore send many at once, and they share commits.
//
// Sleeps, calls and late results end outside of an attempt. A call of five seconds thus loses to a
// sleep of two, however long its caller is held up. And a call that ends while a step's function
// runs cannot beat that step in a replay, after it has lost to it in the first pass.

import { isRuleActive } from '../level.ts'
import type { StepRecord, Steps } from '../records/step-records.ts'
import type { State } from '../state.ts'
import { putSteps } from './step-list.ts'

export function markUnseen(state: State, step: StepRecord): StepRecord {
  return isRuleActive(state, 'stepsEndInOrder') ? { ...step, isUnseen: true } : step
}

export function unmarkUnseen(step: StepRecord): StepRecord {
  const { isUnseen: _, ...seen } = step
  return seen
}

/** Moves the step that was stored last in front of the outcomes that have overtaken it. */
export function placeBySequence(steps: Steps): Steps {
  const last = steps.list.at(-1)
  if (last?.sequence === undefined) return steps
  const { token, sequence } = last
  const at = steps.list.findIndex((one) => one.token === token && (one.sequence ?? 0) > sequence)
  return at < 0 ? steps : { ...steps, list: steps.list.slice(0, -1).toSpliced(at, 0, last) }
}

/**
 * Gives a new wait for a signal the number of its attempt's next outcome. The wait moves in the list
 * when it ends, and a replay still has to know which outcomes the handler saw after it (CLIENT-63).
 */
export function numberWait<Step extends Pick<StepRecord, 'kind' | 'token' | 'sequence'>>(
  state: State,
  { list }: Steps,
  step: Step,
): Step {
  if (step.kind !== 'SIGNAL' || !isRuleActive(state, 'waitsAreNumbered')) return step
  const outcomes = list.filter(({ kind, token }) => kind !== 'SIGNAL' && token === step.token)
  return { ...step, sequence: Math.max(0, ...outcomes.map(({ sequence = 0 }) => sequence)) + 1 }
}

/** Gives the unseen outcomes their final places, because an attempt is about to get them. */
export function placeUnseenSteps(steps: Steps): Steps {
  const unseen = steps.list.filter(({ isUnseen }) => isUnseen === true)
  if (unseen.length === 0) return steps
  return putSteps(steps, unseen.sort((a, b) => a.endedAtMs - b.endedAtMs).map(unmarkUnseen))
}

/**
 * Lists the steps for the attempt in flight. Its assignment is built a moment after its grant, and
 * must not have an outcome of that moment, whose place is not final yet.
 */
export function listGrantedSteps({ list }: Steps): StepRecord[] {
  return list.flatMap((step): StepRecord[] => {
    if (step.backoff !== undefined) return [{ ...step, state: 'WAITING' }] // STEP-15
    if (step.isUnseen !== true) return [step]
    return step.kind === 'RUN' ? [] : [{ ...step, state: 'WAITING' }]
  })
}
