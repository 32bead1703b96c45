// Checks that a node that has lost all or part of its disk rejoins as a new Raft member, because it
// has forgotten its votes.

import assert from 'node:assert/strict'
import { renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import type { SchedulerClient } from '#sdk'
import { clientFor, startFixture, within } from '../rig/cluster-fixture.ts'
import type { ProcessCluster } from '#cli/local-cluster'
import { awaitAllReplicasVote } from '../checkers/voter-check.ts'

const shards = 4

async function register(
  client: SchedulerClient,
  options: { readonly url: string; readonly prefix: string; readonly count: number },
): Promise<void> {
  const inputs = Array.from({ length: options.count }, (_, i) => ({
    taskId: `${options.prefix}-${i}`,
    webhook: options.url,
    delayMs: 3_600_000,
  }))
  const results = await client.batchCreateTasks(inputs, { deadlineMs: 30_000 })
  for (const { error } of results) assert.equal(error, undefined)
}

const wipe = (cluster: ProcessCluster, id: number): void =>
  rmSync(join(cluster.process(id).directory, 'data'), { recursive: true })

// If this broke, replacing a disk would silently take back what a majority had acknowledged.
test('a node with an empty disk does not vote as who it was (NODE-2)', async (t) => {
  const { cluster, client, receiver } = await startFixture(t, { cluster: { shards } })
  // Node 2 is behind: what is acknowledged now is on nodes 1 and 3 alone.
  await cluster.process(2).kill()
  await register(client, { url: receiver.url, prefix: 'kept', count: 200 })
  await cluster.process(1).kill()
  await cluster.process(3).kill()
  wipe(cluster, 3)

  // Node 3 has lost its data and node 2 is behind, so together they must not form a majority.
  cluster.process(2).start()
  cluster.process(3).start()
  const refused = cluster
    .process(3)
    .event('warning', (line) =>
      /node 2 refuses node 3: .*requesting readmission/.test(String(line['msg'])),
    )
  await within(30_000, 'node 3 is refused', refused)
  const reader = clientFor(t, cluster, { deadlineMs: 15_000 })
  const read = reader.listTasks({ pageSize: 1_000 }).then(
    (page) => `${page.tasks.length} tasks`,
    () => 'no answer',
  )
  assert.equal(await within(20_000, 'an answer, or none', read), 'no answer')
  assert.ok(cluster.process(3).running)

  // Once node 1 is back, the two nodes with data form a majority and readmit node 3.
  cluster.process(1).start()
  await within(60_000, 'node 3 is ready', cluster.process(3).event('ready'))
  const found = await reader.listTasks({ pageSize: 1_000 })
  assert.equal(found.tasks.length, 200)
  await awaitAllReplicasVote(t, cluster, 3)

  // Without node 1, a majority depends on the rebuilt node 3.
  await cluster.process(1).kill()
  const kept = await clientFor(t, cluster, { deadlineMs: 30_000 }).listTasks({ pageSize: 1_000 })
  assert.equal(kept.tasks.length, 200)
})

// If this broke, an old disk that is put back could take part alongside its replacement.
test('a disk that was replaced is refused by name when it comes back (TOPOLOGY-4)', async (t) => {
  const { cluster, client, receiver } = await startFixture(t, { cluster: { shards } })
  await register(client, { url: receiver.url, prefix: 'kept', count: 20 })
  const node = cluster.process(3)
  await node.kill()
  const data = join(node.directory, 'data')
  renameSync(data, `${data}.old`)
  await within(60_000, 'the node is ready with an empty disk', cluster.restart(3))
  await awaitAllReplicasVote(t, cluster, 3)

  await node.kill()
  renameSync(data, `${data}.new`)
  renameSync(`${data}.old`, data)
  node.start()
  // The rejection may arrive during startup or after it.
  const told = Promise.any([node.event('refused'), node.event('fatal')])
  const end = await within(30_000, 'the old disk is told', told)
  assert.match(String(end['error']), /data directory of node 3 has been retired/)
  assert.equal(await within(20_000, 'the end of node 3', node.ended()), 78)

  rmSync(data, { recursive: true })
  renameSync(`${data}.new`, data)
  await within(60_000, 'the new disk is ready', cluster.restart(3))
  await awaitAllReplicasVote(t, cluster, 3)
  assert.equal((await client.listTasks({ pageSize: 100 })).tasks.length, 20)
})
