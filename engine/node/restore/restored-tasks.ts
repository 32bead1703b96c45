// Scans a restored shard's tasks once. It counts the tasks that are overdue or that the old cluster
// may have run after the restored point, and expires the overdue ones on request.

import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { createOverdueRewriter } from '#engine/cluster/backup/overdue-tasks'
import { createDamageError } from '#engine/cluster/backup/part-file'
import { decodeMeta, decodeTask } from '#engine/shard/codec/record-codec'
import { dueAtMs, hasEnded, isBlocked, listWaitingSteps, stageOf, type TaskRecord } from '#machine'
import { keys, type StateStore } from '#storage'

export interface RestoredTaskCounts {
  /** The number of waiting tasks that are already due. */
  overdue: number
  /**
   * The number of at-least-once tasks that the old cluster may have delivered, and that will run
   * again.
   */
  mayRepeat: number
  /**
   * The number of at-most-once tasks that the old cluster may have delivered. They fail instead of
   * running (RESTORED-1).
   */
  inDoubt: number
  /** The number of jobs that wait for a signal, which the old cluster may have acknowledged. */
  awaitingSignals: number
  /**
   * The number of those waits that have timed out since the restored point. A signal that the old
   * cluster had acknowledged is too late if it is sent again.
   */
  timedOutWaits: number
}

export interface TaskPass {
  readonly store: StateStore
  readonly nowMs: number
  readonly lostFromMs: number
  readonly lostUntilMs: number
  readonly expireUntilMs: number | undefined
  /** The totals to which the scan adds its counts. */
  readonly outlook: RestoredTaskCounts
}

export async function scanRestoredTasks(raftGroup: RaftGroupId, pass: TaskPass): Promise<void> {
  const { store, expireUntilMs } = pass
  const headKey = keys.metaKey(raftGroup)
  const head = defined(store.get(headKey), 'a restored shard has a head')
  if (decodeMeta(head).shard.taskCount === 0) return
  const end =
    expireUntilMs === undefined ? undefined : createOverdueRewriter(raftGroup, expireUntilMs)
  end?.({ key: keys.rowOfKey(headKey), value: head })
  for await (const page of store.scan(keys.taskRange(raftGroup))) {
    const batch = store.batch()
    for (const { key, value } of page) {
      countRestoredTask(decodeOrReportDamage(raftGroup, value), pass)
      const ended = end?.({ key: keys.rowOfKey(key), value }).value ?? value
      if (ended !== value) batch.put(key, ended)
    }
    if (batch.size > 0) await store.write(batch)
  }
}

export function decodeOrReportDamage(raftGroup: RaftGroupId, value: Uint8Array): TaskRecord {
  try {
    return decodeTask(value)
  } catch (error) {
    throw createDamageError(
      `shard ${raftGroup} of the backup`,
      `a task can not be read (${String(error)})`,
    )
  }
}

export function countRestoredTask(
  task: TaskRecord,
  { nowMs, lostFromMs, lostUntilMs, outlook }: Omit<TaskPass, 'store'>,
): void {
  if (hasEnded(task) || stageOf(task) === 'started') return
  const waits = listWaitingSteps(task).filter(({ kind }) => kind === 'SIGNAL')
  if (waits.length > 0) outlook.awaitingSignals += 1
  for (const { endedAtMs } of waits)
    if (endedAtMs > lostFromMs && endedAtMs <= nowMs) outlook.timedOutWaits += 1
  const isUnderWay = task.lease !== undefined
  const earliestMs = isBlocked(task) ? dueAtMs(task.definition) : task.nextAttemptAtMs
  if (!isUnderWay && !isBlocked(task) && earliestMs <= nowMs) outlook.overdue += 1
  if (!isUnderWay && earliestMs > lostUntilMs) return
  if (task.definition.guarantee === 'AT_MOST_ONCE') outlook.inDoubt += 1
  else outlook.mayRepeat += 1
}
