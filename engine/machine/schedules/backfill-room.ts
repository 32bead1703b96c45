// Shares a schedule's buffer between a backfill under BUFFER_ALL and the schedule's other runs. A
// backfill offers its runs much faster than they end, so it keeps the buffer full for a long time.
//   SCHEDULE-23. A backfilled run that finds no room is refused and not skipped, so that the
//       backfill can offer it again. Backfilled runs have `bufferMax` places of their own.
//   SCHEDULE-24. While a backfilled run is buffered or unfinished, BUFFER_ALL skips another run
//       only if `limits.bufferedRunsMax` of them wait.
//   SCHEDULE-40. The schedule's own occurrences never replace a backfilled run, and its time in the
//       buffer does not count against its start deadline.
//   SCHEDULE-45. Under SKIP and BUFFER_ONE, an occurrence goes before the buffered backfilled runs,
//       unless the schedule's other runs are too slow by themselves.

import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type { RunSource, TaskRecord } from '../records/records.ts'
import {
  type BufferedRun,
  isOwn,
  lifeOf,
  type ScheduleLife,
  type ScheduleRecord,
} from '../records/schedule-records.ts'
import type { State } from '../state.ts'
import { bufferedBytes } from '../store/record-sizes.ts'
import { occurrenceKey } from './occurrence-name.ts'
import { hasFreeSlot, updateScheduleLife } from './run-slots.ts'

type RunReader = (nominalMs: number) => TaskRecord | undefined

const isBackfilled = (run: BufferedRun): boolean => run.source === 'BACKFILL'

/**
 * Returns whether a new run from this source leaves backfilled runs alone under CANCEL_OTHER and
 * TERMINATE_OTHER. Those policies assume that a newer run makes an older one needless, but somebody
 * has asked for each backfilled period.
 */
export function sparesBackfilledRuns(state: State, source: RunSource): boolean {
  return isOwn(source) && isRuleActive(state, 'backfilledRunsAreKept')
}

/**
 * Returns whether a run's start deadline counts from the moment at which it leaves the buffer. A
 * backfill fills the buffer at once, so all but its first few runs would otherwise expire there.
 */
export function restartsDeadline(state: State, run: BufferedRun): boolean {
  return isBackfilled(run) && isRuleActive(state, 'backfilledRunsAreKept')
}

/** Counts the runs to which `bufferMax` applies. Owed and redriven runs have their own limits. */
export function countBuffered({ buffer }: ScheduleLife): { backfilled: number; others: number } {
  const counted = buffer.filter((run) => run.isOwed !== true && !run.isRedriven)
  const backfilled = counted.filter(isBackfilled).length
  return { backfilled, others: counted.length - backfilled }
}

/** Returns whether a backfilled run, with so many bytes of overrides, can start or wait. */
export function hasRoomForBackfill(life: ScheduleLife, overrideBytes: number): boolean {
  if (hasFreeSlot(life)) return true
  if (bufferedBytes(life.buffer) + overrideBytes > limits.bufferedBytesMax) return false
  return countBuffered(life).backfilled < life.policy.bufferMax
}

/**
 * Returns whether a backfilled run is buffered or unfinished. `readRun` returns the task of an
 * unfinished run.
 */
export function isBeingBackfilled(life: ScheduleLife, readRun: RunReader): boolean {
  return life.buffer.some(isBackfilled) || hasBackfilledRun(life, readRun)
}

/** Returns whether a backfilled run holds one of the schedule's slots. */
function hasBackfilledRun({ runs }: ScheduleLife, readRun: RunReader): boolean {
  return runs.some((nominalMs) => readRun(nominalMs)?.origin?.run?.source === 'BACKFILL')
}

/**
 * Returns the order of the buffer after a backfilled run has ended. Runs start in the order of
 * their arrival while they all fit within `bufferMax`, so a few missed months are charged before
 * the next one. But behind a thousand slow runs, regular occurrences would pile up until they are
 * skipped. So beyond that number, the other runs that wait now move ahead. Those that arrive later
 * stay behind the next backfilled run, so the backfill always makes progress.
 *
 * If regular runs take longer than their period, each such turn is longer than the last. Turns end
 * when those runs fill the largest buffer. The backfill then finishes, and `bufferMax` holds again.
 */
export function reorderAfterBackfilledRun({
  buffer,
  policy,
}: ScheduleLife): readonly BufferedRun[] {
  const others = buffer.filter((run) => !isBackfilled(run))
  // Owed runs count here. After a pause of the queue, every occurrence is owed until the backfill
  // has ended (SCHEDULE-16).
  const count = buffer.filter((run) => !run.isRedriven).length
  if (count <= policy.bufferMax || others.length >= limits.bufferedRunsMax) return buffer
  return putBackfilledRunsLast(buffer)
}

/**
 * Reorders the buffer after an occurrence has entered it under SKIP or BUFFER_ONE (SCHEDULE-45).
 * Behind several backfilled runs, it would be pushed out by the next occurrence, so it goes first.
 * But if it has pushed one out although no backfilled run holds a slot, the regular runs outlast
 * their period. It then stays behind, or the backfill would never get a turn.
 */
export function overtakeBackfilledRuns(
  state: State,
  schedule: ScheduleRecord,
  before: ScheduleLife,
): void {
  const { buffer } = lifeOf(schedule)
  if (!buffer.some(isBackfilled) || !isRuleActive(state, 'occurrencesOvertakeBackfills')) return
  const hasPushedOut = buffer.length <= before.buffer.length
  const readRun: RunReader = (ms) => state.tasks.read(occurrenceKey(schedule.key, ms))
  if (hasPushedOut && !hasBackfilledRun(before, readRun)) return
  updateScheduleLife(state, schedule, { buffer: putBackfilledRunsLast(buffer) })
}

function putBackfilledRunsLast(buffer: readonly BufferedRun[]): readonly BufferedRun[] {
  return [...buffer.filter((run) => !isBackfilled(run)), ...buffer.filter(isBackfilled)]
}
