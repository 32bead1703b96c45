// Starts this version on the data of clusters below level 16, in the right way and in the wrong ones.
// A failure means that an upgrade loses or repeats a task, that an operator who has made a mistake
// can go neither forward nor back, or that nobody tells them what to do.
// Run: 2 parts

import assert from 'node:assert/strict'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import type { ProcessCluster } from '#cli/local-cluster'
import { version } from '#engine/kernel/version'
import type { SchedulerClient } from '#sdk'
import { checkDeliveries, type Kill } from '../rig/checkers/delivery-check.ts'
import { checkTasksEnded, repetitionFaults } from '../rig/checkers/records-check.ts'
import { clientFor, clusterFor, eventually, within } from '../rig/cluster-fixture.ts'
import { Load } from '../rig/load.ts'
import { startReceiver } from '../rig/receiver/receiver.ts'
import { runSchedctl } from '../rig/reused-schedctl.ts'
import { orSkip } from '../rig/servers/missing-tool.ts'
import { assertReplicasAgree, eventMsMax } from './mixed-cluster.ts'
import {
  findRelease,
  lastBeforeLevel16,
  lastRelease,
  type Release,
  unpackReleased,
} from './released-program.ts'
import { ask } from './rest.ts'

const firstRelease = findRelease('0.1.0')
const patiently = { timeoutMs: eventMsMax, everyMs: 200 }
const part = process.env['PART']
const inPart = (wanted: string) => part === undefined || part === wanted

if (inPart('1/2')) {
  test('MIGRATION-1: three killed nodes of 0.11.0 can go back until the last is upgraded', async (t) => {
    const old = await startOld(t, lastBeforeLevel16)
    if (old === undefined) return
    const load = await startLoad(t, old)
    const kills = await killAll(old)

    await old.run('new', [1, 2])
    await awaitHealth(old, 1, /start node 3; run "schedctl node remove --force"/)
    const deliveredCount = load.receiver.count
    await old.run(lastBeforeLevel16, [3])
    await awaitHealth(old, 1, new RegExp(`stop node 3, and start ${version} there`))
    await assertServesNothing(old, 1)
    await old.cluster
      .process(2)
      .event('warning', ({ msg }) => /earlier version back/.test(String(msg)))
    assert.equal(load.receiver.count, deliveredCount, 'no attempt starts meanwhile')

    await old.run(lastBeforeLevel16, [1, 2])
    await awaitReady(old)
    assert.equal((await readStatus(old)).clusterVersion, '0.11.0')
    await load.awaitMoreDeliveries()
    kills.push(...(await killAll(old)))

    await old.run('new', [1, 2, 3])
    await awaitReady(old)
    await assertIsAtLevel16(old)
    await load.finish(kills)
    await assertReplicasAgree(old.client)
  })

  test('MIGRATION-2: a cluster of 0.1.0 migrates once its dead node is removed', async (t) => {
    const old = await startOld(t, firstRelease)
    if (old === undefined) return
    const load = await startLoad(t, old)
    const kills = await killAll(old)

    // The oldest release must read all that an operator can write before the migration.
    await old.run('new', [1, 2])
    await awaitHealth(old, 1, /start node 3/)
    assert.match((await schedctl(old, 1, 'node remove 2')).stderr, /add a node first/)
    await succeed(old, 1, 'node undrain 2')
    await old.run(firstRelease, [1, 2, 3])
    await awaitReady(old)
    const readAudit = () => ask(adminOf(old, 1), 'GET /v1/auditEvents').catch(String)
    assert.match(
      JSON.stringify(await eventually('the audit log', readAudit, patiently)),
      /UndrainNode/,
    )
    await load.awaitMoreDeliveries()
    kills.push(...(await killAll(old)))

    await old.run('new', [1, 2])
    await awaitHealth(old, 1, /start node 3/)
    await succeed(old, 1, 'node remove 3 --force --wait')
    await awaitReady(old, [1, 2])
    await assertIsAtLevel16(old)
    await load.finish(kills)
  })
}

