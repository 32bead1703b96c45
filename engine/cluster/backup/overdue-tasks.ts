// Tasks that became due between a backup and its restoration, and are not to run any more.
// Owns: which ones, and what has them expire.  Does not: end them: the new cluster does, as it does
// with every task that has missed its start.

import { assert, defined } from '#base/assert'
import type { GroupId } from '#base/brand'
import { decodeMeta, decodeTask, encodeTask } from '#engine/shard/codec/record-codec'
import { dueAtMs, mix, type ShardMeta } from '#machine'
import { keys, type Row } from '#storage'

/** It is over before any node of the new cluster has started. */
const startDeadlineMs = 1

/** The rows of one part, in their order: what is due until `untilMs` misses its start. */
export function createOverdueEnder(group: GroupId, untilMs: number): (row: Row) => Row {
  let clockMs: number | undefined
  return (row) => {
    const place = keys.parseKey(keys.liveKey(group, row.key))
    if (place?.type === 'meta') clockMs = decodeMeta(row.value).shard.clockMs
    if (place?.type !== 'task') return row
    // What was due by the clock of the backup waited there already: it is not of the time between.
    const sinceMs = defined(clockMs, 'the head of a part comes before its tasks')
    const task = decodeTask(row.value)
    const dueMs = dueAtMs(task.definition)
    if (task.state !== 'PENDING' || dueMs <= sinceMs || dueMs > untilMs) return row
    const definition = { ...task.definition, startDeadlineMs }
    return { key: row.key, value: encodeTask({ ...task, definition }) }
  }
}

/** Nodes that were given another time are found out: their digests differ from then on. */
export function withOverdueEnded(shard: ShardMeta, untilMs: number): ShardMeta {
  assert(untilMs > 0, 'a time is after 1970')
  const digest = { high: shard.digestHigh, low: shard.digestLow }
  mix(digest, untilMs)
  return { ...shard, digestHigh: digest.high, digestLow: digest.low }
}
