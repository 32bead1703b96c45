// Merges everything that a shard knows about a schedule's past into one list, newest first. The
// sources are the records of runs, the buffered runs, the outcomes that the schedule remembers of
// records that are gone, and the ranges of skipped times, which skipped-ranges.ts expands.
//   SCHEDULE-9. Each occurrence is listed once. Its own record comes first, then its remembered
//       outcome, and then a range. But an ended record never hides a success of the same time, and
//       a skip hides no attempt, so the list does not change when the record is removed.

import { visibleState } from '#engine/shard/task-output'
import {
  describeOutcome,
  hasEnded,
  lifeOf,
  type OccurrenceOutcome,
  outranks,
  previewBufferedRun,
  type RememberedOutcomes,
  type ScheduleRecord,
  type TaskRecord,
} from '#machine'
import type { CallContext } from '../request/context.ts'
import { deadlineOf, type Located } from '../request/shard-calls.ts'
import type { ScheduleContext } from './schedule-calls.ts'
import {
  expandRange,
  findUnrecordedRanges,
  type Occurrence,
  type Range,
  readRecordedRange,
  readRememberedRange,
} from './skipped-ranges.ts'

/** The maximum number of records that one scan of the shard reads. */
const recordsPerScanMax = 1_000
/**
 * The maximum number of scans for one page. Several may be needed if a filter drops most records.
 */
const roundsMax = 5

export interface OccurrenceQuery {
  readonly name: Located
  readonly fromMs: number
  readonly untilMs: number
  readonly pageSize: number
  /** The states to list, such as `FAILED`. By default all are listed. */
  readonly states?: readonly string[]
  readonly stale?: boolean
}

export interface OccurrencePage {
  readonly occurrences: readonly Occurrence[]
  /** The next page holds the occurrences before this time. It is undefined on the last page. */
  readonly nextMs: number | undefined
  /** There may have been occurrences before this time that are not listed. 0 means none. */
  readonly incompleteBeforeMs: number
  readonly remembered: RememberedOutcomes | undefined
  /** False if there is no such schedule, and no record of one that was deleted. */
  readonly isFound: boolean
  readonly clockMs: number
}

export async function readOccurrences(
  context: ScheduleContext,
  query: OccurrenceQuery,
  call: CallContext,
): Promise<OccurrencePage> {
  const { fromMs, pageSize, states = [] } = query
  const occurrences: Occurrence[] = []
  let [untilMs, incompleteBeforeMs, isFound] = [query.untilMs, 0, false]
  for (let round = 1; ; round += 1) {
    const scanned = await scan(context, { ...query, untilMs }, call)
    incompleteBeforeMs = Math.max(incompleteBeforeMs, scanned.incompleteBeforeMs)
    isFound ||= scanned.isFound
    const page = { ...scanned, occurrences, incompleteBeforeMs, isFound }
    for (const one of scanned.occurrences) {
      if (one.nominalMs < fromMs) break
      const state = one.task ? visibleState(one.task, scanned.clockMs) : one.outcome.state
      if (states.length > 0 && !states.includes(state)) continue
      if (occurrences.length === pageSize) return { ...page, nextMs: occurrences.at(-1)?.nominalMs }
      occurrences.push(one)
    }
    const { nextMs = 0 } = scanned
    if (nextMs <= fromMs) return { ...page, nextMs: undefined }
    if (round === roundsMax) return page
    untilMs = nextMs
  }
}

