// Tests restoring from a continuous backup on a real S3 server: after the loss of every node and
// disk under load, and after a mistaken bulk delete.

import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import test, { type TestContext } from 'node:test'
import type { ClusterOptions, ProcessCluster } from '#cli/local-cluster'
import { openBackupStore } from '#engine/cluster/backup/open-store'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import type { SchedulerClient, Task } from '#sdk'
import type { Arrival } from '../receiver/receiver-arrivals.ts'
import { type Receiver, startReceiver } from '../receiver/receiver.ts'
import { clientFor, clusterFor, eventually, within } from '../rig/cluster-fixture.ts'
import { Load } from '../rig/load.ts'
import { minioBucket, buildS3Config, startMinio } from '../servers/minio.ts'
import { serverFor } from '../servers/server-for.ts'
import {
  configure,
  awaitOperation,
  createEncryptionKey,
  readBackupMetric,
  patiently,
  schedctl,
  startWith,
} from './operator.ts'

const lostMsMax = 10_000
const rootKey = 'root'.repeat(10)

/**
 * Starts a cluster and waits for its first backup. Returns undefined if no S3 server is available.
 */
async function startArchiving(t: TestContext, options: ClusterOptions) {
  const server = await serverFor(t, startMinio)
  if (server === undefined) return undefined
  const key = await createEncryptionKey(t)
  const store = { location: `s3://${minioBucket}/schedd`, s3: buildS3Config(server) }
  // The next due time is half a year away, so only the archive has what follows.
  const offset = `${(Date.now() + 180 * 86_400_000) % (360 * 86_400_000)}ms`
  const backup = { ...store, every: '360d', offset, continuous: true, encryptTo: [key.recipient] }
  const { cluster } = await startWith(t, options, backup)
  const asRoot = { deadlineMs: 60_000, ...(options.access && { apiKey: rootKey }) }
  const client = clientFor(t, cluster, asRoot)
  const isDone = async () =>
    (await readBackupMetric(cluster, 'last_success_timestamp_seconds')) > 0 || 'no'
  await eventually('the first backup is done', isDone, patiently)
  const receiver = await startReceiver()
  t.after(() => receiver.close())
  const bucket = openBackupStore(store.location, store.s3)
  const restore = async (...flags: string[]) => {
    const restored = await clusterFor(t, { ...options, name: 'restored' })
    configure(restored, options.nodes === 1 ? store : backup)
    const texts: string[] = []
    for (const { configPath } of restored.processes) {
      const args = ['backup', 'restore', '-c', configPath, ...key.flag, ...flags]
      const { code, text } = await schedctl(t, ...args)
      assert.equal(code, 0, text)
      texts.push(text)
    }
    await restored.start()
    return { restored, reader: clientFor(t, restored, asRoot), texts }
  }
  return { cluster, client, receiver, bucket, key, restore }
}

async function archivedUntil(cluster: ProcessCluster, ms: number): Promise<void> {
  const ask = async (): Promise<true | string> => {
    const askedMs = Date.now()
    const ageMs = 1_000 * (await readBackupMetric(cluster, 'archive_age_seconds'))
    return askedMs - ageMs > ms || `it is ${ageMs} ms old`
  }
  await eventually('the archive has caught up', ask, patiently)
}

async function tasksOf(client: SchedulerClient): Promise<Map<string, Task>> {
  const all = new Map<string, Task>()
  for await (const task of client.tasks({ pageSize: 1_000 })) all.set(task.taskId, task)
  return all
}

const isOnce = (taskId: string): boolean => Number(taskId.split('-')[1]) % 3 === 0

