// Finds the runs that are missing from a schedule's record. The record lists only a limited
// number of unfinished runs, which the state machine cancels when the schedule is deleted. This
// file finds the rest, and the dead letters, by scanning the shard's tasks.

import type { ListAnswer } from '#engine/leader/shard-calls'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { idOf, lifeOf, namespaceOf, type ScheduleRecord } from '#machine'
import { unconditional, locate, buildWriteRequest } from '../request/shard-calls.ts'
import type { ShardContext } from '../request/context.ts'
import { buildCopyPrefix } from '../tasks/input/rerun-copy.ts'
import { buildCancelCommand, buildNamedCancelCommand } from '../tasks/calls/task-calls.ts'

/** The maximum number of tasks that one page scans. Its matches are cancelled in one log entry. */
const scanMax = 5_000
const runsPerPage = 200

export interface CancelledRuns {
  readonly count: number
  /** The keys of those that had an attempt in flight. */
  readonly inFlight: readonly string[]
}

interface RunSelection {
  /** The schedule's key. */
  readonly key: string
  readonly filter: TaskFilter
}

export function cancelUnlistedRuns(
  context: ShardContext,
  schedule: ScheduleRecord,
  deadlineMs: number,
): Promise<CancelledRuns> {
  return cancelRuns(context, selectUnlistedRuns(schedule), buildCancelCommand, deadlineMs)
}

/** Returns the keys of the first `countMax` unfinished runs. Listed ones may be among them. */
export async function findUnlistedRuns(
  context: ShardContext,
  schedule: ScheduleRecord,
  countMax: number,
  deadlineMs: number,
): Promise<string[]> {
  const keys: string[] = []
  for await (const page of scanRuns(context, selectUnlistedRuns(schedule), deadlineMs)) {
    keys.push(...page)
    if (keys.length >= countMax) break
  }
  return keys.slice(0, countMax)
}

function selectUnlistedRuns(schedule: ScheduleRecord): RunSelection {
  const { runningCount, runs } = lifeOf(schedule)
  const id = idOf(schedule.key)
  const states = ['PENDING', 'READY', 'CLAIMED', 'RUNNING', 'RETRYING'] as const
  // A schedule never lists the copies of its runs, but their ids have a prefix of their own.
  const idPrefix = runningCount > runs.length ? id : buildCopyPrefix(id)
  return { key: schedule.key, filter: { idPrefix, states } }
}

/**
 * Cancels the dead letters of the schedule with this key, and returns their number. It needs no
 * record, because they may outlive a schedule that has finished. With a `handler`, it leaves the
 * runs of other jobs alone.
 */
export async function cancelFailedRuns(
  context: ShardContext,
  { key, handler = '' }: { readonly key: string; readonly handler?: string },
  deadlineMs: number,
): Promise<number> {
  const ofJob = handler === '' ? {} : { target: handler }
  const filter = { idPrefix: `${idOf(key)}@`, states: ['FAILED'], ...ofJob } as const
  return (await cancelRuns(context, { key, filter }, buildNamedCancelCommand, deadlineMs)).count
}

async function cancelRuns(
  context: ShardContext,
  runs: RunSelection,
  buildCommand: typeof buildNamedCancelCommand,
  deadlineMs: number,
): Promise<CancelledRuns> {
  const { shard } = locate(context, namespaceOf(runs.key), idOf(runs.key))
  const inFlight: string[] = []
  let count = 0
  for await (const keys of scanRuns(context, runs, deadlineMs)) {
    const request = buildWriteRequest(keys.map((key) => buildCommand(key, unconditional)))
    const { outcomes } = await context.router.call(shard, 'write', request, deadlineMs)
    for (const [at, key] of keys.entries()) {
      const outcome = outcomes[at]
      if (outcome?.ok !== true || outcome.repeated) continue
      count += 1
      if (outcome.inFlightAttempt !== undefined) inFlight.push(key)
    }
  }
  return { count, inFlight }
}

/** Yields the keys of the selected runs, in pages that are not empty. */
async function* scanRuns(
  context: ShardContext,
  runs: RunSelection,
  deadlineMs: number,
): AsyncGenerator<string[]> {
  const { namespace, id, shard } = locate(context, namespaceOf(runs.key), idOf(runs.key))
  const filter = { ...runs.filter, scheduleId: id }
  const list = { kind: 'task' as const, namespace, scanMax, limit: runsPerPage, filter }
  for (let afterId: string | undefined = ''; afterId !== undefined;) {
    const page: ListAnswer = await context.router.call(
      shard,
      'list',
      { ...list, afterId, stale: false },
      deadlineMs,
    )
    afterId = page.nextAfterId
    if (page.tasks.length > 0) yield page.tasks.map(({ key }) => key)
  }
}
