// Tests the shards' reports on hosts, and how they are merged. A failure means that a healthy node
// or route hides a failing one from users, or that a namespace sees the hosts of another.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hostDelaysMax, mergeHostDelays } from './host-delays.ts'
import { emptyReceiverStats, joinReceivers } from './receiver-stats.ts'
import { connectionCount, HostNode } from './testing/host-node.ts'

test('a receiver shows the sums, the last error and the worst state of all nodes', () => {
  const counts = { ...emptyReceiverStats('app'), attemptCount: 3, failureCount: 2, waitingCount: 1 }
  const open = { reason: 'SILENT', openSinceMs: 5, nextProbeMs: 9, failingRoutes: ['/a'] } as const
  const parts = [
    { ...counts, ...open, lastFailureMs: 1, lastError: 'older', lastSuccessMs: 4 },
    { ...counts, reason: 'BUSY' as const, lastFailureMs: 2, lastError: 'newer', connectionsMax: 8 },
  ]
  const expected = {
    ...parts[1],
    ...open,
    attemptCount: 6,
    failureCount: 4,
    waitingCount: 2,
    lastSuccessMs: 4,
    errorRoutes: [],
    slowRoutes: [],
  }
  for (const order of [parts, parts.toReversed()])
    assert.deepEqual(joinReceivers(order), [expected])
})

test('the longest backlogs are listed, each with the earliest try of its failing routes', () => {
  const busy = { host: 'app', reason: 'BUSY', nextTryMs: 0, waiting: 2 } as const
  const failing = (nextTryMs: number) => ({ ...busy, reason: 'SILENT', nextTryMs }) as const
  const others = Array.from({ length: hostDelaysMax }, (_, at) => ({ ...busy, host: `${at}` }))
  const merged = mergeHostDelays([...others, busy, failing(7), failing(9)])
  assert.deepEqual([merged[0], merged.length], [{ ...failing(7), waiting: 6 }, hostDelaysMax])
})

test("a shard names its namespace's failing route, and the wall time of the next probe", () => {
  const node = new HostNode()
  const shard = node.addShard()
  shard.create('bad', 40, { url: 'https://app/bad' })
  shard.openBreaker()
  node.nowMs += 30
  const list = (namespace: string) => shard.hosts.reports.listReceivers(shard.due(), namespace, 500)
  const failing = { reason: 'SILENT', failingRoutes: ['/bad'], openSinceMs: 470, nextProbeMs: 570 }
  const [stats] = list('default')
  assert.deepEqual(stats, { ...stats, host: 'https://app', waitingCount: 20, ...failing })
  assert.deepEqual(list('other'), [])
})

test('a route that answers only with errors is named until it succeeds', () => {
  const node = new HostNode()
  const shard = node.addShard()
  const listErrorRoutes = () =>
    shard.hosts.reports.listReceivers(shard.due(), 'default', node.nowMs)[0]?.errorRoutes
  shard.create('bad', 30 * connectionCount, { url: 'https://app/bad' })
  shard.settle()
  for (let count = 0; count < 60; count += 1) {
    shard.end(shard.listRunning().slice(0, 1), 'FAILED_RETRYABLE', { kind: 'HTTP_STATUS' })
    shard.settle()
  }
  assert.deepEqual(listErrorRoutes(), ['/bad'])
  shard.endOldest()
  assert.deepEqual(listErrorRoutes(), [])
})
