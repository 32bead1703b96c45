// A promise is a statement in the manual that the pairwise tests check against the history of every
// case. This file defines the type, and the model of retries and timing that the checks share.

import type { Delivery, History, Run, Span } from '../history.ts'
import { amounts, type Case, type ScheduleCase, type TaskCase } from '../options.ts'

/** The result of one check, and the message to print if it failed. */
export type Verdict = readonly [holds: boolean, otherwise: string]

export interface ManualPromise {
  readonly name: string
  /** The page that makes the promise, relative to the project's root, and a short quotation. */
  readonly cites: readonly [page: string, words: string]
  readonly judge: (history: History) => Iterable<Verdict>
}

type Judge<C extends Case> = (history: History<C>) => Iterable<Verdict>

export const onlyForTasks =
  (judge: Judge<TaskCase>): ManualPromise['judge'] =>
  ({ c, ...rest }) =>
    c.subject === 'tasks' ? judge({ c, ...rest }) : []

export const onlyForSchedules =
  (judge: Judge<ScheduleCase>): ManualPromise['judge'] =>
  ({ c, ...rest }) =>
    c.subject === 'schedule' ? judge({ c, ...rest }) : []

/** The tolerance, in seconds, between a decision and when a receiver or client observes it. */
export const slack = 0.3

export const timeoutOf = (c: Case): number => c.attemptTimeout || 30

export function jitterOf(c: Case): number {
  const isOrdered = c.subject === 'tasks' && c.isOrdered
  return c.jitter === 'none' || isOrdered ? 0 : amounts.jitter
}

/** Returns the run's earliest start, which a second request with its dedupe key may have moved. */
export function effectiveDueTime({ c, runs, replies }: History, run: Run): number {
  const isMoved = c.subject === 'tasks' && (c.dedupe === 'REPLACE' || c.dedupe === 'DEBOUNCE')
  if (!isMoved || run !== runs[amounts.dedupedTask] || replies['duplicate'] !== 'existing') {
    return run.due
  }
  return c.dedupe === 'REPLACE' ? amounts.duplicateDue : run.life.from + amounts.debounceWaitMax
}

export const losesNode = ({ event }: Case): boolean =>
  event === 'outage' || event === 'failover' || event === 'restart'

/** Returns true if schedd may never have learned the attempt's outcome. */
export function mayBeUnreported({ c, event }: History, { from, until, ending }: Delivery): boolean {
  return ending === 'lost' || (losesNode(c) && until >= event.from - slack && from <= event.until)
}

/**
 * Returns what should follow an attempt according to the manual, ignoring retry limits. `free` is a
 * retry that does not count as an attempt.
 */
export function expectedOutcome(
  c: Case,
  { ending }: Delivery,
): 'done' | 'failed' | 'retry' | 'free' {
  const isSnooze = ending === 'snooze' && (c.target === 'worker' || c.retryAfter !== 'ignored')
  const isOnce = c.guarantee === 'AT_MOST_ONCE'
  if (ending === 'success' || (ending === 'error' && c.rule === 'SUCCEED')) return 'done'
  if (isSnooze || (ending === 'unreachable' && isOnce)) return 'free'
  if (ending === 'refusal' || isOnce) return 'failed'
  if (ending === 'interrupted' && c.target === 'worker') return 'free'
  if (ending === 'error' && c.rule === 'DISABLE_TARGET') return 'failed'
  return c.rule === 'FAIL' && (ending === 'error' || ending === 'timeout') ? 'failed' : 'retry'
}

/** Returns the attempts that count towards the retry policy's limit. */
export const countedAttempts = (c: Case, deliveries: readonly Delivery[]): Delivery[] =>
  deliveries.filter((one) => expectedOutcome(c, one) !== 'free')

/** Returns the minimum and maximum wait, in seconds, after the attempt at `position`. */
export function waitAfter(h: History, run: Run, position: number): readonly [number, number] {
  const { c } = h
  const before = run.deliveries.slice(0, position + 1)
  const last = before.at(-1)
  const { min, max, multiplier, jitter } = amounts.backoffs[c.backoff]
  const middle = Math.min(max, min * multiplier ** (countedAttempts(c, before).length - 1))
  const [least, most] = [middle * (1 - jitter), Math.min(max, middle * (1 + jitter))]
  const asked = { obeyed: amounts.askedWait, capped: amounts.cappedWait, ignored: 0 }[
    c.target === 'worker' ? 'obeyed' : c.retryAfter
  ]
  if (last === undefined || last.ending === 'cut') return [0, most]
  if (before.some((one) => mayBeUnreported(h, one))) return [0, Math.max(most * multiplier, asked)]
  if (last.ending === 'snooze' && asked > 0) return [asked, asked]
  if (expectedOutcome(c, last) === 'free') return [0, last.ending === 'interrupted' ? 0 : max]
  if (last.ending === 'wait') return [Math.max(least, asked), Math.max(most, asked)]
  const isRuled = last.ending === 'error' && c.rule === 'RETRY'
  return isRuled ? [amounts.ruleBackoff, amounts.ruleBackoff] : [least, most]
}

/** Counts the spans that contain the time `at`. */
export const countAt = (spans: readonly Span[], at: number): number =>
  spans.filter(({ from, until }) => from <= at && at < until).length

export const describeRun = ({ due, taskId }: Run): string =>
  `the run due at ${due.toFixed(1)} (…${taskId.slice(-7)})`

export const hasRun = ({ state }: Run): boolean => state !== 'SKIPPED'