/** Waits until all tasks have ended. `before`: what the lost cluster delivered. */
async function judgeDeliveries(
  reader: SchedulerClient,
  receiver: Receiver,
  before: readonly Arrival[],
) {
  const allEnded = async (): Promise<Map<string, Task> | string> => {
    const tasks = await tasksOf(reader)
    const open = [...tasks.values()].find(({ endReason }) => endReason === undefined)
    return open === undefined ? tasks : `${open.taskId} is ${open.state}`
  }
  const ended = await eventually('all tasks end', allEnded, { ...patiently, everyMs: 1_000 })
  const deliveries = Map.groupBy(receiver.arrivals, ({ taskId }) => taskId)
  const earlier = new Map(before.map((arrival) => [arrival.taskId, arrival]))
  const repeats = [...receiver.arrivals].slice(before.length).filter((a) => earlier.has(a.taskId))
  for (const { taskId, token, idempotencyKey } of repeats) {
    assert.ok(!isOnce(taskId), `${taskId} came twice (RESTORED-1)`)
    assert.ok(token > (earlier.get(taskId)?.token ?? Infinity))
    assert.equal(idempotencyKey, earlier.get(taskId)?.idempotencyKey)
  }
  const inDoubt = [...ended.values()].filter(({ endReason }) => endReason === 'OUTCOME_UNKNOWN')
  for (const { taskId, endReason } of ended.values()) {
    const isExcused = isOnce(taskId) && endReason === 'OUTCOME_UNKNOWN'
    assert.ok(isExcused || deliveries.has(taskId), `${taskId} never came`)
  }
  return { repeats, inDoubt }
}

// If this broke, a disaster would cost more than seconds, or run an at-most-once task twice.
test('all nodes and disks are lost under load', { timeout: 500_000 }, async (t) => {
  const started = await startArchiving(t, { shards: 4 })
  if (started === undefined) return
  const { cluster, client, receiver, bucket, restore } = started
  const plannedMs = new Map<string, number>()
  const load = new Load({
    client,
    prefix: 'a',
    count: 100_000,
    perSecond: 50,
    deadlineMs: 15_000,
    task: (taskId) => {
      plannedMs.set(taskId, Date.now())
      const deliveryGuarantee = isOnce(taskId) ? 'AT_MOST_ONCE' : 'AT_LEAST_ONCE'
      return { webhook: receiver.url, payload: 'private words', deliveryGuarantee }
    },
    dueInMs: (position) => (position % 8) * 1_000,
  })
  const running = load.run()
  await within(90_000, 'many tasks are there', load.awaitAcknowledged(1_000))
  await archivedUntil(cluster, Date.now())
  await within(90_000, 'more are there', load.awaitAcknowledged(load.acknowledged.size + 120))
  // The tasks acknowledged so far must survive, whenever the nodes die.
  const safe = [...load.acknowledged.keys()]
  const safeMs = Date.now()
  await eventually('ten seconds pass', async () => Date.now() > safeMs + lostMsMax || 'not yet')
  const killedMs = Date.now()
  await cluster.killAll()
  load.stop()
  rmSync(cluster.directory, { recursive: true })
  const oldFolders = await bucket.folders()
  // A restore counts the tasks that are due when it runs, and the load's are due within 7 s.
  await eventually('all tasks are due', async () => Date.now() > killedMs + 8_000 || 'not yet')

  const { restored, reader, texts } = await restore('--paused')
  await running
  const before = [...receiver.arrivals]
  assert.match(texts[0] ?? '', /and its archive\n +kept: +all that was acknowledged before 2/)
  const found = await tasksOf(reader)
  assert.deepEqual(
    safe.filter((id) => !found.has(id)),
    [],
  )
  const missing = [...load.acknowledged.keys()].filter((id) => !found.has(id))
  const lostMs = killedMs - Math.min(killedMs, ...missing.map((id) => plannedMs.get(id) ?? 0))
  await archivedUntil(restored, Date.now())
  assert.ok(
    before.every(({ token }) => token < 2 ** 32) && receiver.arrivals.count === before.length,
  )

  await reader.call('ResumeCluster', {})
  const { repeats, inDoubt } = await judgeDeliveries(reader, receiver, before)
  assert.ok(inDoubt.length > 0)
  assert.match(texts[0] ?? '', new RegExp(`in doubt: +${inDoubt.length} at-most-once`))
  assert.ok(repeats.length <= Number(/may repeat: (\d+)/.exec(texts[0] ?? '')?.[1]))
  t.diagnostic(
    `note: of ${load.acknowledged.size} acknowledged tasks ${missing.length} are missing, from ` +
      `the last ${lostMs} ms; ${repeats.length} repeated, ${inDoubt.length} in doubt`,
  )

  const archives = (await bucket.folders()).filter((folder) => folder.startsWith('archive-'))
  assert.equal(new Set(archives.map((folder) => folder.split('-')[1])).size, 2, 'its own archive')
  for (const folder of archives.filter((one) => oldFolders.includes(one))) {
    for (const { name } of await bucket.files(folder)) {
      assert.ok(!(await buffer(bucket.read(folder, name))).includes('private words'), name)
    }
  }
})