/** Reads the shard once, and returns the occurrences from `nextMs` to before `untilMs`. */
async function scan(
  context: ScheduleContext,
  query: OccurrenceQuery,
  call: CallContext,
): Promise<OccurrencePage> {
  const { name, untilMs, states = [], stale = false } = query
  const limit = Math.min(recordsPerScanMax, query.pageSize + 1)
  const scope = { namespace: name.namespace, filter: { scheduleId: name.id }, stale }
  const bounds = { afterId: String(untilMs), scanMax: limit, limit }
  const list = { kind: 'occurrence', withOutcomes: true, ...scope, ...bounds } as const
  const answer = await context.router.call(name.shard, 'list', list, deadlineOf(context, call))
  const { tasks, remembered, clockMs } = answer
  const schedule = answer.schedules[0]
  const outcomes = remembered?.outcomes ?? []
  const found = collectSingles(schedule, tasks, remembered)
  for (const nominalMs of found.keys()) if (nominalMs >= untilMs) found.delete(nominalMs)

  // Only the records were cut at `limit`. Older outcomes must wait for the next scan, because the
  // records between them have not been read.
  let lowestMs = Number(answer.nextAfterId ?? 0)
  if (states.length === 0) {
    // The page is full at this time anyway, so older ranges need not be expanded.
    lowestMs = Math.max(lowestMs, [...found.keys()].sort((a, b) => b - a)[limit - 1] ?? 0)
  }
  let incompleteBeforeMs = findHistoryStartMs(remembered, context.clock.wallMs())
  const owner = schedule ?? tasks[0]
  const listsSkips = owner !== undefined && (states.length === 0 || states.includes('SKIPPED'))
  const ranges: Range[] = listsSkips
    ? [
        ...tasks.filter(isRange).map((task) => readRecordedRange(context, owner, task)),
        ...(schedule === undefined ? [] : findUnrecordedRanges(context, schedule)),
        ...outcomes
          .toReversed()
          .flatMap((one) => readRememberedRange(context, name.key, one, remembered) ?? []),
      ]
    : []
  for (const range of ranges) {
    const window = { fromMs: Math.max(lowestMs, query.fromMs), untilMs, limit }
    const { occurrences, truncatedAtMs = 0, isPartial } = expandRange(range, window)
    for (const one of occurrences) if (!found.has(one.nominalMs)) found.set(one.nominalMs, one)
    lowestMs = Math.max(lowestMs, truncatedAtMs)
    if (isPartial) incompleteBeforeMs = Math.max(incompleteBeforeMs, range.lastMs)
  }
  return {
    occurrences: [...found.values()]
      .filter(({ nominalMs }) => nominalMs >= lowestMs)
      .sort((a, b) => b.nominalMs - a.nominalMs),
    nextMs: lowestMs === 0 ? undefined : lowestMs,
    incompleteBeforeMs,
    remembered,
    isFound: owner !== undefined,
    clockMs,
  }
}

const isRange = (task: TaskRecord): boolean => task.origin?.run?.times !== undefined

/** Maps each time that has a record, an outcome or a buffered run of its own to its occurrence. */
function collectSingles(
  schedule: ScheduleRecord | undefined,
  tasks: readonly TaskRecord[],
  remembered: RememberedOutcomes | undefined,
): Map<number, Occurrence> {
  const singles = new Map<number, Occurrence>()
  for (const outcome of remembered?.outcomes ?? []) {
    const { nominalMs, range } = outcome
    if (range === undefined) singles.set(nominalMs, { nominalMs, outcome })
  }
  for (const task of tasks) {
    const nominalMs = task.origin?.nominalMs ?? 0
    if (isRange(task)) continue
    const outcome = remembered && findPrevailingOutcome(task, singles.get(nominalMs)?.outcome)
    singles.set(nominalMs, outcome ? { nominalMs, outcome, outranked: task } : { nominalMs, task })
  }
  if (schedule === undefined) return singles
  for (const run of lifeOf(schedule).buffer) {
    const { nominalMs, isRedriven } = run
    if (!isRedriven) singles.set(nominalMs, { nominalMs, task: previewBufferedRun(schedule, run) })
  }
  return singles
}

/**
 * Finds the outcome that says more of a time than its record does. For example, a skipped month was
 * paid by a rerun, which has another id and leaves the month's record SKIPPED.
 */
function findPrevailingOutcome(
  task: TaskRecord,
  remembered: OccurrenceOutcome | undefined,
): OccurrenceOutcome | undefined {
  if (!hasEnded(task) || task.state === 'COMPLETED') return undefined
  const own = describeOutcome(task)
  // The record itself knows of a completed rerun, even of one from before the upgrade.
  if (own.state === 'COMPLETED') return remembered?.state === 'COMPLETED' ? remembered : own
  return remembered && outranks(remembered, own) ? remembered : undefined
}

/**
 * Returns the time from which every occurrence has a record or an outcome. A shard sends no
 * outcomes before the upgrade is finalized, or for a deleted schedule. Any record may be gone then.
 */
function findHistoryStartMs(remembered: RememberedOutcomes | undefined, nowMs: number): number {
  return remembered ? Math.max(remembered.forgottenUntilMs, remembered.keptFromMs) : nowMs
}