if (inPart('2/2')) {
  test('the only survivor of 0.11.0 migrates once the cluster is recovered from it', async (t) => {
    const old = await startOld(t, lastBeforeLevel16)
    if (old === undefined) return
    await old.client.createTask({
      taskId: 'kept',
      webhook: 'http://127.0.0.1:1/',
      delayMs: 86_400_000,
    })
    await assertReplicasAgree(old.client)
    await killAll(old)

    await old.run('new', [1])
    await awaitHealth(old, 1, /start node 2, 3/)
    await succeed(old, 1, 'cluster recover --lost 2,3 --accept-loss')
    await awaitReady(old, [1])
    await assertIsAtLevel16(old)
    assert.equal((await old.client.getTask('kept')).state, 'PENDING')
  })

  test('MIGRATION-2: one upgraded node waits in an unfinalized 0.12.0, and is rolled back', async (t) => {
    const old = await startUnfinalized(t)
    if (old === undefined) return
    const load = await startLoad(t, old)

    await old.run('new', [1])
    for (const id of [1, 2]) await awaitHealth(old, id, /cluster finalize --to 0\.12\.0/)
    await assertServesNothing(old, 1)
    await load.awaitMoreDeliveries()
    await eventually(
      'node 1 leads nothing',
      async () => {
        const { directory, shards } = await readStatus(old)
        return [directory, ...shards].every((one) => (one?.leaderNodeId ?? 0) > 1) || 'it leads'
      },
      patiently,
    )
    assert.equal((await readStatus(old)).clusterVersion, '0.11.0')

    // The operator can even abandon the earlier upgrade, as before the mistake.
    for (const release of [lastRelease, lastBeforeLevel16, lastRelease]) {
      await old.run(release, [1])
      await awaitReady(old)
      await assertReplicasAgree(old.client)
    }

    await old.run('new', [1])
    await awaitHealth(old, 1, /cluster finalize --to 0\.12\.0/)
    await succeed(old, 1, 'cluster finalize --to 0.12.0')
    await succeed(old, 1, 'cluster health --wait 2m')
    await assertIsAtLevel16(old)
    await load.finish([])
    await assertReplicasAgree(old.client)
  })

  test('a node that was killed before it learned that 0.12.0 is finalized catches up', async (t) => {
    const old = await startUnfinalized(t)
    if (old === undefined) return
    const load = await startLoad(t, old)
    const late = old.cluster.process(3)
    // Finalizing needs a recent ping of every node. It fails if node 3 has been frozen for too long,
    // as when the others first had to elect a leader.
    await eventually(
      'finalizing',
      async () => {
        late.signal('SIGCONT')
        await succeed(old, 1, 'cluster health --wait 2m')
        await succeed(old, 1, 'shard transfer-leader 0 --to 1')
        late.signal('SIGSTOP')
        return await ask(adminOf(old, 1), 'POST /v1/cluster:finalizeUpgrade').catch(String)
      },
      patiently,
    )
    await late.kill()
    const kills = [{ nodeId: 3, atMs: Date.now() }]

    await old.run('new', [3])
    await awaitReady(old)
    await succeed(old, 3, 'cluster health --wait 2m')
    await assertIsAtLevel16(old, 3)
    await load.finish(kills)
    await assertReplicasAgree(old.client)
  })
}

interface OldCluster {
  readonly t: TestContext
  readonly cluster: ProcessCluster
  readonly client: SchedulerClient
  /** Stops the nodes that are running, and then starts all of them on the version. */
  readonly run: (release: Release | 'new', ids: readonly number[]) => Promise<void>
}

async function startOld(t: TestContext, release: Release): Promise<OldCluster | undefined> {
  const first = await orSkip(t, unpackReleased(release))
  if (first === undefined) return undefined
  const folders = new Map<number, string>()
  const of = (id: number) => ({ program: () => folders.get(id) ?? first })
  const cluster = await clusterFor(t, { shards: 2, of })
  await cluster.start()
  const run: OldCluster['run'] = async (to, ids) => {
    const folder = to === 'new' ? join(import.meta.dirname, '../..') : await unpackReleased(to)
    const nodes = ids.map((id) => cluster.process(id))
    await Promise.all(nodes.map((node) => within(eventMsMax, 'a stop', node.stop())))
    for (const id of ids) folders.set(id, folder)
    for (const node of nodes) node.start()
  }
  return { t, cluster, client: clientFor(t, cluster), run }
}

/** Starts a cluster that runs 0.12.0 on the data of 0.11.0. */
async function startUnfinalized(t: TestContext): Promise<OldCluster | undefined> {
  const old = await startOld(t, lastBeforeLevel16)
  if (old === undefined) return undefined
  await old.run(lastRelease, [1, 2, 3])
  await awaitReady(old)
  return old
}

