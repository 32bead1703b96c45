// Checks the manual's promises about the occurrences of a schedule.

import type { History, Run, Span } from '../history.ts'
import { amounts, type ScheduleCase, timetable } from '../options.ts'
import {
  countAt,
  hasRun,
  jitterOf,
  losesNode,
  type ManualPromise,
  describeRun,
  onlyForSchedules,
  slack,
} from './promise.ts'

type ScheduleHistory = History<ScheduleCase>

const concurrentRunLimit = (c: ScheduleCase): number => c.maxConcurrentRuns || 1
export const isOverlap = ({ reason }: Run): boolean =>
  reason === 'OVERLAP' || reason === 'BUFFER_FULL'

/** A run that still waits for its jitter when a pause begins is an occurrence of that pause. */
function mayWaitForJitterAt(c: ScheduleCase, { due }: Run, { from }: Span): boolean {
  return due <= from && from < due + jitterOf(c)
}

/** Returns the periods in which the schedule paused itself after consecutive failures. */
export function findAutomaticPauses({ c, runs, end }: ScheduleHistory): Span[] {
  const ends = runs.filter(({ state }) => state === 'FAILED' || state === 'COMPLETED')
  const spans: Span[] = []
  let inRow = 0
  for (const { state, life } of ends.toSorted((a, b) => a.life.until - b.life.until)) {
    inRow = state === 'FAILED' ? inRow + 1 : 0
    const from = life.until
    const until = c.failures === 'pause' ? end : from + amounts.resumeAfter
    const isNew = countAt(spans, from) === 0
    if (c.failures !== 'go on' && inRow >= amounts.failuresInRow && isNew)
      spans.push({ from, until })
  }
  return spans
}

/**
 * Returns the occurrences that fell due during the event and are subject to the catch-up policy.
 */
function findCatchUpRuns(h: ScheduleHistory): Run[] {
  const { c, runs, event } = h
  const isSure = c.event === 'outage' || c.event.includes('catch up')
  if (!isSure || findAutomaticPauses(h).length > 0) return []
  return runs.filter(({ due }) => due > event.from && due < timetable.eventUntil)
}

/** Returns the reason why the catch-up policy should skip `run`, or '' if it should not. */
function missedReason(h: ScheduleHistory, run: Run): string {
  const { c, event } = h
  const all = findCatchUpRuns(h)
  const missed = all.filter(({ due }) => due < event.until - (c.grace || 60))
  if (!missed.includes(run)) return ''
  const followsDeadline = c.catchup === 'ALL' && c.startDeadline > 0
  const window =
    c.window || (followsDeadline ? Math.max(c.startDeadline + jitterOf(c), 10) : Infinity)
  if (run.due < event.until - window) return 'CATCHUP_WINDOW'
  if (c.catchup !== 'ALL') return c.catchup === 'ONCE' && run === all.at(-1) ? '' : 'CATCHUP_POLICY'
  return missed.slice(-(c.maxCatchupRuns || 10_000)).includes(run) ? '' : 'CATCHUP_LIMIT'
}

