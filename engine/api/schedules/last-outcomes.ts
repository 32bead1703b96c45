// Shows a schedule's last success and last failure, which outlast the tasks of those runs.

import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import {
  idOf,
  lifeOf,
  occurrenceKey,
  type RunOutcome,
  type ScheduleLife,
  type ScheduleRecord,
} from '#machine'
import { buildExplanation, type Explanation } from '../tasks/reads/task-explain.ts'

export function runOutcomeToWire(
  scheduleKey: string,
  outcome: RunOutcome | undefined,
): Output<'RunOutcome'> | null {
  if (outcome === undefined) return null
  return {
    taskId: idOf(occurrenceKey(scheduleKey, outcome.nominalMs)),
    nominalTime: toTimestamp(outcome.nominalMs),
    endTime: toTimestamp(outcome.endedAtMs),
    errorMessage: outcome.error,
  }
}

/** Finds how a run ended, if the schedule remembers that. A redriven run may have had both ends. */
export function findRememberedRun(
  { lastSuccess, lastFailure, runs }: ScheduleLife,
  nominalMs: number,
): (RunOutcome & { readonly state: 'COMPLETED' | 'FAILED' | 'EXPIRED' }) | undefined {
  if (runs.includes(nominalMs)) return undefined
  if (lastSuccess?.nominalMs === nominalMs) return { ...lastSuccess, state: 'COMPLETED' }
  if (lastFailure?.nominalMs !== nominalMs) return undefined
  return { ...lastFailure, state: lastFailure.isExpired ? 'EXPIRED' : 'FAILED' }
}

export function explainLastOutcomes(schedule: ScheduleRecord): Explanation[] {
  const { lastSuccess, lastFailure } = lifeOf(schedule)
  const explain = (code: string, verb: string, outcome: RunOutcome | undefined): Explanation[] => {
    if (outcome === undefined) return []
    const id = idOf(occurrenceKey(schedule.key, outcome.nominalMs))
    const message = `the last run that ${verb} was ${id}${outcome.error && `: ${outcome.error}`}`
    return [buildExplanation(code, message, outcome.endedAtMs)]
  }
  return [
    ...explain('LAST_SUCCESS', 'completed', lastSuccess),
    ...explain('LAST_FAILURE', 'failed', lastFailure),
  ]
}

export function explainRemovedRun(
  schedule: ScheduleRecord,
  nominalMs: number,
): Explanation | undefined {
  const run = findRememberedRun(lifeOf(schedule), nominalMs)
  if (run === undefined) return undefined
  const id = idOf(occurrenceKey(schedule.key, nominalMs))
  const end = run.state === 'COMPLETED' ? 'completed' : `failed: ${run.error}`
  const message = `it ran as task ${id}, which is no longer stored, and ${end}`
  return buildExplanation('RAN', message, run.endedAtMs)
}