/** Creates tasks until `finish`, which checks that each acknowledged one ran, and ran once. */
async function startLoad(t: TestContext, { client }: OldCluster) {
  // The receiver is slow, so that attempts are running whenever a node stops.
  const receiver = await startReceiver({ respond: () => ({ delayMs: 300 }) })
  t.after(() => receiver.close())
  const load = new Load({
    client,
    prefix: 'task',
    count: 1_000_000,
    perSecond: 4,
    deadlineMs: eventMsMax,
    task: (taskId) => ({ webhook: receiver.url, payload: taskId }),
    dueInMs: (position) => 100 + ((position * 7_919) % 3_000),
  })
  const running = load.run()
  t.after(() => load.stop())
  const awaitMoreDeliveries = async () => {
    const wanted = receiver.count + 5
    await eventually('deliveries', async () => receiver.count >= wanted || 'too few', patiently)
  }
  await awaitMoreDeliveries()
  const finish = async (kills: readonly Kill[]) => {
    load.stop()
    await running
    assert.deepEqual(load.errors.map(String), [])
    await eventually('all tasks end', () => checkTasksEnded(client, load.acknowledged), patiently)
    const { missing, strangers, faults, repeated } = checkDeliveries(
      load.acknowledged,
      receiver.arrivals,
    )
    assert.deepEqual([...missing, ...strangers, ...faults], [])
    assert.deepEqual(await repetitionFaults(client, repeated, kills), [])
  }
  return { receiver, awaitMoreDeliveries, finish }
}

async function awaitReady({ cluster }: OldCluster, ids = [1, 2, 3]): Promise<void> {
  for (const id of ids)
    await within(eventMsMax, `node ${id} is ready`, cluster.process(id).event('ready'))
}

async function killAll({ cluster }: OldCluster): Promise<Kill[]> {
  await cluster.killAll()
  return cluster.nodes.map(({ id }) => ({ nodeId: id, atMs: Date.now() }))
}

function schedctl({ t, cluster }: OldCluster, at: number, line: string) {
  return runSchedctl(t, line.split(' '), {
    SCHEDCTL_ENDPOINTS: cluster.endpoints[at - 1],
    SCHEDCTL_CONFIG: join(cluster.directory, 'schedctl.yaml'),
    SCHEDCTL_TIMEOUT: '30s',
  })
}

async function succeed(old: OldCluster, at: number, line: string): Promise<void> {
  const { code, stdout, stderr } = await schedctl(old, at, line)
  assert.equal(code, 0, `${line}: ${stdout}${stderr}`)
}

/** Waits until the health check fails with this advice, so that a rolling upgrade stops there. */
async function awaitHealth(old: OldCluster, at: number, advice: RegExp): Promise<void> {
  const check = async () => {
    const { code, stdout, stderr } = await schedctl(old, at, 'cluster health')
    return (code !== 0 && advice.test(stdout)) || stdout + stderr
  }
  await eventually(`node ${at} advises ${advice}`, check, patiently)
}

async function assertServesNothing(old: OldCluster, id: number): Promise<void> {
  const admin = adminOf(old, id)
  const refusal = { status: 503, message: /serves nothing until the data of 0\.11\.0/ }
  const task = { target: { worker: { handler: 'none' } } }
  await assert.rejects(ask(admin, 'POST /v1/namespaces/default/tasks', { task }), refusal)
  await assert.rejects(
    ask(admin, 'POST /v1/namespaces/default/queues', { queue: { queueId: 'q' } }),
    refusal,
  )
  await assert.rejects(ask(admin, 'GET /readyz'), { status: 503 })
}

const adminOf = ({ cluster }: OldCluster, id: number) => cluster.nodes[id - 1]?.admin ?? ''

const readStatus = ({ client }: OldCluster) =>
  eventually('the status', () => client.call('GetClusterStatus', {}).catch(String), patiently)

/** MIGRATION-3: the features of this version still wait for `cluster finalize`. */
async function assertIsAtLevel16(old: OldCluster, id = 1): Promise<void> {
  const admin = adminOf(old, id)
  assert.equal((await ask(admin, 'GET /v1/cluster/status'))['clusterVersion'], '0.12.0')
  assert.equal((await ask(admin, 'GET /v1/cluster/shardMap'))['featureLevel'], 16)
}
