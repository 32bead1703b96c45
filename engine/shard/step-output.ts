// Converts a job's steps to messages of the public API.

import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { idOf, listWaitingSteps, type LogLine, type StepRecord, type TaskRecord } from '#machine'

export function summarizeSteps(task: TaskRecord): Output<'StepSummary'> | null {
  const list = task.extra?.steps?.list
  if (list === undefined) return null
  const waiting = listWaitingSteps(task)
  const callCount = waiting.filter(({ kind }) => kind === 'CALL').length
  const signals = waiting.filter(({ kind }) => kind === 'SIGNAL')
  const newest = waiting.at(-1)
  const awaited = chooseAwaitedSignal(signals)
  return {
    totalCount: list.length,
    sleepingCount: waiting.length - callCount - signals.length,
    callingCount: callCount,
    lastName: (newest ?? list.at(-1))?.name ?? '',
    sleepEndTime: newest?.kind === 'SLEEP' ? toTimestamp(newest.endedAtMs) : null,
    signalCount: signals.length,
    awaitedSignal: awaited?.name ?? '',
    signalTimeoutTime: toTimestamp(awaited?.endedAtMs ?? 0),
  }
}

/**
 * Chooses the wait at whose timeout the job will react. Waits that began in one pass usually race
 * each other, so the first to end counts. One from an earlier pass has usually lost its race.
 */
function chooseAwaitedSignal(waits: readonly StepRecord[]): StepRecord | undefined {
  const newest = waits.filter(({ token }) => token === waits.at(-1)?.token)
  return newest.reverse().sort((a, b) => a.endedAtMs - b.endedAtMs)[0]
}

/** Results and logs are protected like payloads, so only the FULL view has them. */
export function stepToWire(step: StepRecord, isFull: boolean): Output<'JobStep'> {
  const { name, error, errorType, attemptCount } = step
  return {
    name,
    kind: `STEP_KIND_${step.kind}`,
    state: `STEP_STATE_${step.state}`,
    result: isFull ? Buffer.from(step.result).toString() : '',
    error,
    errorType,
    attemptCount,
    startTime: toTimestamp(step.startedAtMs),
    endTime: toTimestamp(step.endedAtMs),
    taskId: step.task && idOf(step.task),
    sender: step.sender?.actor ?? '',
    log: isFull ? step.log.map((line) => logLineToWire(line, 0)) : [],
  }
}

export function logLineToWire(line: LogLine, attemptNumber: number): Output<'LogLine'> {
  const { number: lineNumber, atMs, level, message } = line
  return {
    lineNumber,
    time: toTimestamp(atMs),
    level: `LOG_LEVEL_${level}`,
    message,
    attemptNumber,
  }
}
