// Checks that leaders are replaced when they die while idle, have a slow disk, or are suspended.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import test from 'node:test'
import type { ProcessCluster } from '#cli/local-cluster'
import { eventually, within } from '#test-cluster/rig/cluster-fixture'
import { shareCluster } from '#test-cluster/rig/reused-cluster'
import { patiently, startLoad, steadyLeaders } from './background-load.ts'

const shards = 3
const options = { client: { deadlineMs: 60_000 } }
const joinCluster = shareCluster({
  shards,
  timing: steadyLeaders,
  env: { SLOW_DISK_MS: '1000' },
  execArguments: ['--import', import.meta.resolve('./slow-disk-hook.ts')],
})

function awaitMetric(
  cluster: ProcessCluster,
  id: number,
  name: string,
  value: number,
): Promise<true> {
  const ask = async (): Promise<true | string> => {
    const text = await (await fetch(`http://${cluster.nodes[id - 1]?.admin}/metrics`)).text()
    const found = new RegExp(`^schedd_${name} (\\S+)$`, 'm').exec(text)?.[1]
    return Number(found) === value || `it is ${found}`
  }
  return eventually(`${name} of node ${id} is ${value}`, ask, { ...patiently, everyMs: 500 })
}

// If this broke, an idle cluster would cost a core, or nobody would miss a shard's leader.
test('idle Raft groups sleep, and the death of their leader wakes them', async (t) => {
  const { cluster, client, receiver } = await joinCluster(t, options)
  const awaitSleep = async (): Promise<void> => {
    await awaitMetric(cluster, 1, 'shards_led', 1)
    for (const id of [1, 2, 3]) await awaitMetric(cluster, id, 'raft_groups_asleep', shards + 1)
  }
  await awaitSleep()
  await cluster.process(1).kill()
  const inputs = Array.from({ length: 30 }, (_, i) => ({ taskId: `t-${i}`, webhook: receiver.url }))
  const tasks = await Promise.all(inputs.map((input) => client.createTask(input)))
  assert.equal(new Set(tasks.map(({ shard }) => shard)).size, shards)
  await within(60_000, 'the delivery of all tasks', receiver.waitForCount(inputs.length))
  // No Raft group sleeps while one of its nodes is down.
  await cluster.restart(1)
  await awaitSleep()
})

// A slow disk causes neither errors nor elections, so it would delay a third of all tasks until
// somebody notices (PITFALL-26).
test('a leader with a slow disk hands over, and leads nothing until it recovers', async (t) => {
  const fixture = await joinCluster(t, options)
  const { cluster } = fixture
  const node = cluster.process(1)
  await awaitMetric(cluster, 1, 'shards_led', 1)
  const load = startLoad(t, fixture)
  const marker = join(node.directory, 'slow-disk')
  // An earlier test may have left such warnings in the node's log.
  const awaitNextWarning = (isSlow: boolean): Promise<unknown> => {
    const countWarnings = (): number => node.count('warning', (line) => line['isSlow'] === isSlow)
    const earlier = countWarnings()
    return node.event('warning', () => countWarnings() > earlier)
  }
  writeFileSync(marker, '')
  await within(60_000, 'the warning', awaitNextWarning(true))
  await awaitMetric(cluster, 1, 'shards_led', 0)
  const countLeaderships = (): number => node.count('leader', ({ leading }) => leading === true)
  const before = countLeaderships()
  await load.awaitMore()

  // A disk that has recovered still counts as slow for a while, and the peers know this.
  rmSync(marker)
  const recovered = awaitNextWarning(false).then(countLeaderships)
  await load.finish()
  assert.equal(await within(90_000, 'the recovery', recovered), before)
  await awaitMetric(cluster, 1, 'shards_led', 1)
})

// If this broke, work that is known to be done would be sent a third time (LEASE-9).
test('the late success of a suspended node counts once the next attempt has failed', async (t) => {
  const { cluster, client } = await joinCluster(t, options)
  const open: ServerResponse[] = []
  const server = createServer((_, response) => open.push(response))
  t.after(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const awaitAttempt = (number: number): Promise<ServerResponse> =>
    eventually(`attempt ${number}`, async () => open[number - 1] ?? 'it has not come', patiently)
  const webhook = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const retry = { minBackoffMs: 500, maxBackoffMs: 500 }
  const { taskId } = await client.createTask({ webhook, retry, attemptTimeoutMs: 120_000 })

  const first = await awaitAttempt(1)
  const { inFlightAttempt } = await client.getTask(taskId)
  const node = cluster.process(Number(inFlightAttempt?.executor.replace('node/', '')))
  node.signal('SIGSTOP')
  const second = await awaitAttempt(2)
  await new Promise((resolve) => first.end(resolve))
  node.signal('SIGCONT')
  await eventually('the late success is recorded', async () => {
    const [attempt] = await client.listAttempts(taskId)
    return attempt?.lateSuccessTime !== undefined || JSON.stringify(attempt)
  })
  second.writeHead(500).end()

  assert.equal((await client.waitTask(taskId, { timeoutMs: 60_000 })).state, 'COMPLETED')
  const outcomes = (await client.listAttempts(taskId)).map(({ outcome }) => outcome)
  assert.deepEqual(outcomes, ['SUCCEEDED', 'FAILED_RETRYABLE'])
  assert.equal(open.length, 2)
})
