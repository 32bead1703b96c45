// Keeps a task's list of finished attempts within its bounds. Call these functions inside
// `changeTask`.

import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { AttemptDetails, AttemptRecord, TaskRecord } from '../records/records.ts'
import type { State } from '../state.ts'
import { trimOlderLog } from './attempt-output.ts'

export function appendAttempt(state: State, task: TaskRecord, attempt: AttemptRecord): void {
  const added = cutResponse(state, attempt, limits.responseBytesMax)
  const last = task.attempts.at(-1)
  if (last === undefined) {
    task.attempts = [added]
    return
  }
  const all = [...task.attempts.slice(0, -1), trimOlderAttempt(state, last), added]
  // The first attempt says when the task began, and its error is often the cause of the others.
  const keepsFirst = all[0]?.attempt === 1 && isRuleActive(state, 'attemptsKeepFacts')
  const droppedFrom = keepsFirst ? 1 : 0
  const droppedCount = Math.max(0, all.length - limits.attemptsKeptMax - droppedFrom)
  task.attempts = all.toSpliced(droppedFrom, droppedCount)
}

/**
 * Replaces the record that was written when the attempt was given up. If that record has just left
 * the list, the attempt takes the place of the next one.
 */
export function replaceAttempt(task: TaskRecord, attempt: AttemptRecord): void {
  const position = task.attempts.findIndex(({ token }) => token >= attempt.token)
  task.attempts = task.attempts.with(position, attempt)
}

/** Truncates an attempt's response and log. Only the last attempt keeps them in full. */
function trimOlderAttempt(state: State, attempt: AttemptRecord): AttemptRecord {
  const cut = cutResponse(state, attempt, limits.olderResponseBytesMax)
  return attempt.output === undefined ? cut : { ...cut, output: trimOlderLog(attempt.output) }
}

const noDetails: AttemptDetails = {
  kind: 'NONE',
  errorType: '',
  contentType: '',
  truncated: false,
  grantedAtMs: 0,
  retryAfterMs: 0,
  nextAttemptAtMs: 0,
}

export function cutResponse(state: State, attempt: AttemptRecord, bytesMax: number): AttemptRecord {
  if (attempt.response.length <= bytesMax) return attempt
  const cut = { ...attempt, response: attempt.response.slice(0, bytesMax) }
  if (!isRuleActive(state, 'attemptsKeepFacts')) return cut
  return { ...cut, details: { ...(attempt.details ?? noDetails), truncated: true } }
}