export const schedulePromises: readonly ManualPromise[] = [
  {
    name: 'every occurrence',
    cites: ['docs/concepts.md', 'Every occurrence of a schedule is accounted for'],
    judge: onlyForSchedules(function* ({ c, runs, event }) {
      const dues = runs.map(({ due }) => due)
      if (c.times === 'COMPLETION') {
        yield [runs.length > 0, 'the schedule had no occurrence']
        for (const [at, run] of runs.entries()) {
          const before = runs.slice(0, at).findLast(hasRun)?.life.until ?? -Infinity
          yield [run.due >= before + amounts.period - slack, `${describeRun(run)} came too soon`]
        }
        return
      }
      const isUsedUp = c.maxRuns > 0 && runs.filter(hasRun).length >= c.maxRuns
      const last = Math.min(
        c.event === 'cancel' ? event.from : Infinity,
        isUsedUp ? Math.max(...dues) : Infinity,
      )
      const expected = timetable.occurrences.filter(
        (due) => due <= last && (due !== amounts.excluded || c.exclusion === 'none'),
      )
      yield [dues.join() === expected.join(), `they are ${dues.join()}, not ${expected.join()}`]
    }),
  },
  {
    name: 'catch-up',
    cites: [
      'docs/guides/schedules.md',
      'the occurrences that have piled up run one after the other',
    ],
    judge: onlyForSchedules(function* (h) {
      const { c, event } = h
      const piled = findCatchUpRuns(h)
      for (const run of h.runs) {
        const reason = run.reason.startsWith('CATCHUP') ? run.reason : ''
        const isWithdrawn = c.event.includes('catch up') && mayWaitForJitterAt(c, run, event)
        const isNear = isWithdrawn || (run.due > event.from - slack && run.due < event.until)
        const text = `${describeRun(run)} is ${run.state} (${run.reason})`
        if (!piled.includes(run))
          yield [reason === '' || isNear || findAutomaticPauses(h).length > 0, text]
        else yield [reason === missedReason(h, run), `${text}, not "${missedReason(h, run)}"`]
        const isOwed = c.catchup === 'ALL' && (piled.length > 1 || c.grace > 0)
        if (isOwed && piled.includes(run)) yield [!isOverlap(run), text]
      }
      const starts = piled.filter(hasRun).map(({ life }) => life.from)
      yield [starts.every((at, i) => at >= (starts[i - 1] ?? 0)), 'they ran out of order']
    }),
  },
  {
    name: 'pauses',
    cites: ['docs/guides/schedules.md', 'is paused, its occurrences are skipped'],
    judge: onlyForSchedules(function* (h) {
      const { c, event } = h
      const own = findAutomaticPauses(h)
      const asked = c.event.startsWith('pause') ? [event] : []
      // A manual resume also ends an automatic pause and resets the failure count, so skip cases
      // that have both kinds of pause.
      const isPlain = asked.length === 0 || own.length === 0
      for (const run of isPlain ? h.runs : []) {
        const pauses = [...own, ...(c.event === 'pause' ? asked : [])]
        const isWithdrawn =
          run.reason === 'PAUSED' && pauses.some((pause) => mayWaitForJitterAt(c, run, pause))
        const isPaused = isWithdrawn || countAt(pauses, run.due) > 0
        const isUnclear = losesNode(c) && run.due > event.from && run.due < event.until + 5
        const text = `${describeRun(run)} is ${run.state} (${run.reason})`
        if (!isUnclear) yield [isPaused === (run.reason === 'PAUSED'), text]
      }
    }),
  },
  {
    name: 'overlapping runs',
    cites: ['docs/guides/schedules.md', 'an occurrence is skipped while the previous run is'],
    judge: onlyForSchedules(function* ({ c, runs }) {
      const started = runs.filter(hasRun)
      const lives = started.map(({ life }) => life)
      const mayBe: Readonly<Record<string, readonly string[]>> = {
        OVERLAP: ['SKIP', 'CANCEL_OTHER'],
        BUFFER_FULL: ['BUFFER_ONE', c.bufferLimit > 0 ? 'BUFFER_ALL' : ''],
        REPLACED: ['CANCEL_OTHER', 'TERMINATE_OTHER'],
      }
      for (const run of runs) {
        const text = `${describeRun(run)} is ${run.reason}`
        yield [mayBe[run.reason]?.includes(c.overlap) ?? true, `${text} under ${c.overlap}`]
        const isFull = (at: number): boolean => countAt(lives, at) >= concurrentRunLimit(c)
        if (isOverlap(run) && c.overlap === 'SKIP')
          yield [isFull(run.life.until), `${text} of nothing`]
      }
      for (const { life, deliveries } of c.overlap === 'ALLOW_ALL' ? [] : started) {
        yield [
          countAt(lives, life.from + 0.01) <= concurrentRunLimit(c),
          `too many runs at ${life.from}`,
        ]
        // A terminated run is notified only after the next run has begun, so their attempts may
        // overlap.
        const all = c.overlap === 'TERMINATE_OTHER' ? [] : started.flatMap((one) => one.deliveries)
        for (const { from } of deliveries) {
          yield [countAt(all, from) <= concurrentRunLimit(c), `too many attempts at ${from}`]
        }
      }
      if (!c.overlap.endsWith('_OTHER') || c.event !== 'none' || concurrentRunLimit(c) > 1) return
      for (const run of started.slice(1)) {
        yield [run.life.from < run.due + 3, `${describeRun(run)} began only at ${run.life.from}`]
      }
    }),
  },
  {
    name: 'the end of a schedule',
    cites: ['proto/sched/v1/schedule.proto', 'Ends the schedule after this many runs'],
    judge: onlyForSchedules(function* ({ c, runs, scheduleState }) {
      const count = runs.filter(hasRun).length
      yield [count <= (c.maxRuns || Infinity), `it had ${count} runs`]
      const hasEnded = c.event === 'cancel' || count === c.maxRuns
      const cut = runs.find(({ reason }) => reason === 'SCHEDULE_ENDED')
      yield [hasEnded || cut === undefined, `it ended at ${cut?.due}, after ${count} runs`]
      const state = c.event === 'cancel' || c.deleteAfter > 0 ? 'SCHEDULE_NOT_FOUND' : 'COMPLETED'
      yield [scheduleState === state, `it is ${scheduleState}, not ${state}`]
    }),
  },
  {
    name: 'failures in a row',
    cites: ['proto/sched/v1/policy.proto', 'runs failed several times in a row'],
    judge: onlyForSchedules(function* ({ c, runs, callbacks }) {
      if (!c.callbacks) return
      const ends = runs.toSorted((a, b) => a.life.until - b.life.until)
      const results = ends
        .map(({ state }) => ({ FAILED: 'F', COMPLETED: 'C' })[state] ?? '')
        .join('')
      const series = results.match(new RegExp(`F{${amounts.failuresInRow},}C?`, 'g')) ?? []
      const told = (event: string): number => callbacks.filter((one) => one.event === event).length
      const recovered = series.filter((one) => one.endsWith('C')).length
      const isRight =
        told('CONSECUTIVE_FAILURES') === series.length && told('RECOVERY') === recovered
      yield [isRight, `the runs ended ${results}, and it told otherwise`]
    }),
  },
]
