// Follows docs/operate/upgrade.md from the last release under load: it upgrades three nodes, rolls
// back, upgrades again and finalizes. A failure means that an operator gets stuck, that two
// versions apply the same log differently, or that a task is lost, early, repeated or rejected.

import assert from 'node:assert/strict'
import { cpSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import { latestLevel } from '#base/feature-levels'
import type { ProcessCluster } from '#cli/local-cluster'
import { version } from '#engine/kernel/version'
import { checkDeliveries, type Kill, summarizeList } from '../rig/checkers/delivery-check.ts'
import { checkTasksEnded, repetitionFaults } from '../rig/checkers/records-check.ts'
import { startReceiver } from '../rig/receiver/receiver.ts'
import { eventually, within } from '../rig/cluster-fixture.ts'
import { Load } from '../rig/load.ts'
import { orSkip } from '../rig/servers/missing-tool.ts'
import { prepareFeatures, useFeatures } from './checks/features.ts'
import { checkLimits, createLimitedQueues } from './checks/limits.ts'
import { assertQueriesAreRight, prepareQueries } from './checks/queries.ts'
import { answeringFor } from './executors/answering.ts'
import { splitIntoChains, relocateSteps } from './fill/elsewhere.ts'
import { resourceKinds } from './fill/resources.ts'
import { schedules } from './fill/schedules.ts'
import type { Step } from './fill/step.ts'
import { lateTasks, tasks, workerTasks } from './fill/tasks.ts'
import {
  assertReplicasAgree,
  awaitUpgradeKnown,
  eventMsMax,
  type MixedCluster,
  placeLeaders,
  startReleased,
} from './mixed-cluster.ts'
import { getList } from './answers/questions.ts'
import { lastRelease } from './released-program.ts'
import { ask, askAll, Refused } from './rest.ts'
import { follow, readCommands, schedctl } from './upgrade-page.ts'
import { work } from './executors/work.ts'

const fridayMs = Date.parse('2027-03-26T08:10:00Z')
const patiently = { timeoutMs: eventMsMax, everyMs: 500 }
const [upgrade, rollBack] = [readCommands('Upgrade'), readCommands('Roll back')]
const checkHealth = readCommands('Roll back', 1)
const [finalize = ''] = readCommands('Finalize')

test(`a cluster of ${lastRelease.version} is upgraded, rolled back and finalized under load`, async (t) => {
  const mixed = await orSkip(t, startReleased(t, lastRelease))
  if (mixed === undefined) return
  const { cluster, client } = mixed
  const { port } = (await answeringFor(t)).receiver
  const admin = cluster.nodes[0]?.admin ?? ''
  await prepareFeatures(admin)
  await createLimitedQueues(client)
  const queries = await prepareQueries(admin, port)

  // A graceful restart costs no attempt, so these tasks have only one.
  const finishGracefulLoad = await startLoad(t, mixed, 'graceful', 1)
  await follow(mixed, 1, readCommands('Prepare'))
  assert.match(await follow(mixed, 1, upgrade), /an upgrade is under way/)
  await assertFinalizeIsRefusedWhileMixed(mixed)
  // Each version leads one shard and follows in the other, and then they swap.
  await placeLeaders(client, [3, 1, 3])
  await useFeatures(admin, 'mixed')
  await checkLimits(mixed)
  await assertQueriesAreRight(admin, queries)
  await mixed.install(2, 'new')
  await cluster.ready()
  await placeLeaders(client, [1, 3, 2])
  await fill(cluster, 'mixed', port)
  await assertQueriesAreRight(admin, queries)
  await assertReplicasAgree(client)
  assert.match(await follow(mixed, 3, upgrade), /finalize" ends the upgrade/)
  await awaitUpgradeKnown(mixed)
  await useFeatures(admin, 'upgraded')
  // The released version has to read the records of this backup.
  await follow(mixed, 1, readCommands('Prepare').slice(-1))

  const countResources = async (): Promise<number> => {
    const read = () => askAll(admin, 'GET /v1/namespaces/default-mixed/resources').catch(String)
    return getList(await eventually('the export', read), 'resources').length
  }
  const resourceCount = await countResources()
  assert.ok(resourceCount > 20, `${resourceCount} resources`)
  await follow(mixed, 1, rollBack)
  await cluster.ready()
  await placeLeaders(client, [1, 1, 1])
  assert.equal(await countResources(), resourceCount)
  await useFeatures(admin, 'rolled-back')
  await finishGracefulLoad([])

  const finishLoad = await startLoad(t, mixed, 'killed', 10)
  const kills = [await killLeader(mixed, 2)]
  // The release replays the log that the new version has left, and then runs on all nodes again.
  await mixed.install(2, 'released')
  await cluster.ready()
  await follow(mixed, 3, [...rollBack, ...checkHealth])
  await assertReplicasAgree(client)
  for (const id of [2, 3]) await follow(mixed, id, upgrade)
  kills.push(await killLeader(mixed, 1))
  const data = join(cluster.process(1).directory, 'data')
  cpSync(data, `${data}-before`, { recursive: true })
  await assertFinalizeIsRefusedWhileDown(mixed)
  await follow(mixed, 1, upgrade)
  await awaitUpgradeKnown(mixed)
  assert.match(await follow(mixed, 1, [finalize]), new RegExp(`schedd ${version}$`, 'm'))
  await useFeatures(admin, 'finalized')
  const health = await follow(mixed, 1, checkHealth)
  assert.match(health, /^ok {2}versions {2}all/m)
  assert.doesNotMatch(health, /finalize/)
  await finishLoad(kills)
  await assertLateRollbackIsRefused(mixed, data)
})

/**
 * Resolves when the first task has arrived. The result ends the load and checks the deliveries and
 * the replicas. Only an attempt on a node that was killed may be repeated.
 */
async function startLoad(
  t: TestContext,
  { client }: MixedCluster,
  prefix: string,
  maxAttempts: number,
): Promise<(kills: readonly Kill[]) => Promise<void>> {
  // The receiver is slow, so that attempts are running whenever a node stops.
  const receiver = await startReceiver({ respond: () => ({ delayMs: 500 }) })
  t.after(() => receiver.close())
  const load = new Load({
    client,
    prefix,
    count: 1_000_000,
    perSecond: 4,
    deadlineMs: 60_000,
    task: (taskId) => ({ webhook: receiver.url, payload: taskId, retry: { maxAttempts } }),
    dueInMs: (position) => 100 + ((position * 7_919) % 1_000),
  })
  const running = load.run()
  t.after(() => load.stop())
  await eventually('the first delivery', async () => receiver.count > 0 || 'none has come')
  return async (kills) => {
    load.stop()
    await running
    assert.equal(load.errors.length, 0, summarizeList(load.errors.map((error) => error.message)))
    await eventually('all tasks end', () => checkTasksEnded(client, load.acknowledged), patiently)
    await assertReplicasAgree(client)
    const { missing, strangers, faults, repeated } = checkDeliveries(
      load.acknowledged,
      receiver.arrivals,
    )
    assert.deepEqual([...missing, ...strangers, ...faults], [])
    assert.deepEqual(await repetitionFaults(client, repeated, kills), [])
  }
}

/** Kills a node that leads everything, and waits until the others have taken over. */
async function killLeader({ cluster, client }: MixedCluster, nodeId: number): Promise<Kill> {
  await placeLeaders(client, [nodeId, nodeId, nodeId])
  await cluster.process(nodeId).kill()
  const atMs = Date.now()
  await eventually('new leaders', () => client.countTasks().catch(String), patiently)
  return { nodeId, atMs }
}

/**
 * Checks that both versions refuse to finalize, with or without `--to`, while only node 1 is
 * upgraded.
 */
async function assertFinalizeIsRefusedWhileMixed(mixed: MixedCluster): Promise<void> {
  const tries = [schedctl(mixed, 1, finalize), schedctl(mixed, 1, 'schedctl cluster finalize', 2)]
  for (const { code, output } of await Promise.all(tries)) {
    assert.notEqual(code, 0, output)
    assert.match(output, /NODE_TOO_OLD/)
  }
}

async function assertFinalizeIsRefusedWhileDown(mixed: MixedCluster): Promise<void> {
  await eventually(
    'node 2 misses node 1',
    async () => {
      const { node } = await ask(mixed.cluster.nodes[1]?.admin ?? '', 'GET /v1/cluster/nodes/1')
      return (node as { readonly alive?: boolean }).alive !== true || 'it counts as alive'
    },
    patiently,
  )
  assert.match((await schedctl(mixed, 2, finalize)).output, /node 1 is unreachable/)
}

/**
 * Rolls node 1 back after the finalization: with its data, with a copy from before, and without
 * any. It must never take part, because it might apply the others' entries differently.
 */
async function assertLateRollbackIsRefused(mixed: MixedCluster, data: string): Promise<void> {
  const { cluster, client, install } = mixed
  const node = cluster.process(1)
  await install(1, 'released')
  const why = `node 1 runs ${lastRelease.version}, but the cluster uses ${version}: upgrade it`
  if (latestLevel > lastRelease.level) {
    assert.notEqual(await within(eventMsMax, 'the exit on upgraded data', node.ended()), 0)
    assert.match(node.lastLines(), /written by a newer schedd/)
  } else {
    // Without a new level, the release can read the data. The others refuse it by its version.
    await node.event('peerLost', ({ error }) => error === why)
    await node.kill()
  }

  renameSync(data, `${data}-upgraded`)
  renameSync(`${data}-before`, data)
  node.start()
  await eventually(
    'the refusal',
    async () => {
      const said = JSON.stringify(
        await ask(cluster.nodes[1]?.admin ?? '', 'GET /v1/cluster/status'),
      )
      return said.includes(why) || said
    },
    patiently,
  )
  const { code, output } = await schedctl(mixed, 2, 'schedctl cluster health')
  assert.match(output, /^!! +versions +node 1 .* but the cluster uses/m)
  assert.equal(code, 1)
  assert.equal(
    node.count('ready', () => true),
    0,
  )

  await node.kill()
  rmSync(data, { recursive: true })
  node.start()
  await node.event('warning', ({ msg }) => String(msg).includes(why))
  await node.event('warning', ({ msg }) => String(msg).includes('to readmit this node'))

  await node.kill()
  rmSync(data, { recursive: true })
  renameSync(`${data}-upgraded`, data)
  await install(1, 'new')
  await cluster.ready()
  await assertReplicasAgree(client)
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
