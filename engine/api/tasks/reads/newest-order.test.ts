// Tests listing tasks newest first across shards. A failure means that tasks are missing or
// duplicated, or that paging never ends.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { anyDefinition } from '#engine/testing/solo-shard'
import type { TaskRecord } from '#machine'
import { listSeeds } from '#seeds'
import { exhaustedCursor, mergeNewest, type NewestPart, readCursors } from './newest-order.ts'

function taskOf(number: number, createdAtMs: number): TaskRecord {
  const times = { createdAtMs, updatedAtMs: 0, nextAttemptAtMs: 0, endedAtMs: 0 }
  const history = { attemptCount: 0, attempts: [], requests: [], endReason: 'NONE' } as const
  const task = { key: `n/t${number}`, number, state: 'PENDING', version: 1 } as const
  const absent = { lease: undefined, origin: undefined }
  return { ...task, ...times, ...history, ...absent, definition: anyDefinition }
}

const matches = ({ number }: TaskRecord): boolean => number % 3 !== 0

/** Simulates the answer of a shard that scans `scanMax` of its tasks, newest first. */
function partOf(tasks: readonly TaskRecord[], before: number, scanMax: number): NewestPart {
  const left = tasks.filter(
    ({ number }) => before !== exhaustedCursor && number < (before || Infinity),
  )
  const scanned = left.slice(0, scanMax)
  const last = left.length > scanMax ? scanned.at(-1) : undefined
  const next = last === undefined ? null : { before: last.number, createdAtMs: last.createdAtMs }
  return { tasks: scanned.filter(matches), next, clockMs: 0 }
}

test('TASKLIST-1: pages of any size add up to all tasks, newest first', () => {
  for (const seed of listSeeds(300)) {
    const prng = createPrng(seed)
    const isSkewed = seed % 2 === 0
    const shards = Array.from({ length: prng.range(1, 5) }, () => {
      let atMs = 1_000
      return Array.from({ length: prng.range(0, 20) }, (_, at) => {
        atMs += prng.range(isSkewed ? -3 : 0, 4)
        return taskOf(at + 1, atMs)
      }).reverse()
    })
    const listed: { shard: number; task: TaskRecord }[] = []
    for (let after: string | undefined = '', pages = 0; after !== undefined; pages += 1) {
      assert.ok(pages < 200, `seed: ${seed}: the pages end`)
      const cursors = readCursors(after, shards.length)
      const parts = shards.map((tasks, at) => partOf(tasks, cursors[at] ?? 0, prng.range(1, 6)))
      const page = mergeNewest(parts, prng.range(1, 9))
      listed.push(...page.tasks)
      after = page.after
    }
    for (const [at, tasks] of shards.entries()) {
      const ofShard = listed.filter(({ shard }) => shard === at + 1).map(({ task }) => task)
      assert.deepEqual(ofShard, tasks.filter(matches), `seed: ${seed}`)
    }
    const times = listed.map(({ task }) => task.createdAtMs)
    if (!isSkewed)
      assert.deepEqual(
        times,
        times.toSorted((a, b) => b - a),
        `seed: ${seed}`,
      )
  }
})

test('a token with other cursors than the shards is refused', () => {
  for (const text of ['1', '1.2.3', '1.x', '1.-2', '1.1e99']) {
    assert.throws(() => readCursors(text, 2), /page_token/, text)
  }
})

test('a shard that cannot order its tasks makes the list say what to do', () => {
  const part = { tasks: [], next: null, clockMs: 0, isUnordered: true }
  assert.throws(() => mergeNewest([part], 10), /order_by.*filter by a label/)
})
