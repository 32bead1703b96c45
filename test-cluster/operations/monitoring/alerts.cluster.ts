// Tests the Prometheus alerts and dashboards. A failure means that something goes wrong in
// production and nobody is woken, somebody is woken by a healthy cluster, or a dashboard is empty.
// Each alert fires here because the thing it watches is broken in a real cluster that a real
// Prometheus scrapes.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  closeSync,
  constants,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import { makeCa, makeNodeCertificate } from '#engine'
import { freePorts } from '#engine/kernel/free-ports'
import {
  clientFor,
  clusterFor,
  eventually,
  type Fixture,
  startFixture,
} from '#test-cluster/rig/cluster-fixture'
import type { ProcessCluster } from '#cli/local-cluster'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { configure } from '../backup/operator.ts'
import { writeRootKey } from '#test-cluster/released/node-at'
import { dashboardQueries } from './dashboards.ts'
import { faultHooks, moveLeader, withClockAhead } from './faults.ts'
import { Monitor, rules } from './monitor.ts'
import { mountDisk } from '#test-cluster/rig/small-disk'

const job = 'schedd'
const neglectedJob = 'schedd-neglected'
const hourMs = 3_600_000

test('every alert fires when its subject breaks', { concurrency: true }, async (t) => {
  const monitor = await Monitor.start(t)
  if (monitor === undefined) return
  const fixture = await startFixture(t, {
    cluster: {
      shards: 2,
      execArguments: faultHooks,
    },
    client: { deadlineMs: 60_000 },
    receiver: { respond: ({ head }) => (head.includes('/broken') ? { status: 500 } : undefined) },
  })
  const neglected = await neglectedNode(t)
  if (neglected === undefined)
    return t.skip('needs mount: mounting a small disk is not permitted here')
  await monitor.awaitAlert('ScheddNotMonitored')
  const admins = ({ nodes }: ProcessCluster): string[] => nodes.map(({ admin }) => admin)
  const { authorityFile } = neglected
  monitor.watch([
    { name: job, targets: admins(fixture.cluster) },
    { name: neglectedJob, targets: admins(neglected.cluster), authorityFile },
  ])

  // The archive's alert needs the backup location to be missing for a minute, so this starts early.
  const neglect = t.test('a neglected node whose backups stop raises its alerts', async () => {
    await alertsOfBackups(monitor, neglected)
    await alertsOfNeglect(t, monitor, neglected)
    await monitor.awaitAlert('ScheddArchiveBehind', { job: neglectedJob })
  })
  await t.test('a cluster without backups raises an alert', async () => {
    await monitor.awaitAlert('ScheddNoBackups', { job })
    configure(fixture.cluster, { location: temporaryDirectory(t), every: '360d' })
    for (const node of fixture.cluster.processes) node.signal('SIGHUP')
  })
  await t.test('a healthy cluster raises none', async () => {
    const { client, receiver } = fixture
    await monitor.awaitSeries(`count(schedd_ready{job="${job}"} == 1) == 3`)
    await client.createTask({ webhook: receiver.url })
    await monitor.awaitSeries('rate(schedd_attempts_total{outcome="SUCCEEDED"}[1m]) > 0')
    await monitor.awaitNoAlerts({ alertname: 'ScheddNotMonitored' })
    await monitor.awaitNoAlerts({ job })
  })
  await overbook(fixture)
  await t.test('late and failing queues raise their alerts', () => alertsOfQueues(monitor, fixture))
  await monitor.awaitAlert('ScheddProblems', { job, level: 'error', severity: 'warning' })
  await t.test('every query of the dashboards has data', () => assertDashboards(monitor))
  await t.test('an overbooked queue raises the alert of the forecast', async () => {
    const summary = await monitor.awaitAlert('ScheddForecastLate', { queue: 'overbooked' })
    assert.match(summary, /tasks of default\/overbooked will start 16m 4\ds late/)
    const { events } = await fixture.client.call('ListEvents', {
      types: ['EVENT_TYPE_FORECAST_LATE'],
    })
    assert.ok(events.some(({ queueId }) => queueId === 'overbooked'))
  })
  await t.test('a pause, a slow disk, moving leaders and a cut-off node raise their alerts', () =>
    alertsOfCluster(monitor, fixture),
  )
  await t.test('dead, restarting and skewed nodes raise their alerts', () =>
    alertsOfOutage(monitor, fixture),
  )
  await neglect

  const unproven = rules.map(({ alert }) => alert).filter((name) => !monitor.fired.has(name))
  assert.deepEqual(unproven, [])
})

interface NeglectedNode {
  readonly cluster: ProcessCluster
  readonly authorityFile: string
  /** Closes the reader of the node's log. */
  readonly closeLog: () => void
}

/**
 * Starts a node whose certificate expires tomorrow, whose disk has 200 MiB, and which is backed up
 * every second.
 */
