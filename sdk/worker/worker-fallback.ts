// Chooses the outcome that a worker reports instead when a node has rejected an attempt's outcome
// as invalid.
//   CLIENT-20. A rejected outcome is replaced by the closest one that may be accepted. Completed
//       work stays completed, and a delay that is too long is shortened to the node's maximum
//       rather than dropped.

import { buildPlaceholderResult, omissionNote } from '../base/handler-result.ts'
import { wallMs } from '../base/clock.ts'
import { msOf, wireDuration } from '../base/wire-values.ts'
import type { ReportedOutcome } from './worker-outcomes.ts'

const dayMs = 86_400_000
const snoozeMsMin = 1_000
const waitMsMax = 366 * dayMs

export interface Fallback {
  readonly outcome: ReportedOutcome
  /** A description of the change, for the message to the user. */
  readonly change: string
}

/** The maximum number of fallbacks for one attempt. A snooze needs the most. */
export const fallbacksMax = 4

/**
 * Returns the next outcome to try, which always asks for less than the rejected one. Returns
 * undefined if there is none left.
 */
export function chooseFallback(outcome: ReportedOutcome, why: string): Fallback | undefined {
  const { completed, snoozed, failed } = outcome
  if (snoozed) return chooseSnoozeFallback(snoozed, why)
  if (failed) return chooseFailureFallback(failed, why)
  if (!completed) return undefined
  const change = 'it completes without its result'
  return { outcome: { completed: buildPlaceholderResult(omissionNote(why)) }, change }
}

function chooseSnoozeFallback(
  snoozed: NonNullable<ReportedOutcome['snoozed']>,
  why: string,
): Fallback {
  const askedMs = msOf(snoozed.delay) ?? (msOf(snoozed.until) ?? 0) - wallMs()
  const delayMs = Math.min(Math.max(askedMs, snoozeMsMin), waitMsMax)
  const delay = wireDuration(delayMs, 'until')
  if (delayMs !== msOf(snoozed.delay)) {
    const change = `it is put off by ${spanText(delayMs)}`
    return { outcome: { snoozed: { ...snoozed, delay, until: null } }, change }
  }
  const failed = { message: `the task could not be put off: ${why}`, retryAfter: delay }
  return { outcome: { failed }, change: 'it fails, and its retry waits as long' }
}

function chooseFailureFallback(failed: NonNullable<ReportedOutcome['failed']>, why: string) {
  const askedMs = msOf(failed.retryAfter) ?? 0
  const waitMs = Math.min(Math.max(askedMs, 0), waitMsMax)
  if (waitMs !== askedMs) {
    const change = `its retry waits ${spanText(waitMs)} or its backoff`
    const message = `${failed.message} (${change}: ${why})`
    const retryAfter = wireDuration(waitMs, 'delayMs')
    return { outcome: { failed: { ...failed, message, retryAfter } }, change }
  }
  if (!failed.errorType) return undefined
  return { outcome: { failed: { ...failed, errorType: '' } }, change: 'its error has no type' }
}

function spanText(ms: number): string {
  return ms >= dayMs ? `${Math.round(ms / dayMs)} days` : `${ms / 1_000} s`
}
