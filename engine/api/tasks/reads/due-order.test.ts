// Tests listing tasks by due time across shards. A failure means that tasks are missing, duplicated
// or out of order.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng, type Prng } from '#base/prng'
import { defaultRetryPolicy } from '#engine/shard/codec/definition-codec'
import type { TaskRecord } from '#machine'
import { listSeeds } from '#seeds'
import { toShardCursor, merge, type Position, type ShardPart } from './due-order.ts'

const seeds = listSeeds(300)

function waitingTask(number: number, nextAttemptAtMs: number): TaskRecord {
  return {
    key: `n/t${number}`,
    number,
    state: 'PENDING',
    version: 1,
    definition: {
      fireAtMs: nextAttemptAtMs,
      queue: 'q',
      priority: 0,
      retry: defaultRetryPolicy,
      attemptTimeoutMs: 1,
      startDeadlineMs: 0,
      guarantee: 'AT_LEAST_ONCE',
      retentionMs: 1,
      spec: new Uint8Array(0),
    },
    createdAtMs: 0,
    updatedAtMs: 0,
    nextAttemptAtMs,
    attemptCount: 0,
    lease: undefined,
    attempts: [],
    endedAtMs: 0,
    endReason: 'NONE',
    requests: [],
    origin: undefined,
  }
}

/** Waiting tasks of one shard in the order of its index; many are due at the same time. */
function drawShard(prng: Prng): TaskRecord[] {
  const dues = Array.from({ length: prng.range(0, 12) }, () => prng.range(1, 6))
  return dues.sort((a, b) => a - b).map((dueMs, i) => waitingTask(i + 1, dueMs))
}

/**
 * Simulates a shard's answer. Every third task does not match the filter, and the scan is limited.
 */
function partOf(
  tasks: readonly TaskRecord[],
  { shard, from, limit }: { shard: number; from: Position | undefined; limit: number },
): ShardPart {
  const cursor = from === undefined ? '0~0.0' : toShardCursor(shard, from)
  const [dueMs = 0, number = 0] = cursor.slice(2).split('.').map(Number)
  const left = tasks.filter((task) => {
    const { nextAttemptAtMs: ms } = task
    return ms > dueMs || (ms === dueMs && task.number > number)
  })
  const looked = left.slice(0, limit)
  const last = looked.at(-1)
  const isWhole = looked.length === left.length || last === undefined
  const nextAfterId = isWhole ? undefined : `0~${last.nextAttemptAtMs}.${last.number}`
  return { shard, tasks: looked.filter(isWanted), clockMs: 0, nextAfterId }
}

const isWanted = ({ number }: TaskRecord): boolean => number % 3 !== 0

test('TASKLIST-1: pages of any size are the whole list, once, the next one first', () => {
  for (const seed of seeds) {
    const prng = createPrng(seed)
    const shards = Array.from({ length: prng.range(1, 5) }, () => drawShard(prng))
    const limit = prng.range(1, 6)
    const seen: string[] = []
    let from: Position | undefined
    do {
      const parts = shards.map((tasks, i) => partOf(tasks, { shard: i + 1, from, limit }))
      const { tasks, next } = merge(parts, limit)
      assert.ok(tasks.length <= limit)
      seen.push(...tasks.map(({ task, shard }) => nameOf(task, shard)))
      from = next
    } while (from !== undefined)
    const all = shards.flatMap((tasks, i) =>
      tasks.filter(isWanted).map((task) => ({ dueMs: task.nextAttemptAtMs, i, task })),
    )
    all.sort((a, b) => a.dueMs - b.dueMs || a.i - b.i || a.task.number - b.task.number)
    const whole = all.map(({ task, i }) => nameOf(task, i + 1))
    assert.deepEqual(seen, whole, `seed: ${seed}`)
  }
})

const nameOf = (task: TaskRecord, shard: number): string =>
  `${task.nextAttemptAtMs} ${shard} ${task.number}`
