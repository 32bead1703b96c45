// Checks that a node that has lost all or part of its disk rejoins as a new Raft member, because it
// has forgotten its votes. Otherwise it could take back what a majority has acknowledged.

import assert from 'node:assert/strict'
import { readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import type { ProcessCluster } from '#cli/local-cluster'
import { awaitEqualReplicas } from '#test-cluster/rig/checkers/placement-check'
import { listAll } from '#test-cluster/rig/checkers/records-check'
import { awaitAllReplicasVote } from '#test-cluster/rig/checkers/voter-check'
import { clientFor, startFixture, within } from '#test-cluster/rig/cluster-fixture'

function flipByte(file: string, offset: number): void {
  const bytes = readFileSync(file)
  bytes[offset] = (bytes[offset] ?? 0) ^ 0x10
  writeFileSync(file, bytes)
}

/** The largest file of a folder. */
function largest(folder: string, matches: RegExp): string {
  const files = readdirSync(folder).filter((name) => matches.test(name))
  files.sort((a, b) => statSync(join(folder, b)).size - statSync(join(folder, a)).size)
  assert.ok(files[0] !== undefined, `${folder} has a file like ${matches}`)
  return join(folder, files[0])
}

/** Returns the length of the written part, because log files are preallocated. */
function writtenBytes(file: string): number {
  const bytes = readFileSync(file)
  let end = bytes.length
  while (end > 0 && bytes[end - 1] === 0) end -= 1
  return end
}

/**
 * Checks that the node's damaged replicas were rebuilt as new members, and that warnings name their
 * Raft groups.
 */
async function assertRebuilt(t: TestContext, cluster: ProcessCluster, id: number): Promise<void> {
  const node = cluster.process(id)
  await within(60_000, `node ${node.id} is ready`, node.event('ready'))
  const says = (text: RegExp) => node.event('warning', (line) => text.test(String(line['msg'])))
  const lost = await within(60_000, 'what is lost', says(/is lost here and is rebuilt/))
  assert.equal(typeof lost['group'], 'number')
  await within(
    60_000,
    'who it is now',
    node.event('replica', (line) => /is rebuilt as member \d+/.test(String(line['msg']))),
  )
  await awaitAllReplicasVote(t, cluster, id)
  const metrics = await (await fetch(`http://${cluster.nodes[id - 1]?.admin}/metrics`)).text()
  assert.match(metrics, /^schedd_replicas_lost_total [1-9]/m)
  assert.match(metrics, /^schedd_disk_quarantined [1-9]/m)
}

test('a node that has lost data is rebuilt from the others', async (t) => {
  const { cluster, client } = await startFixture(t, {
    cluster: { shards: 2 },
    client: { deadlineMs: 60_000 },
  })
  const node = cluster.process(3)
  const data = join(node.directory, 'data')
  let taskCount = 0
  // Several calls write several frames, so the middle of the log is not its last write.
  const createTasks = async (): Promise<void> => {
    const inputs = Array.from({ length: 20 }, () => ({ worker: {}, payload: 'x'.repeat(500) }))
    for (let calls = 0; calls < 10; calls += 1) {
      for (const { error } of await client.batchCreateTasks(inputs)) assert.equal(error, undefined)
      taskCount += inputs.length
      if (calls % 3 === 0 && cluster.process(2).running) await awaitEqualReplicas(client)
    }
  }

  await t.test('a damaged log is set aside and rebuilt (NODE-1)', async (t) => {
    await createTasks()
    await node.kill()
    const wal = largest(join(data, 'wal'), /^wal-/)
    flipByte(wal, Math.floor(writtenBytes(wal) / 2))
    node.start()
    await assertRebuilt(t, cluster, 3)
    assert.ok(readdirSync(join(data, 'wal')).some((name) => name.endsWith('.damaged')))
  })

  await t.test('a damaged state store is set aside and rebuilt', async (t) => {
    await createTasks()
    await node.stop()
    const state = largest(join(data, 'state'), /\.(?:log|ldb)$/)
    flipByte(state, Math.floor(writtenBytes(state) / 2))
    node.start()
    await assertRebuilt(t, cluster, 3)
    assert.ok(readdirSync(data).includes('state.damaged-1'))
  })

  await t.test('a missing log is rebuilt', async (t) => {
    await node.stop()
    rmSync(join(data, 'wal'), { recursive: true })
    node.start()
    await assertRebuilt(t, cluster, 3)
  })

  await t.test('a node with an empty disk does not vote as who it was (NODE-2)', async (t) => {
    // Node 2 falls behind, so the next tasks are only on node 1 and the rebuilt node 3.
    await cluster.process(2).kill()
    await createTasks()
    await node.kill()
    cluster.process(1).signal('SIGSTOP')
    renameSync(data, `${data}.old`)

    // Node 3 has lost its data and node 2 is behind, so together they must not form a majority.
    cluster.process(2).start()
    node.start()
    const refusal = /node 2 refuses node 3: .*requesting readmission/
    await within(
      90_000,
      'the refusal',
      node.event('warning', ({ msg }) => refusal.test(String(msg))),
    )
    const endpoints = cluster.endpoints.slice(1)
    await assert.rejects(clientFor(t, cluster, { endpoints, deadlineMs: 5_000 }).listTasks())
    assert.ok(node.running)

    // Once node 1 is back, the two nodes with data form a majority and readmit node 3.
    cluster.process(1).signal('SIGCONT')
    await cluster.ready()
    await awaitAllReplicasVote(t, cluster, 3)
    assert.equal((await listAll(client)).size, taskCount)
  })

  await t.test('a replaced disk is refused when it is put back (TOPOLOGY-4)', async () => {
    await node.kill()
    renameSync(data, `${data}.new`)
    renameSync(`${data}.old`, data)
    node.start()
    // The rejection may arrive during startup or after it.
    const { error } = await Promise.any([node.event('refused'), node.event('fatal')])
    assert.match(String(error), /data directory of node 3 has been retired/)
    assert.equal(await node.ended(), 78)
    rmSync(data, { recursive: true })
    renameSync(`${data}.new`, data)
  })

  await t.test('the rebuilt node forms a majority with one other node', async () => {
    await cluster.restart(3)
    await cluster.process(1).kill()
    assert.equal((await listAll(client)).size, taskCount)
  })
})
