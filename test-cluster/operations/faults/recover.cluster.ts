// Tests forced recovery after two of three nodes are lost permanently. The third must continue with
// its data, and the old majority must be unable to return.

import assert from 'node:assert/strict'
import { cpSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import { clientFor, eventually, startFixture, within } from '#test-cluster/rig/cluster-fixture'
import type { NodeProcess } from '#cli/local-cluster'
import { listAll } from '#test-cluster/rig/checkers/records-check'
import { awaitAllReplicasVote } from '#test-cluster/rig/checkers/voter-check'

const shards = 3
const count = 200
/** The exit code for errors that a restart cannot fix. systemd does not restart after it. */
const unusableExit = 78

// If this broke, the loss of a majority would lose everything, or leave two clusters.
test('after a forced recovery, one node continues alone and the old majority is refused', async (t) => {
  const { cluster, client, receiver } = await startFixture(t, { cluster: { shards } })
  const task = (taskId: string, delayMs: number) => ({ taskId, webhook: receiver.url, delayMs })
  const inputs = Array.from({ length: count }, (_, i) => task(`kept-${i}`, 3_600_000))
  for (const { error } of await client.batchCreateTasks(inputs, { deadlineMs: 30_000 })) {
    assert.equal(error, undefined)
  }
  const recover = (more: object) =>
    clientFor(t, cluster, { endpoints: cluster.endpoints.slice(2) }).call('RecoverCluster', {
      lostNodeIds: [1, 2],
      ...more,
    })
  await assert.rejects(recover({ dryRun: true }), /node 1, 2 answers, and is not lost/)
  // Entries that have not reached node 3 would legitimately be lost, so wait for them.
  await eventually('node 3 has everything', async () => {
    const { shards: all } = await client.call('ListShards', {})
    const behind = all.flatMap(({ replicas }) =>
      replicas.filter(({ nodeId, lagEntries }) => nodeId === 3 && Number(lagEntries) > 0),
    )
    return behind.length === 0 || 'it is behind'
  })
  const dataOf = (id: number): string => join(cluster.process(id).directory, 'data')
  for (const id of [1, 2]) await cluster.process(id).kill()

  const planned = await eventually('nobody hears the lost ones', async () => {
    return await recover({ dryRun: true }).catch((error: unknown) => String(error))
  })
  assert.deepEqual(
    planned.groups.map(({ shardId, nodeId, empty }) => ({ shardId, nodeId, empty })),
    [0, 1, 2, 3].map((shardId) => ({ shardId, nodeId: 3, empty: false })),
  )
  await assert.rejects(recover({}), /accept_loss.*must be true/s)
  const third = cluster.process(3)
  await recover({ acceptLoss: true })
  await eventually('it starts again, and leads all', async () => {
    const [ready, listening] = ['ready', 'listening'].map((name) => third.count(name, () => true))
    // The node needs no other vote, so it can lead before its port is open.
    return (ready === 2 && listening === 2) || 'not yet'
  })
  const alone = clientFor(t, cluster, { endpoints: cluster.endpoints.slice(2) })
  assert.equal((await listAll(alone)).size, count)
  await alone.createTask(task('after', 0))
  await eventually('it fires', async () => receiver.arrivals.count > 0 || 'nothing came')
  const arrival = receiver.arrivals.at(0)
  assert.ok((arrival?.token ?? 0) > 2 ** 32, 'no token is given twice')

  await assertRefusedWhileRunning(cluster.process(1), third)
  // Start both old nodes together, because they would form a majority.
  for (const id of [1, 2]) cluster.process(id).start()
  for (const id of [1, 2]) {
    const old = cluster.process(id)
    assert.equal(await within(60_000, `old node ${id} ends`, old.ended()), unusableExit)
    assert.match(old.lastLines(), /never accept it again/)
    renameSync(dataOf(id), `${dataOf(id)}.old`)
  }
  const anew = Promise.all([1, 2].map((id) => cluster.restart(id)))
  await within(60_000, 'both are ready with empty disks', anew)
  await awaitAllReplicasVote(t, cluster, 1)
  await awaitAllReplicasVote(t, cluster, 2)
  assert.equal((await listAll(alone)).size, count + 1)
  await third.kill()
  const others = clientFor(t, cluster, { endpoints: cluster.endpoints.slice(0, 2) })
  assert.equal((await listAll(others)).size, count + 1, 'the new ones have all of it')
  for (const id of [1, 2]) rmSync(`${dataOf(id)}.old`, { recursive: true })
})

/**
 * Keeps the survivor silent while the old node starts, so that the rejection reaches a running
 * node.
 */
async function assertRefusedWhileRunning(old: NodeProcess, survivor: NodeProcess): Promise<void> {
  const data = join(old.directory, 'data')
  cpSync(data, `${data}.copy`, { recursive: true })
  survivor.signal('SIGSTOP')
  old.start()
  await old.event('recovered').finally(() => survivor.signal('SIGCONT'))
  assert.equal(await within(60_000, 'the running old node ends', old.ended()), unusableExit)
  // Restore the copy, which lacks the tombstone that the node has just stored.
  rmSync(data, { recursive: true })
  renameSync(`${data}.copy`, data)
}
