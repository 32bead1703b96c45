// Tests the throughput to slow receivers. A failure means that some cap other than the receivers'
// connections makes a burst late. Time is virtual, so the nodes' CPU plays no part.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from '#base/clock'
import type { Executor, WebhookLimits } from '#engine/delivery/attempt'
import { toTimestamp } from '#engine/kernel/wire-time'
import { VirtualCluster } from '../sim/virtual-cluster.ts'

const taskCount = 16_000
/** 200,000 in 30 seconds. */
const perSecondMin = 6_667
const answerMs = 100
const success = { outcome: 'SUCCEEDED', status: 200, error: '', retryAfterMs: 0 } as const

/** Each connection carries one request at a time. */
function slowReceivers(clock: Clock, limits: WebhookLimits, delaysMs: number[]): Executor {
  const pools = new Map<unknown, { max: number; busy: number; waiting: (() => void)[] }>()
  let inFlight = 0
  return {
    get inFlight() {
      return inFlight
    },
    get room() {
      return limits.concurrency - inFlight
    },
    start({ webhook, scheduledMs, connectionsMax = limits.connectionsPerOrigin }, done) {
      const pool = pools.get(webhook?.url) ?? { max: 0, busy: 0, waiting: [] }
      pools.set(webhook?.url, pool)
      const refill = (): void => {
        while (pool.busy < pool.max && pool.waiting.length > 0) pool.waiting.shift()?.()
      }
      inFlight += 1
      pool.max = connectionsMax
      pool.waiting.push(() => {
        const startedAtMs = clock.wallMs()
        delaysMs.push(startedAtMs - scheduledMs)
        pool.busy += 1
        clock.after(answerMs, () => {
          inFlight -= 1
          pool.busy -= 1
          refill()
          done({ ...success, response: new Uint8Array(), startedAtMs, endedAtMs: clock.wallMs() })
        })
      })
      refill()
      return { cut: () => {} }
    },
    stop: async () => {},
  }
}

const scenes = [
  { name: 'eight hosts in turn', hostOf: (n: number) => n % 8 },
  {
    name: 'eight hosts, one after the other',
    hostOf: (n: number) => Math.floor((8 * n) / taskCount),
  },
  { name: 'one host on auto', hostOf: () => 0, connections: { adaptive: true } },
]

for (const { name, hostOf, connections } of scenes) {
  test(`three nodes with default settings keep up: ${name}`, { timeout: 600_000 }, async (t) => {
    const delaysMs: number[] = []
    let dueMs = 0
    const executor = (clock: Clock, limits: WebhookLimits): Executor => {
      dueMs ||= Math.ceil(clock.wallMs()) + 30_000
      return slowReceivers(clock, limits, delaysMs)
    }
    const cluster = new VirtualCluster(3, executor, 16)
    await cluster.runScript(async () => {
      await cluster.until(15)
      await cluster.call('TargetService/SetHostLimit', { host: 'https://h0.example', connections })
      for (let from = 0; from < taskCount; from += 1_000) {
        const tasks = Array.from({ length: 1_000 }, (_, at) => ({
          taskId: `task-${1_000_000 + from + at}`,
          scheduleTime: toTimestamp(dueMs),
          target: { webhook: { url: `https://h${hostOf(from + at)}.example/` } },
        }))
        await cluster.call('TaskService/BatchCreateTasks', { tasks })
      }
      while (delaysMs.length < taskCount && cluster.now < 200) await cluster.until(cluster.now + 1)
    })
    assert.deepEqual([cluster.violations, delaysMs.length], [[], taskCount])
    const p99 = delaysMs.sort((a, b) => a - b)[taskCount * 0.99] ?? Infinity
    t.diagnostic(`p99 ${p99} ms`)
    assert.ok(p99 <= (1_000 * taskCount) / perSecondMin, `p99 ${p99} ms`)
  })
}
