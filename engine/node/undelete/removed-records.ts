// Chooses the records that UndeleteTasks has to put back for some removed tasks, and their order.
// For a member of a family, those are all that the family has lost since, newest first (UNDO-3).

import { defined } from '#base/assert'
import { familyPrefix } from '#engine/api/tasks/groups/child-id'
import { encodeTransferredTask } from '#engine/shard/codec/transferred-task'
import { ancestorsOf, hasBarrier, hasEnded, idOf, TallyRecount, type TaskRecord } from '#machine'
import type { RemovedRecord } from './candidates.ts'
import type { Removal } from './removal-log.ts'
import type { ReplayedShard } from './replayed-shard.ts'

/** Yields one record at a time, because payloads may be large. */
export async function* listRemovedRecords(
  shard: ReplayedShard,
  wanted: ReadonlySet<string>,
  reruns: boolean,
): AsyncGenerator<RemovedRecord> {
  const read = (key: string): TaskRecord => defined(shard.read(key), 'a kept record is stored')
  const kept = [...shard.log.tasks.values()]
  const byRoot = Map.groupBy(kept, ({ key }) => ancestorsOf(shard, read(key)).at(-1)?.key ?? key)
  const roots = [...byRoot].filter(([, all]) => all.some(({ key }) => wanted.has(key)))
  const changed = await findChangedFamilies(
    shard,
    roots.map(([key]) => key),
  )
  for (const [rootKey, all] of roots) {
    const removals = all.slice(
      Math.max(
        0,
        all.findIndex(({ isNeeded }) => isNeeded),
      ),
    )
    const obstacle = changed.has(familyPrefix(rootKey))
      ? 'its group has changed since'
      : findObstacle(shard, read(rootKey), removals, reruns)
    for (const removal of removals.toReversed()) {
      const task = withoutRevokedMark(shard, read(removal.key))
      if (!hasEnded(task)) continue
      yield {
        id: idOf(task.key),
        state: task.state,
        cancelledBy: task.extra?.cancelMark?.operation,
        exists: shard.present.readTask(task.key) !== undefined,
        obstacle,
        bytes: encodeTransferredTask(task),
      }
    }
  }
}

function findObstacle(
  shard: ReplayedShard,
  root: TaskRecord,
  removals: readonly Removal[],
  reruns: boolean,
): string | undefined {
  const parentKey = root.extra?.family?.link?.parentKey
  const isTaken = ({ key }: Removal): boolean =>
    shard.isRemoved(key) && shard.present.readTask(key) !== undefined
  if (removals.some(isTaken) || (parentKey !== undefined && shard.read(parentKey) !== undefined)) {
    return 'the id of its group has been used again'
  }
  if (reruns) return undefined
  if (!shard.isComplete) return 'the archive is incomplete, so it may have run since'
  const isSuperseded = root.extra?.cancelMark !== undefined && shard.log.isSuperseded(root)
  return isSuperseded ? 'another task with its dedupe key has run since' : undefined
}

/**
 * Returns the id prefixes of the families whose tallies would be wrong (GROUP-1). That happens if a
 * dead letter was redriven while its parent's record was gone.
 */
async function findChangedFamilies(shard: ReplayedShard, rootKeys: string[]): Promise<Set<string>> {
  const changed = new Set<string>()
  for (const [prefix, related] of Map.groupBy(rootKeys, familyPrefix)) {
    const recount = new TallyRecount()
    let hasWaiter = false
    for (const key of related) {
      const root = defined(shard.read(key), 'a root is stored')
      hasWaiter ||= hasBarrier(root)
      if (!key.startsWith(prefix)) recount.add(root)
    }
    if (!hasWaiter) continue
    for await (const member of shard.scanFamily(prefix)) recount.add(member)
    if (recount.describeMismatch() !== undefined) changed.add(prefix)
  }
  return changed
}

function withoutRevokedMark({ log }: ReplayedShard, task: TaskRecord): TaskRecord {
  if (task.extra === undefined || !log.isRevoked(task)) return task
  return { ...task, extra: { ...task.extra, cancelMark: undefined } }
}
