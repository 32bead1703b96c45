// Checks that a node catches up to the others' state after its disk was full, and after it was down
// for longer than the log is kept.

import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import { clientFor, clusterFor, eventually, within } from '../rig/cluster-fixture.ts'
import type { ProcessCluster } from '#cli/local-cluster'
import { checkDeliveries, summarizeList } from '../checkers/delivery-check.ts'
import { Load } from '../rig/load.ts'
import { type Receiver, startReceiver } from '../receiver/receiver.ts'
import { checkTasksEnded } from '../checkers/records-check.ts'
import { fillDisk, mountDisk } from '../rig/small-disk.ts'
import { readStoredShards, type StoredShard } from '../rig/stored-state.ts'

const shardCount = 2
const payload = 'x'.repeat(4_000)

function loadOf(
  t: TestContext,
  cluster: ProcessCluster,
  options: { receiver: Receiver; prefix: string; count: number; perSecond: number },
): Load {
  const { receiver, ...pace } = options
  const client = clientFor(t, cluster, { deadlineMs: 30_000 })
  return new Load({
    ...pace,
    client,
    task: () => ({ webhook: receiver.url, payload }),
    dueInMs: (position) => 100 + ((position * 7_919) % 2_000),
  })
}

async function receiverFor(t: TestContext): Promise<Receiver> {
  const receiver = await startReceiver()
  t.after(() => receiver.close())
  return receiver
}

/** Asserts that every acknowledged task arrived once and on time, and is recorded as completed. */
async function assertDelivered(
  t: TestContext,
  cluster: ProcessCluster,
  { load, receiver }: { load: Load; receiver: Receiver },
): Promise<void> {
  assert.equal(load.errors.length, 0, summarizeList(load.errors.map((error) => error.message)))
  const client = clientFor(t, cluster, { deadlineMs: 30_000 })
  await eventually('every task is at its end', () => checkTasksEnded(client, load.acknowledged))
  const report = checkDeliveries(load.acknowledged, receiver.arrivals)
  assert.deepEqual([...report.missing, ...report.faults, ...report.strangers], [])
}

/** Stops all nodes and reads what each of them has on disk. */
async function storedStates(cluster: ProcessCluster): Promise<Map<number, StoredShard>[]> {
  await Promise.all(cluster.processes.map((process) => process.stop()))
  const folders = cluster.processes.map(({ directory }) => join(directory, 'data', 'state'))
  return await Promise.all(folders.map((folder) => readStoredShards(folder, shardCount)))
}

/** Node 3 holds what the others hold, record by record. */
function assertEqualStates(states: readonly Map<number, StoredShard>[]): void {
  const [first, second, third] = states
  for (let shard = 1; shard <= shardCount; shard += 1) {
    const [a, b, c] = [first?.get(shard), second?.get(shard), third?.get(shard)]
    assert.ok(a && b && c, `shard ${shard} is on all nodes`)
    assert.ok(a.tasks.size > 0)
    assert.deepEqual(c.tasks, a.tasks)
    assert.deepEqual(c.tasks, b.tasks)
  }
}

/** Waits until all replicas report the same applied index. */
async function caughtUp(t: TestContext, cluster: ProcessCluster): Promise<void> {
  const client = clientFor(t, cluster)
  await eventually('all replicas are at the same place', async () => {
    const behind: string[] = []
    for (let shardId = 1; shardId <= shardCount; shardId += 1) {
      const { shard } = await client.call('GetShard', { shardId })
      const at = (shard?.replicas ?? []).map(
        ({ digest, digestIndex }) => `${digestIndex} ${digest}`,
      )
      const isWhole = at.length === 3 && !at.includes('0 ') && new Set(at).size === 1
      if (!isWhole) behind.push(`shard ${shardId} is at ${at.join(' | ')}`)
    }
    return behind.length === 0 ? true : behind.join(', ')
  })
}

