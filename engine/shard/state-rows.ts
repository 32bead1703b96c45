// A shard's facts in the state store: which keys and values a change set becomes, and how they are
// read. Owns: the mapping of records to rows.  Does not: decide what changes (the machine) or when
// (replica.ts).

import type { GroupId } from '#base/brand'
import { type Clock, nextTurn } from '#base/clock'
import { hash53 } from '#engine/kernel/hash'
import {
  type ChangeSet,
  type DeadRow,
  deadRowOf,
  isHolder,
  type RecordChange,
  type RecordReader,
  type TaskRecord,
} from '#machine'
import { keys, type StateBatch, type StateStore } from '#storage'
import { encodeDueValue } from './codec/due-codec.ts'
import {
  decodeReservation,
  decodeSchedule,
  decodeTask,
  encodeMeta,
  encodeReservation,
  encodeSchedule,
  encodeTask,
  type StoredMeta,
} from './codec/record-codec.ts'
import { indexChange } from './query/task-index.ts'

export function recordReader(store: StateStore, group: GroupId): RecordReader {
  return {
    readTask(key) {
      const bytes = store.get(keys.taskKey(group, key))
      return bytes === undefined ? undefined : decodeTask(bytes)
    },
    readSchedule(key) {
      const bytes = store.get(keys.scheduleKey(group, key))
      return bytes === undefined ? undefined : decodeSchedule(bytes)
    },
    readReservation(key) {
      const bytes = store.get(keys.reservationKey(group, key))
      return bytes === undefined ? undefined : decodeReservation(bytes)
    },
  }
}

/** Changes that are encoded in one turn of the event loop, if `flushTurnsMax` allows it. */
const changesPerTurn = 100
/** A flush is encoded in so many turns at most: what changes meanwhile is the next one's. */
const flushTurnsMax = 16

/**
 * Turns a change set into one atomic batch, in slices: who waits for an answer of this node does
 * not wait for a whole flush.
 */
export async function encodeChanges(
  batch: StateBatch,
  set: ChangeSet,
  {
    group,
    stored,
    clock,
  }: { readonly group: GroupId; readonly stored: StoredMeta; readonly clock: Clock },
): Promise<void> {
  batch.put(keys.metaKey(group), encodeMeta(stored))
  const perTurn = Math.max(changesPerTurn, Math.ceil(set.changes.length / flushTurnsMax))
  for (const [place, change] of set.changes.entries()) {
    if (place > 0 && place % perTurn === 0) await nextTurn(clock)
    encodeChange(batch, group, change)
  }
}

function encodeChange(batch: StateBatch, group: GroupId, change: RecordChange): void {
  const { removeDue, putDue } = change
  if (removeDue !== undefined) {
    batch.del(keys.dueKey(group, removeDue.dueMs, removeDue.number))
    if (isHolder(removeDue)) batch.del(keys.leaseKey(group, removeDue.number))
  }
  if (putDue !== undefined) {
    batch.put(keys.dueKey(group, putDue.dueMs, putDue.number), encodeDueValue(putDue))
    if (isHolder(putDue)) {
      batch.put(keys.leaseKey(group, putDue.number), keys.encodeLeaseValue(putDue.key))
    }
  }
  if (change.type === 'claim') {
    const key = keys.reservationKey(group, change.key)
    if (change.record === undefined) batch.del(key)
    else batch.put(key, encodeReservation(change.record))
    return
  }
  if (change.type === 'task') {
    indexChange(batch, group, change)
    const { stored, record } = change
    for (const key of deadKeys(group, deadRowOf(change.key, stored))) batch.del(key)
    if (record !== undefined) putDeadRows(batch, group, record)
    const key = keys.taskKey(group, change.key)
    if (change.record === undefined) batch.del(key)
    else batch.put(key, encodeTask(change.record))
    return
  }
  const key = keys.scheduleKey(group, change.key)
  if (change.record === undefined) batch.del(key)
  else batch.put(key, encodeSchedule(change.record))
}

/** The rows of a dead letter; none of any other task. */
export function putDeadRows(batch: StateBatch, group: GroupId, task: TaskRecord): void {
  for (const key of deadKeys(group, deadRowOf(task.key, task))) {
    batch.put(key, keys.encodeLeaseValue(task.key))
  }
}

/** One row among those of its queue, one among those of its namespace. */
function deadKeys(group: GroupId, row: DeadRow | undefined): Uint8Array[] {
  if (row === undefined) return []
  const { namespace, queue, endedAtMs: endedMs, number } = row
  return [queue, allQueues].map((of) => {
    return keys.deadKey(group, { queueHash: deadQueueHash(namespace, of), endedMs, number })
  })
}

/** Stands for every queue of a namespace in the index of dead letters; no queue has this name. */
export const allQueues = ''

/** Another queue may have the same: who reads the index looks at the records. */
export function deadQueueHash(namespace: string, queue: string): number {
  return hash53(`${namespace}/${queue}`)
}
