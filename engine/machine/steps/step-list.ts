// Pure functions on a task's list of steps, which keep it within its limits.

import { logBytes } from '../attempts/attempt-output.ts'
import { limits } from '../limits.ts'
import { measureEarlyValues } from '../records/early-signals.ts'
import type { TaskRecord } from '../records/records.ts'
import type { StepRecord, Steps } from '../records/step-records.ts'

/** The approximate size of a step without its texts. */
const stepBytes = 48

export function findStep({ extra }: TaskRecord, name: string): StepRecord | undefined {
  return extra?.steps?.list.find((step) => step.name === name)
}

export function listWaitingSteps({ extra }: TaskRecord): StepRecord[] {
  return extra?.steps?.list.filter(({ state }) => state === 'WAITING') ?? []
}

/** Returns whether a waiting step ends by itself at its `endedAtMs`. */
export function isTimed({ kind }: StepRecord): boolean {
  return kind === 'SLEEP' || kind === 'SIGNAL'
}

export function hasReceivedSignals({ extra }: TaskRecord): boolean {
  if (extra?.earlySignals !== undefined) return true
  return extra?.steps?.list.some(({ sender }) => sender !== undefined) === true
}

export function hasUnseenSignal({ list }: Steps): boolean {
  return list.some(({ sender, isUnseen }) => sender !== undefined && isUnseen === true)
}

/** Early signals count too, so that there is room for them when their waits begin (SIGNAL-1). */
export function hasRoomForResult(task: TaskRecord, addedBytes: number): boolean {
  const usedBytes = (task.extra?.steps?.resultBytes ?? 0) + measureEarlyValues(task)
  return usedBytes + addedBytes <= limits.stepResultBytesMax
}

/**
 * Adds steps, or replaces those with the same names. They go to the end of the list, so that a
 * worker can replay the steps in the order in which they ended.
 */
export function putSteps(
  steps: Steps,
  changed: readonly Omit<StepRecord, 'stepCountAtChange'>[],
): Steps {
  const names = new Set(changed.map(({ name }) => name))
  const list = steps.list.filter(({ name }) => !names.has(name))
  const stepCountAtChange = list.length + changed.length
  for (const step of changed) list.push({ ...step, stepCountAtChange })
  return replaceStepList(steps, list)
}

/** Takes over the list, measures it, and drops the oldest steps' logs if they are too large. */
export function replaceStepList(steps: Steps, list: StepRecord[]): Steps {
  let [resultBytes, otherBytes, loggedBytes] = [0, 0, 0]
  for (let at = list.length - 1; at >= 0; at -= 1) {
    const step = list[at] as StepRecord
    resultBytes += step.result.length
    otherBytes += stepBytes + step.name.length + step.task.length
    otherBytes += step.error.length + step.errorType.length + (step.sender?.actor.length ?? 0)
    if (step.log.length === 0) continue
    if (loggedBytes < limits.stepLogBytesMax) loggedBytes += logBytes(step)
    else list[at] = { ...step, log: [] }
  }
  return { ...steps, list, resultBytes, bytes: resultBytes + otherBytes + loggedBytes }
}

/** Copies a result, which would otherwise keep a whole log entry or another record in memory. */
export function copyResult(result: Uint8Array): Uint8Array {
  return Uint8Array.prototype.slice.call(result)
}