// If this broke, a full disk would take the cluster down, or take acknowledged tasks with it.
test('a full disk stops its node by name; with space again it catches up', async (t) => {
  const receiver = await receiverFor(t)
  const directory = mkdtempSync(join(tmpdir(), 'schedd-disk-'))
  const resize = mountDisk(t, join(directory, 'node-3', 'data'), 64)
  if (resize === undefined) {
    t.skip('mounting a tmpfs is not permitted here')
    return
  }
  const cluster = await clusterFor(t, { shards: shardCount, directory })
  const node = cluster.process(3)
  await cluster.start()
  // The cluster may refuse tasks for ten seconds after the node stops. The load is light, so that
  // the calls which pile up meanwhile are answered within their deadline.
  const load = loadOf(t, cluster, { receiver, prefix: 'd', count: 1_000, perSecond: 50 })
  const running = load.run()
  await within(30_000, 'the load begins', load.awaitAcknowledged(100))
  // Another program takes all the space, including whatever the node frees.
  const data = join(node.directory, 'data')
  const filler = setInterval(() => fillDisk(join(data, 'wal', 'filler')), 10)
  const fatal = await within(60_000, 'node 3 meets its full disk', node.event('fatal')).finally(
    () => clearInterval(filler),
  )
  assert.match(String(fatal['error']), /no space left|disk is full/)
  assert.match(String(fatal['error']), /free .*start the node/)
  assert.equal(await within(20_000, 'the end of node 3', node.ended()), 1)
  const acknowledged = load.acknowledged.size
  assert.ok(acknowledged < 1_000, 'the disk was full before all was registered')
  await within(
    30_000,
    'the others go on',
    load.awaitAcknowledged(Math.min(1_000, acknowledged + 100)),
  )

  rmSync(join(data, 'reserve'))
  fillDisk(join(data, 'wal', 'filler'))
  node.start()
  const refused = await within(60_000, 'node 3 says what is full', node.event('refused'))
  assert.match(String(refused['error']), /disk is full: free space .*data, node\.dataDirectory/)
  assert.deepEqual(
    readdirSync(data).filter((name) => name.endsWith('.tmp')),
    [],
  )
  const waits = await node.event('warning', ({ msg }) => msg === 'waits for disk space')
  assert.match(String(waits['error']), /disk is full/)
  assert.equal((await fetch(`http://${cluster.nodes[2]?.admin}/livez`)).status, 200)
  rmSync(join(data, 'wal', 'filler'))
  resize(512)
  await within(60_000, 'node 3 is ready by itself', node.event('ready'))
  await within(60_000, 'all is registered', running)
  await assertDelivered(t, cluster, { load, receiver })
  await caughtUp(t, cluster)
  assertEqualStates(await storedStates(cluster))
})

// If this broke, a node that was repaired for a day would stay behind forever, or hold something
// else.
test('away for longer than the log reaches back: it comes back by a snapshot, equal', async (t) => {
  const receiver = await receiverFor(t)
  const cluster = await clusterFor(t, { shards: shardCount })
  await cluster.start()
  const node = cluster.process(3)
  const load = loadOf(t, cluster, { receiver, prefix: 's', count: 10_000, perSecond: 900 })
  const running = load.run()
  await within(30_000, 'some tasks are there', load.awaitAcknowledged(1_000))
  await node.kill()
  await within(60_000, 'most tasks are there', load.awaitAcknowledged(8_000))
  // Under load: what comes after the snapshot follows by the log.
  await within(60_000, 'node 3 is ready again', cluster.restart(3))
  await within(60_000, 'all is registered', running)
  await assertDelivered(t, cluster, { load, receiver })
  await caughtUp(t, cluster)
  const states = await storedStates(cluster)
  assertEqualStates(states)
  const installed = [...(states[2]?.values() ?? [])].map((shard) => shard.installedIndex)
  assert.ok(
    installed.some((index) => index > 0),
    'no shard of node 3 came by a snapshot: this run proved nothing',
  )
})
