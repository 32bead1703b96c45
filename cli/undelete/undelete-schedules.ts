// Puts the missing schedules of a past moment back into the running cluster. A schedule keeps its
// pause, and continues with the runs that its `max_runs` had left.

import type { ScheduleCandidate } from '#engine'
import { msToSpan } from '../input/times.ts'
import { chooseQueueToValidate } from './task-validator.ts'
import {
  catchRefusal,
  readPresent,
  Refusal,
  splitIntoBatches,
  type UndeleteRun,
  type Verdict,
} from './undelete-run.ts'

const concurrentCallsMax = 16

export interface ScheduleChoices {
  /** If true, all schedules come back paused. */
  readonly pauses: boolean
}

interface Circumstances extends ScheduleChoices {
  readonly nowMs: number
}

/** Yields the results in batches, as they become known. */
export async function* undeleteSchedules(
  run: UndeleteRun,
  candidates: readonly ScheduleCandidate[],
  choices: ScheduleChoices,
): AsyncGenerator<readonly Verdict[]> {
  const { session } = run
  const { call, namespace } = session
  const missing: ScheduleCandidate[] = []
  const existing: Verdict[] = []
  for (const batch of splitIntoBatches(candidates, concurrentCallsMax)) {
    const answers = await Promise.all(
      batch.map(({ id }) => catchRefusal(call('GetSchedule', { namespace, scheduleId: id }))),
    )
    for (const [at, candidate] of batch.entries()) {
      if (answers[at] instanceof Refusal) missing.push(candidate)
      else existing.push({ id: candidate.id, result: 'exists', detail: '' })
    }
  }
  yield existing
  const circumstances = { ...choices, nowMs: (await readPresent(session)).nowMs }
  for (const batch of splitIntoBatches(missing, concurrentCallsMax)) {
    yield await Promise.all(batch.map((one) => undeleteSchedule(run, one, circumstances)))
  }
}

async function undeleteSchedule(
  { session, moment, isDryRun, remarks }: UndeleteRun,
  candidate: ScheduleCandidate,
  { pauses, nowMs }: Circumstances,
): Promise<Verdict> {
  const { id, isKnown, runsLeft, hasEnded } = candidate
  const skip = (detail: string): Verdict => ({ id, result: 'skipped', detail })
  if (runsLeft === 0) return skip('it has used up its max_runs')
  if (hasEnded) return skip('it had no runs left')
  if (runsLeft !== undefined && !isKnown) {
    return skip('the archive is incomplete, so it may have used up its max_runs since')
  }
  const maxRuns = runsLeft ?? 0
  const { untilMs = 0, reason = '' } = candidate.pause ?? {}
  const wasPaused = candidate.pause !== undefined && (untilMs === 0 || untilMs > nowMs)
  const initialPauseReason = wasPaused || pauses ? reason || 'undeleted' : ''
  const built = moment.schedules.buildSchedule(candidate, nowMs)
  const own = built.taskTemplate?.queue ?? ''
  const queue = isDryRun ? await chooseQueueToValidate(session, own) : own
  const taskTemplate = { ...built.taskTemplate, queue }
  const schedule = { ...built, taskTemplate, maxRuns: String(maxRuns), initialPauseReason }
  const request = { schedule, hasRunBefore: true, validateOnly: isDryRun }
  const answer = await catchRefusal(session.call('CreateSchedule', request))
  if (answer instanceof Refusal) {
    if (answer.code === 'SCHEDULE_EXISTS') return { id, result: 'exists', detail: '' }
    if (answer.message.includes('has no time in the future')) return skip('its times have passed')
    return { id, result: 'failed', detail: answer.message }
  }
  const endsPause = wasPaused && untilMs !== 0 && !pauses
  if (endsPause && !isDryRun) {
    const name = { namespace: session.namespace, scheduleId: id }
    await session.call('PauseSchedule', {
      ...name,
      reason: initialPauseReason,
      until: msToSpan(untilMs),
    })
  }
  remarks.add(
    'Runs that were missed meanwhile are not made up; "schedctl schedule backfill --force" can. ' +
      'Give it only the time since the deletion, because it would repeat earlier runs.',
  )
  const until = endsPause ? ` until ${new Date(untilMs).toISOString()}` : ''
  const state = initialPauseReason === '' ? 'active' : `paused${until}`
  const limit =
    maxRuns === 0 ? '' : `, with max_runs ${maxRuns} of originally ${Number(built.maxRuns)}`
  return { id, result: 'undeleted', detail: state + limit + describeSkippedRuns(candidate) }
}

/**
 * Names the waiting runs that the deletion skipped. They are not started here, because a backfill
 * runs at once, ignores a pause, and does not know how a client had edited them.
 */
function describeSkippedRuns({ id, skippedRuns }: ScheduleCandidate): string {
  if (skippedRuns.length === 0) return ''
  const from = new Date(Math.min(...skippedRuns)).toISOString()
  const until = new Date(Math.max(...skippedRuns) + 1).toISOString()
  const command = `schedule backfill ${id} --from ${from} --until ${until} --force`
  return `; the deletion skipped waiting runs (${skippedRuns.length}), which "${command}" starts`
}
