// Converts removed tasks to the requests that create them again. They go through the ordinary API,
// so the running cluster checks their queues, secrets, quotas and dedupe keys as it does for any
// new task.
//   UNDELETE-2. A task is put back under its old id, and is not due before its old due time.
//   UNDELETE-3. A group is created whole or not at all. Leaving out the children that have run
//       would change what their parent and their followers receive.

import { defined } from '#base/assert'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import { taskToWire } from '#engine/shard/task-output'
import { type Barrier, groupBarrierOf, idOf, type TaskRecord } from '#machine'
import { dueTimeMsMin, findDueTimeProblem, type GroupPolicy, type Task } from '#proto'
import type { GroupMember, TaskCandidate } from './candidates.ts'
import type { ReplayedShard } from './replayed-shard.ts'
import { rewindCancel } from './task-selection.ts'

type Place = Pick<TaskCandidate, 'shard' | 'key'>

export class PastTasks {
  private readonly shards: ReadonlyMap<number, ReplayedShard>
  private readonly atMs: number

  constructor(shards: ReadonlyMap<number, ReplayedShard>, atMs: number) {
    this.shards = shards
    this.atMs = atMs
  }

  /** Builds the task to create. For a group, that is its parent. */
  buildTask(place: Place): Task {
    return this.toRequest(this.require(place), place.shard)
  }

  /** Returns a group's policy, and whether it was sealed. */
  describeGroup(place: Place): { policy: GroupPolicy; isSealed: boolean } {
    const barrier = defined(findGroupBarrier(this.require(place)), 'a group has a barrier')
    return { policy: toPolicy(barrier), isSealed: barrier.state !== 'OPEN' }
  }

  buildMember(place: Place): GroupMember {
    const task = this.require(place)
    const { link, before } = defined(task.extra?.family, 'a member has a family')
    const { name, after, parentKey } = defined(link, 'a member has a parent')
    const barrier = findGroupBarrier(task)
    const child = {
      name,
      task: { ...this.toRequest(task, place.shard), taskId: '' },
      after: [...after],
      runIfFailed: after.length > 0 && before?.toleratedFailures === -1,
      group: barrier === undefined ? null : toPolicy(barrier),
    }
    const isSealed = barrier !== undefined && barrier.state !== 'OPEN'
    return { id: idOf(task.key), parentId: idOf(parentKey), child, isSealed }
  }

  private require({ shard, key }: Place): TaskRecord {
    const last = defined(this.shards.get(shard)?.read(key), 'a selected task is in the store')
    return rewindCancel(last, this.atMs)
  }

  private toRequest(task: TaskRecord, shard: number): Task {
    const wire = taskToWire(task, { shard, clockMs: this.atMs, full: true })
    // The server no longer takes a due time before 2000. The oldest that it takes is as overdue.
    const storedMs = chooseDueMs(task)
    const dueMs = findDueTimeProblem(storedMs, this.atMs) === undefined ? storedMs : dueTimeMsMin
    // A digest comes back as a plain task with its events as the payload. Any other task must not
    // replace or edit a task that holds its dedupe key now.
    const dedupe =
      wire.dedupe === null || wire.eventCount > 0
        ? null
        : ({ ...wire.dedupe, onConflict: 'DEDUPE_CONFLICT_REJECT', maxWait: null } as const)
    return {
      // The types of responses and requests differ only in whether their lists are read-only.
      ...(wire as Task),
      etag: '',
      // Like a redrive, a dead letter starts now. Its old time may be past its start deadline.
      scheduleTime:
        task.state === 'FAILED' && dueMs <= Math.max(this.atMs, task.endedAtMs)
          ? null
          : toTimestamp(dueMs),
      jitter: wire.orderingKey === '' ? wire.jitter : null,
      dedupe,
    }
  }
}

export function findGroupBarrier({ extra }: TaskRecord): Barrier | undefined {
  return extra?.family && groupBarrierOf(extra.family)
}

function toPolicy({ toleratedFailures, timeoutMs }: Barrier): GroupPolicy {
  return { toleratedFailures, timeout: toDuration(timeoutMs) }
}

/**
 * A task that waited for a retry or was snoozed comes back at the end of that wait. With an
 * ordering key it keeps its first due time instead, because that is its place in the order.
 */
export function chooseDueMs({ state, definition, nextAttemptAtMs, extra }: TaskRecord): number {
  const hasWaited = state === 'RETRYING' || (extra?.snoozeCount ?? 0) > 0
  // A job that comes back without its steps begins at the top, and takes its sleeps anew.
  const keepsTime =
    !hasWaited || extra?.snoozeKind === 'STEPS' || definition.extra?.orderingKey !== undefined
  return keepsTime ? definition.fireAtMs : Math.max(definition.fireAtMs, nextAttemptAtMs)
}
