// Counts the log bytes, rows, reads, rounds and messages that a task costs. The counts do not
// depend on the machine's load, so a failure means that a task has become more expensive. If a
// change is worth the cost, raise the bound and explain why in the commit. If it saves work, lower
// the bound.
// Run: slow

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { cycle } from './task-cycle.ts'
import type { Counts } from './counted-cluster.ts'
import { burst, cron, idle, midnight, scheduleCreations, type Share, trickle } from './loads.ts'

type Bounds = Partial<Record<keyof Counts, number>>

/** The limits for three nodes together. Each is 10% above the measured count. */
const bounds = {
  burst: { logSyncs: 0.74, logBytes: 970, rows: 9.7, reads: 4, messages: 2.3, rounds: 2.4 },
  trickle: { logSyncs: 10, logBytes: 2_330, rows: 15.3, messages: 24, rounds: 32 },
  cron: { logSyncs: 1.7, logBytes: 1_080, rows: 15.1, messages: 70, rounds: 8.2 },
  // Only the leader reads ahead, so each follower reads a task once, and a run twice.
  storedTask: { logBytes: 255, rows: 7.5, reads: 3 },
  storedRun: { logBytes: 595, rows: 21.6, reads: 7.8 },
  newSchedule: { logSyncs: 0.42, logBytes: 2_440, rounds: 1.42 },
  idle: { logSyncs: 0, logBytes: 0, rows: 0, messages: 75, rounds: 0 },
} satisfies Record<string, Bounds>

/**
 * The factor by which a task's cost may grow with ten times as many tasks. It allows for cache
 * misses, but not for a search.
 */
const growthMax = 4

function assertWithin(spent: Share, allowed: Bounds, per: string): void {
  const over = Object.entries(allowed).flatMap(([name, atMost]) => {
    const value = spent[name as keyof Counts]
    return value <= atMost ? [] : [`${name}: ${value.toFixed(2)} ${per}, ${atMost} are allowed`]
  })
  assert.deepEqual(over, [], 'it costs more than it did')
}

describe('what three nodes write and send', () => {
  test('for a task among many that are created and due together', async () => {
    assertWithin(await burst(1_000), bounds.burst, 'a task')
  })
  test('for a task that comes alone', async () => {
    assertWithin(await trickle(200, 10), bounds.trickle, 'a task')
  })
  test('for a run of a schedule', async () => {
    assertWithin(await cron(100, 2), bounds.cron, 'a run')
  })
  test('from its due time on, for a task that was stored long before', async () => {
    assertWithin(await midnight(1_000, 'tasks'), bounds.storedTask, 'a task')
  })
  test('from its due time on, for a run of a schedule that was stored long before', async () => {
    assertWithin(await midnight(1_000, 'schedules'), bounds.storedRun, 'a run')
  })
  test('for the creation of a schedule, with its audit record', async () => {
    assertWithin(await scheduleCreations(40, 10), bounds.newSchedule, 'a schedule')
  })
  test('for a second without work', async () => {
    assertWithin(await idle(60), bounds.idle, 'a second')
  })
})

test('a replica spends as much on the life of a task, however many there are', () => {
  const cpuMs = (tasks: number): number => {
    const before = process.threadCpuUsage()
    cycle(tasks)
    const { user, system } = process.threadCpuUsage(before)
    return (user + system) / tasks
  }
  cycle(10_000)
  let few = Number.POSITIVE_INFINITY
  let many = Number.POSITIVE_INFINITY
  for (let i = 0; i < 4; i += 1) {
    few = Math.min(few, cpuMs(2_000))
    many = Math.min(many, cpuMs(20_000))
  }
  const growth = many / few
  assert.ok(growth <= growthMax, `${growth.toFixed(1)} times as much with ten times as many`)
})