// If this broke, a wrong bulk delete could not be undone, or undoing it would undo too much.
test('a restore to a time undoes a bulk delete', { timeout: 400_000 }, async (t) => {
  const rootKeyFile = join(temporaryDirectory(t), 'root.key')
  writeFileSync(rootKeyFile, rootKey)
  const started = await startArchiving(t, { nodes: 1, shards: 4, access: { rootKeyFile } })
  if (started === undefined) return
  const { cluster, client, receiver, key, restore } = started
  await client.queues.create({ queueId: 'later' })
  const task = { webhook: receiver.url, queue: 'later', delayMs: 86_400_000 }
  const ids = Array.from({ length: 300 }, (_, at) => `kept-${at}`)
  await client.batchCreateTasks(ids.map((taskId) => ({ ...task, taskId })))
  await client.createTask({ ...task, taskId: 'once', deliveryGuarantee: 'AT_MOST_ONCE' })
  const apiKey = { grants: [{ role: 'ROLE_VIEWER' as const }] }
  const keyIds: string[] = []
  for (const _ of ['revoked', 'kept']) {
    keyIds.push((await client.call('CreateApiKey', { apiKey })).apiKey?.apiKeyId ?? '')
  }
  const toMs = Date.now()
  await eventually('the time has passed', async () => Date.now() > toMs + 50 || 'not yet')
  await client.call('RunTask', { taskId: 'once' })
  await client.waitTask('once', { timeoutMs: 60_000 })
  await client.call('DeleteApiKey', { apiKeyId: keyIds[0] ?? '' })
  await client.queues.create({ queueId: 'after' })
  for (const method of ['BulkCancelTasks', 'BulkDeleteTasks'] as const) {
    const { operation } = await client.call(method, { filter: {} })
    assert.equal(await awaitOperation(client, operation?.operationId), '')
  }
  assert.equal((await tasksOf(client)).size, 0)
  await archivedUntil(cluster, Date.now())
  // A graceful stop also archives the last entries.
  await client.createTask({ ...task, taskId: 'last' })
  await cluster.process(1).stop()
  const verify = ['backup', 'verify', '-c', cluster.process(1).configPath, ...key.flag]
  assert.match((await schedctl(t, ...verify)).text, /restores whole[^]*archive: +[1-9]\d* entries/)
  assert.deepEqual([...(await tasksOf((await restore('--paused')).reader)).keys()], ['last'])

  await assert.rejects(restore('--to', '2001-01-01T00:00:00Z'), /no complete backup from before/)
  const { reader } = await restore('--to', new Date(toMs).toISOString())
  const found = await tasksOf(reader)
  assert.deepEqual([...found.keys()].sort(), [...ids, 'once'].sort())
  assert.ok(ids.every((id) => found.get(id)?.state === 'PENDING'))
  await reader.queues.get('later')
  await assert.rejects(reader.queues.get('after'), /after/)
  const { apiKeys } = await reader.call('ListApiKeys', {})
  assert.deepEqual(
    apiKeys.map(({ apiKeyId }) => apiKeyId),
    keyIds.slice(1),
    'ARCHIVE-9',
  )
  const once = await reader.waitTask('once', { timeoutMs: 60_000 })
  assert.deepEqual([once.endReason, receiver.arrivals.count], ['OUTCOME_UNKNOWN', 1])
})
