// Gives tasks that fell due between a backup and its restore a start deadline that has passed, so
// that the new cluster expires them instead of running them.

import { assert, defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { decodeMeta, decodeTask, encodeTask } from '#engine/shard/codec/record-codec'
import { dueAtMs, isBlocked, mix, type ShardMeta } from '#machine'
import { keys, type Row } from '#storage'

/** This deadline is so short that it has passed before any node of the new cluster starts. */
const startDeadlineMs = 1

/**
 * Returns a function that rewrites the rows of one shard's snapshot, so that tasks due by `untilMs`
 * expire. It must be called with the rows in order.
 */
export function createOverdueRewriter(raftGroup: RaftGroupId, untilMs: number): (row: Row) => Row {
  let clockMs: number | undefined
  return (row) => {
    const parsed = keys.parseKey(keys.liveKey(raftGroup, row.key))
    if (parsed?.type === 'meta') clockMs = decodeMeta(row.value).shard.clockMs
    if (parsed?.type !== 'task') return row
    // Tasks that were already due at the backup are left alone.
    const sinceMs = defined(clockMs, 'the head of a part comes before its tasks')
    const task = decodeTask(row.value)
    const dueMs = dueAtMs(task.definition)
    if (task.state !== 'PENDING' || dueMs <= sinceMs || dueMs > untilMs) return row
    // A task that waits for other tasks is not due yet.
    if (isBlocked(task)) return row
    const definition = { ...task.definition, startDeadlineMs }
    return { key: row.key, value: encodeTask({ ...task, definition }) }
  }
}

/**
 * Mixes `untilMs` into the shard's state hash. Nodes that were restored with different times have
 * different tasks, and this makes their hashes differ too.
 */
export function mixCutoffIntoHash(shard: ShardMeta, untilMs: number): ShardMeta {
  assert(untilMs > 0, 'a time is after 1970')
  const stateHash = { high: shard.stateHashHigh, low: shard.stateHashLow }
  mix(stateHash, untilMs)
  return { ...shard, stateHashHigh: stateHash.high, stateHashLow: stateHash.low }
}
