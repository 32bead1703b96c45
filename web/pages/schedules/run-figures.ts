// Computes a schedule's statistics so that they agree with its list of runs. The server's counters
// need correcting for this: they ignore the outcome of manual retries, and include the runs that a
// pause skips only once the pause has ended.

import { count } from '#web/text/format'
import type { Message, Task } from '#web/messages'

type Schedule = Message<'Schedule'>

/**
 * Returns the duration of a run's last attempt, so that the waits between attempts are not counted.
 */
export function runDurationMs({ startTime, lastStartTime, endTime }: Task): number | undefined {
  const start = lastStartTime ?? startTime
  if (start === undefined || endTime === undefined) return undefined
  return Math.max(0, Date.parse(endTime) - Date.parse(start))
}

/** The runs of a deleted schedule stay, and the API lists them for a new one with the same id. */
export function isOfPredecessor(run: Task, { createTime = '' }: Schedule): boolean {
  return Date.parse(run.createTime ?? '') < Date.parse(createTime)
}

/**
 * Returns how many more runs a schedule would have with the typed maximum, or undefined if none is
 * typed. The API tells how many runs count towards a maximum only if one is stored, so this is an
 * upper bound for a schedule that gets its first.
 */
export function countRunsLeft(
  typed: string | undefined,
  before: Schedule = {},
): number | undefined {
  const max = Number(typed)
  if (!Number.isSafeInteger(max) || max < 1) return undefined
  const used = Number(before.maxRuns ?? 0) - Number(before.remainingRuns ?? 0)
  return Math.max(0, max - used)
}

const isRecovered = ({ state, redriveCount }: Task): boolean =>
  state === 'TASK_STATE_COMPLETED' && redriveCount !== undefined

/**
 * Describes the schedule's consecutive failures, or returns '' if it is not failing. `runs` must be
 * sorted newest first.
 */
export function failuresText({ stats }: Schedule, runs: readonly Task[]): string {
  const failures = stats?.consecutiveFailures ?? 0
  const failed = runs.filter((run) => run.state === 'TASK_STATE_FAILED' || run.redriveCount)
  // The schedule still knows that its last failure was repaired when that run has been removed.
  const isLastRecovered =
    failures > 0 &&
    stats?.lastFailure !== undefined &&
    stats.lastFailure.taskId === stats.lastSuccess?.taskId
  const recovered = failed.slice(0, failures).filter(isRecovered).length || Number(isLastRecovered)
  if (recovered === failures) return ''
  const which = failures === 1 ? 'The last run' : `The last ${count(failures)} runs`
  const since = recovered === 0 ? '' : `, and ${count(recovered)} of them succeeded when retried`
  return `${which} failed${since}`
}

/**
 * Formats the number of skipped runs, including those of a current pause. `isCut` means that there
 * may be older runs than those in `runs`.
 */
export function skippedText(
  { stats, pause }: Schedule,
  runs: readonly Task[],
  isCut: boolean,
): string {
  const counted = (stats?.skipped ?? []).reduce((sum, one) => sum + Number(one.count), 0)
  const pausedMs = Date.parse(pause?.pauseTime ?? '')
  const isOfPause = ({ skipReason, nominalTime = '' }: Task): boolean =>
    skipReason === 'SKIP_REASON_PAUSED' && Date.parse(nominalTime) >= pausedMs
  const isLowerBound = isCut && isOfPause(runs.at(-1) ?? {})
  return `${count(counted + runs.filter(isOfPause).length)}${isLowerBound ? '+' : ''}`
}