async function neglectedNode(t: TestContext): Promise<NeglectedNode | undefined> {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-neglected-'))
  if (!mountDisk(t, join(directory, 'node-1', 'data'), 200)) return undefined
  const { certificateFile: authorityFile } = makeCa(directory, { cluster: 'local', days: 365 })
  const own = makeNodeCertificate(directory, {
    cluster: 'local',
    node: 1,
    hosts: ['127.0.0.1'],
    days: 1,
  })
  const pipe = join(directory, 'log')
  execFileSync('mkfifo', [pipe])
  const reader = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK)
  const stdout = openSync(pipe, constants.O_WRONLY)
  const cluster = await clusterFor(t, {
    nodes: 1,
    shards: 1,
    directory,
    stdout,
    tls: () => ({ ...own, authorityFile }),
    access: { rootKeyFile: writeRootKey(directory) },
  })
  const { configPath } = cluster.process(1)
  const backup = { location: join(directory, 'backups'), every: '1s', continuous: true }
  mkdirSync(backup.location)
  const config = JSON.parse(readFileSync(configPath, 'utf8')) as object
  writeFileSync(configPath, JSON.stringify({ ...config, backup }))
  cluster.process(1).start()
  closeSync(stdout)
  const closeLog = (): void => closeSync(reader)
  return { cluster, authorityFile, closeLog }
}

async function alertsOfNeglect(
  t: TestContext,
  monitor: Monitor,
  node: NeglectedNode,
): Promise<void> {
  const labels = { job: neglectedJob }
  await monitor.awaitSeries(`schedd_ready{job="${neglectedJob}"} == 1`)
  await monitor.awaitNoAlerts({ alertname: 'ScheddLogLinesDropped' })
  node.closeLog()
  // This client has no key. Its rejection also produces the log line that cannot be written.
  const tls = { authority: readFileSync(node.authorityFile, 'utf8') }
  const stranger = clientFor(t, node.cluster, { tls, deadlineMs: 60_000 })
  const refused = (): Promise<void> =>
    assert.rejects(stranger.call('GetClusterStatus', {}), { code: 'UNAUTHENTICATED' })
  // On a busy machine, 400 calls at once would time out together, and so would their retries.
  for (let round = 0; round < 20; round += 1) await Promise.all(Array.from({ length: 20 }, refused))
  await monitor.awaitAlert('ScheddCallsRefused', { ...labels, reason: 'unknown' })
  await monitor.awaitAlert('ScheddLogLinesDropped', labels)
  const expiry = await monitor.awaitAlert('ScheddCertificateExpiring', labels)
  assert.match(expiry, /^The node certificate on \S+ expires in 23h/)
  await monitor.awaitSeries(
    'schedd_certificate_expiry_timestamp_seconds{certificate="authority"} - time() > 364 * 86400',
  )
  const quarantined = join(node.cluster.process(1).directory, 'data', 'state.damaged-1')
  await monitor.awaitNoAlerts({ alertname: 'ScheddDataDamaged' })
  mkdirSync(quarantined)
  await monitor.awaitAlert('ScheddDataDamaged', labels)
  assert.match(
    await monitor.awaitAlert('ScheddDiskSpaceLow', labels),
    /has [\d.]+MiB of disk space/,
  )
}

async function alertsOfBackups(monitor: Monitor, { cluster }: NeglectedNode): Promise<void> {
  await monitor.awaitSeries(
    `schedd_backup_last_success_timestamp_seconds{job="${neglectedJob}"} > 0`,
  )
  await monitor.awaitNoAlerts({ alertname: 'ScheddBackupFailing' })
  // Simulate a lost mount.
  renameSync(join(cluster.directory, 'backups'), join(cluster.directory, 'gone'))
  await monitor.awaitAlert('ScheddBackupFailing', { job: neglectedJob })
  await monitor.awaitAlert('ScheddBackupOverdue', { job: neglectedJob })
  await monitor.awaitAlert('ScheddNotRestorable', { job: neglectedJob })
}

/** Overloads a queue. Call this early, because the forecast is computed only twice a minute. */
async function overbook({ client }: Fixture): Promise<void> {
  const queue = { queueId: 'overbooked', rateLimit: { maxDispatchesPerSecond: 0.01 } }
  await client.call('CreateQueue', { queue })
  const task = { queue: queue.queueId, worker: {}, at: Date.now() + hourMs }
  await client.batchCreateTasks(Array.from({ length: 10 }, () => task))
}

