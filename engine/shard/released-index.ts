// Derives the old backlog (WHEEL-9) from the index that version 0.9.0 kept of its own. Without it,
// all queues would wait for the whole backlog at the first start after an upgrade. That index lists
// every timer before its "frontier", apart from removals.

import type { RaftGroupId } from '#base/brand'
import type { OldBacklog, ShardMeta } from '#machine'
import { backlogRange, readBacklogTime, type ReadView, type Row } from '#storage'
import { packr } from './codec/layout.ts'
import { addEarlyTimes, exemptSmallQueues } from './old-backlog.ts'

const indexVersion = 4
const tables = { stamp: 0, timers: 5, counts: 6, orderRoots: 7, orderPages: 8 } as const
/** A start must load all tasks with ordering keys first, so reading more would only delay it. */
const orderedMax = 100_000

type OrderedTask = readonly [atMs: number, number: number, dueMs: number]

/** Returns undefined unless the store has an index of exactly this state. */
export async function readReleasedIndex(
  view: ReadView,
  group: RaftGroupId,
  { appliedIndex, stateHashHigh, stateHashLow }: ShardMeta,
  tasksMin: number,
): Promise<OldBacklog | undefined> {
  const read = async (table: number): Promise<Row[]> => {
    const pages: (readonly Row[])[] = []
    for await (const page of view.scan(backlogRange(group, table))) pages.push(page)
    return pages.flat()
  }
  const unpack = async (table: number) => (await read(table)).map((row) => packr.unpack(row.value))
  const [[state, stamp] = []] = await unpack(tables.stamp)
  if (state !== [indexVersion, appliedIndex, stateHashHigh, stateHashLow].join()) return undefined
  const { frontier, removalsFromMs, orderedCount } = JSON.parse(stamp)
  if (orderedCount > orderedMax) return undefined

  const ordered: OrderedTask[] = [
    ...(await unpack(tables.orderRoots)).flatMap(([tasks]) => tasks),
    ...(await unpack(tables.orderPages)).flat(),
  ]
  const untilMs = Math.min(frontier.dueMs, removalsFromMs.RETENTION, removalsFromMs.RESERVATION)
  const whole = addEarlyTimes({ untilMs, queues: [], earlyMs: [] }, [
    ...ordered.map(([, , dueMs]) => dueMs),
    ...(await read(tables.timers)).map(({ key }) => readBacklogTime(key)),
  ])
  if (whole === undefined) return undefined
  const old = (await unpack(tables.counts)).map(([queue, [, , roundedUntilMs, , ...pairs]]) => {
    const times = Array.from({ length: pairs.length / 2 }, (_, at) => ({
      dueMs: pairs[2 * at],
      count: pairs[2 * at + 1],
    })).filter(({ dueMs }) => dueMs < whole.untilMs)
    return { queue, times, isExact: times.every(({ dueMs }) => dueMs >= roundedUntilMs) }
  })
  return exemptSmallQueues(old, whole, tasksMin / 4)
}
