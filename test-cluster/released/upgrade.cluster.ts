// Upgrades a cluster under load and rolls it back. A failure means that the two versions apply the
// same log differently, or that a task is lost, repeated or rejected.

import assert from 'node:assert/strict'
import test, { type TestContext } from 'node:test'
import type { SchedulerClient } from '#sdk'
import { eventually, within } from '../rig/cluster-fixture.ts'
import type { ProcessCluster } from '#cli/local-cluster'
import { checkDeliveries, summarizeList } from '../checkers/delivery-check.ts'
import { Load } from '../rig/load.ts'
import { startReceiver } from '../receiver/receiver.ts'
import { checkTasksEnded } from '../checkers/records-check.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { answeringFor } from './answering.ts'
import { splitIntoChains, relocateSteps } from './fill/elsewhere.ts'
import { resourceKinds } from './fill/resources.ts'
import { schedules } from './fill/schedules.ts'
import type { Step } from './fill/step.ts'
import { lateTasks, tasks, workerTasks } from './fill/tasks.ts'
import { assertReplicasAgree, eventMsMax, startReleased, type Version } from './mixed-cluster.ts'
import { askQueries, prepareQueries } from './newer-queries.ts'
import { firstRelease, type Release, releases } from './released-program.ts'
import { ask, Refused } from './rest.ts'
import { work } from './work.ts'

const fridayMs = Date.parse('2027-03-26T08:10:00Z')

/** The version changes in order: a majority of nodes is upgraded and then rolled back. */
const turns: readonly (readonly [id: number, version: Version])[] = [
  [1, 'new'],
  [2, 'new'],
  [1, 'released'],
  [2, 'released'],
]

for (const release of releases) {
  const name = `nodes of ${release.version} and of this version, there and back`
  test(name, { timeout: 280_000 }, (t) => goThereAndBack(t, release))
}

async function goThereAndBack(t: TestContext, release: Release): Promise<void> {
  const mixed = await orSkip(t, startReleased(t, release))
  if (mixed === undefined) return
  const { cluster, client, install, ledBy, versionOf } = mixed
  const { port } = (await answeringFor(t)).receiver
  const receiver = await startReceiver()
  const { url } = receiver
  t.after(() => receiver.close())
  const load = new Load({
    client,
    prefix: 'u',
    count: 1_000_000,
    perSecond: 30,
    task: (taskId) => ({ webhook: url, payload: taskId, retry: { maxAttempts: 1 } }),
    dueInMs: (position) => 100 + ((position * 7_919) % 2_000),
  })
  const queries = await prepareQueries(cluster.nodes[0]?.admin ?? '', port)
  const running = load.run()
  t.after(() => load.stop())
  for (const [id, version] of turns) {
    await install(id, version)
    await within(eventMsMax, `node ${id} is ready as ${version}`, cluster.ready())
    await fill(cluster, `${version}-${id}`, port)
    await passLeadersOn(client)
    await assertReplicasAgree(client)
    for (const node of cluster.nodes.filter((each) => versionOf(each.id) === 'new')) {
      for (const refusal of await askQueries(node.admin, queries)) {
        t.diagnostic(refusal)
        assert.ok(release === firstRelease, `${release.version} can answer: ${refusal}`)
        assert.match(refusal, /UNIMPLEMENTED/)
      }
    }
    t.diagnostic(`node ${id} is ${version}: ${load.acknowledged.size} tasks were taken`)
  }
  load.stop()
  await within(eventMsMax, 'all is registered', running)
  assert.equal(load.errors.length, 0, summarizeList(load.errors.map((error) => error.message)))
  await eventually('every task is at its end', () => checkTasksEnded(client, load.acknowledged))
  await assertReplicasAgree(client)
  assert.deepEqual([...ledBy].sort(), ['new', 'released'])
  const report = checkDeliveries(load.acknowledged, receiver.arrivals)
  assert.deepEqual([...report.missing, ...report.faults, ...report.repeated.keys()], [])
}

/** Creates one resource of each kind, rotating through the nodes. */
async function fill(cluster: ProcessCluster, ending: string, port: number): Promise<void> {
  const addresses = cluster.nodes.map(({ admin }) => admin)
  const laterMs = Date.now() - fridayMs
  const follow = async (steps: readonly Step[], at: number): Promise<void> => {
    const address = addresses[at % addresses.length] ?? ''
    for (const { call, body } of relocateSteps(steps, { ending, laterMs, port })) {
      await untilAnswered(() => ask(address, call, body), call.startsWith('DELETE'))
    }
  }
  const home = { namespace: `default-${ending}`, createQueuesOnUse: true }
  await follow([{ call: 'POST /v1/namespaces', body: { namespace: home } }], 0)
  const ofShards = [...tasks, ...schedules, ...workerTasks, ...lateTasks]
  for (const kind of [...resourceKinds, ofShards])
    await Promise.all(splitIntoChains(kind).map(follow))
  await work(addresses[0] ?? '', home.namespace)
}

/**
 * Retries a call as a client without an SDK must. Leaders may be changing, an earlier try may have
 * succeeded, and a task can be redriven only once it has failed.
 */
async function untilAnswered(call: () => Promise<unknown>, isDeletion = false): Promise<void> {
  let tries = 0
  let mayHaveDeleted = false
  await eventually('an answer', async () => {
    tries += 1
    try {
      await call()
      return true
    } catch (error) {
      if (!(error instanceof Refused)) throw error
      if (error.status === 404 && mayHaveDeleted) return true
      mayHaveDeleted ||= isDeletion && error.status >= 500
      return (error.status === 409 && tries > 1) || error.message
    }
  })
}

/** Moves each shard's leadership to another node. A node with a slow disk may refuse it. */
async function passLeadersOn(client: SchedulerClient): Promise<void> {
  const { shards } = await client.call('ListShards', {})
  const passed = shards
    .filter(({ shardId }) => shardId !== 0)
    .map(({ shardId, leaderNodeId }) =>
      client.call('TransferLeader', { shardId, targetNodeId: (leaderNodeId % 3) + 1 }),
    )
  await Promise.allSettled(passed)
}