async function alertsOfQueues(monitor: Monitor, { client, receiver }: Fixture): Promise<void> {
  for (const queueId of ['paused', 'late', 'failing', 'cut-off', 'planned']) {
    await client.call('CreateQueue', { queue: { queueId } })
  }
  await client.call('PauseQueue', { queueId: 'paused' })
  await monitor.awaitSeries('count(schedd_queue_paused{queue="paused"} == 1) == 3')
  await monitor.awaitSeries('count(schedd_tasks_created_total{queue="planned"}) == 3')
  // No worker is there for these two.
  for (const queue of ['paused', 'late']) {
    await client.createTask({ queue, worker: {}, at: Date.now() - hourMs })
  }
  const webhook = new URL('/broken', receiver.url).href
  await client.createTask({ queue: 'failing', webhook, retry: { maxAttempts: 1 } })
  const [closedPort] = await freePorts(1)
  const cutOff = { queue: 'cut-off', webhook: `http://127.0.0.1:${closedPort}/` }
  await client.batchCreateTasks(Array.from({ length: 300 }, () => cutOff))
  await client.createSchedule({
    intervals: [{ everyMs: 1_000 }],
    overlap: 'BUFFER_ONE',
    task: { queue: 'planned', worker: {} },
  })

  assert.match(await monitor.awaitAlert('ScheddQueueLate', { queue: 'late' }), /due for 1h/)
  await monitor.awaitSeries('schedd_queue_oldest_ready_seconds{queue="paused"} > 300')
  await monitor.awaitNoAlerts({ alertname: 'ScheddQueueLate', queue: 'paused' })
  assert.equal(
    await monitor.awaitAlert('ScheddAttemptsFailing', { queue: 'failing' }),
    '100% of the attempts of default/failing fail.',
  )
  assert.match(await monitor.awaitAlert('ScheddDeadLetters', { queue: 'failing' }), /failing: 1\.$/)
  await monitor.awaitAlert('ScheddReceiverUnreachable', { job })
  await monitor.awaitAlert('ScheddOccurrencesMissed', { queue: 'planned', reason: 'BUFFER_FULL' })
  await monitor.awaitNoAlerts({ job, queue: 'default' })
}

/**
 * Checks that every dashboard query returns data. Those about certificates and backups use the
 * neglected node.
 */
async function assertDashboards(monitor: Monitor): Promise<void> {
  const others = dashboardQueries(neglectedJob)
  for (const [at, { title, expr, labels }] of dashboardQueries(job).entries()) {
    const isOfNeglected = /schedd_(certificate|backup)_/.test(expr)
    // Remove the query's fallback, which would hide a misspelt metric name.
    const query = (isOfNeglected ? (others[at]?.expr ?? '') : expr).replace(' or vector(0)', '')
    const { metric } = await eventually(title, async () => {
      const found = await monitor.query(query)
      return found.find(({ value }) => value[1] !== 'NaN') ?? `no data for ${query}`
    })
    for (const label of labels) assert.ok(label in metric, `${title} has no label ${label}`)
  }
}

async function alertsOfCluster(monitor: Monitor, { cluster, client }: Fixture): Promise<void> {
  const slowDisk = join(cluster.process(2).directory, 'slow-disk')
  writeFileSync(slowDisk, '')
  await client.call('PauseCluster', { reason: 'forgotten' })
  await monitor.awaitAlert('ScheddClusterPaused', { job })
  await client.call('ResumeCluster', {})
  await monitor.awaitNoAlerts({ alertname: 'ScheddClusterPaused' })
  await monitor.awaitAlert('ScheddDiskSlow', { instance: cluster.nodes[1]?.admin ?? '' })
  rmSync(slowDisk)
  for (let move = 0; move < 11; move += 1) await moveLeader(client, 1)
  await monitor.awaitAlert('ScheddLeadersFlapping', { job })

  const { admin = '', peer = '' } = cluster.nodes[2] ?? {}
  const callThirdAt = (peerAddress: string) =>
    client.call('UpdateNode', { node: { nodeId: 3, peerAddress } })
  await callThirdAt(`127.0.0.1:${(await freePorts(1)).join()}`)
  await monitor.awaitAlert('ScheddNodeCutOff', { instance: admin })
  await callThirdAt(peer)
  await monitor.awaitNoAlerts({ alertname: 'ScheddNodeCutOff' })
}

async function alertsOfOutage(monitor: Monitor, { cluster }: Fixture): Promise<void> {
  const third = cluster.nodes[2]?.admin ?? ''
  await cluster.process(3).kill()
  await monitor.awaitAlert('ScheddNodeDown', { instance: third })
  await monitor.awaitAlert('ScheddReplicasMissing', { job })
  await monitor.awaitNoAlerts({ alertname: 'ScheddShardWithoutLeader' })

  await withClockAhead(5_000, () => cluster.restart(3))
  await monitor.awaitAlert('ScheddClockSkew', { peer: '3' })
  for (const peer of ['1', '2']) await monitor.awaitNoAlerts({ alertname: 'ScheddClockSkew', peer })
  await monitor.awaitNoAlerts({ alertname: 'ScheddReplicasMissing' })

  await Promise.all([2, 3].map((id) => cluster.process(id).kill()))
  await monitor.awaitAlert('ScheddShardWithoutLeader', { job })
  await cluster.process(1).kill()
  await monitor.awaitAlert('ScheddClusterDown', { job })

  // The alert needs three restarts, and this node has had one.
  for (let start = 0; start < 2; start += 1) {
    await cluster.process(3).kill()
    const beforeSeconds = Date.now() / 1_000
    cluster.process(3).start()
    await monitor.awaitSeries(
      `process_start_time_seconds{instance="${third}"} > ${beforeSeconds - 0.1}`,
    )
  }
  await monitor.awaitAlert('ScheddNodeNotReady', { instance: third })
  await monitor.awaitAlert('ScheddNodeRestarting', { instance: third })
}
