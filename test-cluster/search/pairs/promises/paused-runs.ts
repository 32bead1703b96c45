// Decides from a case's history whether a pause has caused a run's skip or expiry, which then has no
// callback (CALLBACK-4). The history has the times of a pause that the case asked for. It only
// bounds those of a schedule or a queue that paused itself, so such a pause allows both answers for
// the runs that it may explain.

import type { History, Run, Span } from '../history.ts'
import { amounts, type ScheduleCase, timetable } from '../options.ts'
import { jitterOf, slack } from './promise.ts'
import { findAutomaticPauses, isOverlap } from './schedules.ts'

type ScheduleHistory = History<ScheduleCase>

/** `margin` widens every comparison of times, or narrows it if it is negative. */
const covers = ({ from, until }: Span, at: number, margin: number): boolean =>
  from - margin <= at && at < until + margin

/** Returns the possible answers to whether a pause has caused the miss. */
export function judgeLossToPause({ c, ...rest }: History, run: Run): boolean[] {
  if (c.subject === 'tasks' || (run.state !== 'SKIPPED' && run.state !== 'EXPIRED')) return [false]
  if (run.reason === 'PAUSED') return [true]
  const h = { c, ...rest }
  const ofSchedule = c.event.startsWith('pause') ? [h.event] : []
  const ofQueue = c.event === 'queue pause' ? [h.event] : []
  const automatic = findAutomaticPauses(h)
  // An automatic pause can begin the schedule's pause earlier, or take its place as the last one.
  const isCertain =
    (automatic.length === 0 && ofSchedule.some((one) => isDueToSchedule(h, run, one, -slack))) ||
    ofQueue.some((one) => isDueToQueue(run, one, -slack))
  if (isCertain) return [true]
  const isPossible =
    [...ofSchedule, ...automatic].some((one) => isDueToSchedule(h, run, one, slack)) ||
    [...ofQueue, ...findFullDeadLetters(h)].some((one) => isDueToQueue(run, one, slack))
  return isPossible ? [true, false] : [false]
}

function isDueToSchedule(h: ScheduleHistory, run: Run, pause: Span, margin: number): boolean {
  // The history does not have each run's jitter.
  const coversJittered = (at: number): boolean =>
    margin > 0
      ? covers({ ...pause, from: pause.from - jitterOf(h.c) }, at, margin)
      : covers({ ...pause, until: pause.until - jitterOf(h.c) }, at, margin)
  if (run.state === 'EXPIRED') {
    const wasHeldBack = run.life.from > pause.from - margin
    return wasHeldBack && coversJittered(run.due + h.c.startDeadline)
  }
  if (run.reason.startsWith('CATCHUP')) return coversJittered(run.due)
  if (!covers(pause, run.due, margin)) return false
  if (!isOverlap(run)) return true
  const unfinished = h.runs.filter(
    ({ state, life }) => state !== 'SKIPPED' && covers(life, run.life.until, margin),
  )
  const isAtResume = run.life.until < pause.until + 1
  return isAtResume && unfinished.some(({ life }) => life.from > pause.from - margin)
}

function isDueToQueue(run: Run, pause: Span, margin: number): boolean {
  // A full buffer of owed runs has the same reason as a catch-up that leaves runs out.
  const mayBeOwed = margin > 0 && run.reason === 'CATCHUP_LIMIT'
  const isHeldUp = run.state === 'EXPIRED' || isOverlap(run) || mayBeOwed
  return isHeldUp && covers(pause, run.life.until, margin)
}

/** Returns the period in which the queue may have paused itself because of its dead letters. */
function findFullDeadLetters({ c, runs }: ScheduleHistory): Span[] {
  const ends = runs.filter(({ state }) => state === 'FAILED').map(({ life }) => life.until)
  const from = ends.toSorted((a, b) => a - b)[amounts.deadLetterCount - 1]
  if (c.deadLetters !== 'STOP_DISPATCH' || from === undefined) return []
  return [{ from, until: timetable.resumed }]
}
