// Tests restoring from a continuous backup: after the loss of every node and disk under load, and
// from a real S3 server after a mistaken bulk delete.

import assert from 'node:assert/strict'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import test, { type TestContext } from 'node:test'
import type { ClusterOptions } from '#cli/local-cluster'
import { openBackupStore } from '#engine/cluster/backup/open-store'
import type { S3Config } from '#engine/kernel/backup-config'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import type { SchedulerClient, Task } from '#sdk'
import { listAll } from '#test-cluster/rig/checkers/records-check'
import type { Arrival } from '#test-cluster/rig/receiver/receiver-arrivals'
import { type Receiver, startReceiver } from '#test-cluster/rig/receiver/receiver'
import { assertReplicasAgree } from '#test-cluster/released/mixed-cluster'
import { clientFor, clusterFor, eventually, within } from '#test-cluster/rig/cluster-fixture'
import { Load } from '#test-cluster/rig/load'
import { minioBucket, buildS3Config, startMinio } from '#test-cluster/rig/servers/minio'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import {
  configure,
  awaitOperation,
  createEncryptionKey,
  awaitArchive,
  awaitScheduledBackup,
  onlyOnce,
  patiently,
  schedctl,
  startWith,
} from './operator.ts'

const rootKey = 'root'.repeat(10)

/** Starts a cluster and waits for its first backup. */
async function startArchiving(
  t: TestContext,
  options: ClusterOptions,
  store: { location: string; s3: S3Config },
) {
  const key = await createEncryptionKey(t)
  const backup = { ...store, ...onlyOnce, continuous: true, encryptTo: [key.recipient] }
  const { cluster } = await startWith(t, options, backup)
  const asRoot = { deadlineMs: 60_000, ...(options.access && { apiKey: rootKey }) }
  const client = clientFor(t, cluster, asRoot)
  await awaitScheduledBackup(cluster)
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

const isOnce = (taskId: string): boolean => Number(taskId.split('-')[1]) % 3 === 0

/** Waits until all tasks have ended. `before`: what the lost cluster delivered. */
async function judgeDeliveries(
  reader: SchedulerClient,
  receiver: Receiver,
  before: readonly Arrival[],
) {
  const allEnded = async (): Promise<Map<string, Task> | string> => {
    const tasks = await listAll(reader)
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

// If this broke, a disaster would lose archived tasks, or run an at-most-once task twice.
test('what was archived outlasts the loss of all nodes and disks under load', async (t) => {
  const started = await startArchiving(
    t,
    { shards: 2 },
    { location: temporaryDirectory(t), s3: { addressing: 'path' } },
  )
  const { cluster, client, receiver, bucket, restore } = started
  const load = new Load({
    client,
    prefix: 'a',
    count: 100_000,
    perSecond: 20,
    deadlineMs: 8_000,
    task: (taskId) => {
      const deliveryGuarantee = isOnce(taskId) ? 'AT_MOST_ONCE' : 'AT_LEAST_ONCE'
      return { webhook: receiver.url, payload: 'private words', deliveryGuarantee }
    },
    dueInMs: (position) => (position % 4) * 1_000,
  })
  const running = load.run()
  t.after(() => load.stop())
  await within(90_000, 'many tasks are there', load.awaitAcknowledged(80))
  // sim/archive.test.ts checks that the archive is at most ten seconds behind.
  const safe = [...load.acknowledged.keys()]
  await awaitArchive(cluster)
  const archivedCount = receiver.count
  await eventually('more deliveries', async () => receiver.count > archivedCount + 10 || 'too few')
  await cluster.killAll()
  const killedMs = Date.now()
  load.stop()
  rmSync(cluster.directory, { recursive: true })
  const oldFolders = await bucket.folders()
  // A restore counts the tasks that are due when it runs, and the load's are due within 3 s.
  await eventually('all tasks are due', async () => Date.now() > killedMs + 4_000 || 'not yet')

  const { restored, reader, texts } = await restore('--paused')
  await running
  const before = [...receiver.arrivals]
  assert.match(texts[0] ?? '', /and its archive\n +kept: +all that was acknowledged before 2/)
  const found = await listAll(reader)
  assert.deepEqual(
    safe.filter((id) => !found.has(id)),
    [],
  )
  await awaitArchive(restored)
  assert.ok(
    before.every(({ token }) => token < 2 ** 32) && receiver.arrivals.count === before.length,
  )

  await reader.call('ResumeCluster', {})
  const { repeats, inDoubt } = await judgeDeliveries(reader, receiver, before)
  assert.ok(inDoubt.length > 0)
  assert.match(texts[0] ?? '', new RegExp(`in doubt: +${inDoubt.length} at-most-once`))
  assert.ok(repeats.length <= Number(/may repeat: (\d+)/.exec(texts[0] ?? '')?.[1]))
  await assertReplicasAgree(reader)

  const archives = (await bucket.folders()).filter((folder) => folder.startsWith('archive-'))
  assert.equal(new Set(archives.map((folder) => folder.split('-')[1])).size, 2, 'its own archive')
  for (const folder of archives.filter((one) => oldFolders.includes(one))) {
    for (const { name } of await bucket.files(folder)) {
      assert.ok(!(await buffer(bucket.read(folder, name))).includes('private words'), name)
    }
  }
})

// If this broke, a wrong bulk delete could not be undone, or undoing it would undo too much.
test('a restore to a time undoes a bulk delete', async (t) => {
  const server = await serverFor(t, startMinio)
  if (server === undefined) return
  const store = { location: `s3://${minioBucket}/schedd`, s3: buildS3Config(server) }
  const rootKeyFile = join(temporaryDirectory(t), 'root.key')
  writeFileSync(rootKeyFile, rootKey)
  const started = await startArchiving(t, { nodes: 1, shards: 2, access: { rootKeyFile } }, store)
  const { cluster, client, receiver, key, restore } = started
  await client.queues.create({ queueId: 'later' })
  const task = { webhook: receiver.url, queue: 'later', delayMs: 86_400_000 }
  const ids = Array.from({ length: 30 }, (_, at) => `kept-${at}`)
  await client.batchCreateTasks(ids.map((taskId) => ({ ...task, taskId })))
  await client.createTask({ ...task, taskId: 'once', deliveryGuarantee: 'AT_MOST_ONCE' })
  const apiKey = { grants: [{ role: 'ROLE_VIEWER' as const }] }
  const revoked = await client.call('CreateApiKey', { apiKey })
  const kept = await client.call('CreateApiKey', { apiKey })
  await t.test('a viewer can list backups only in the configured location', async () => {
    mkdirSync(join(server.folder, 'data', 'others'))
    const own = store.location
    const viewer = clientFor(t, cluster, { apiKey: kept.key })
    for (const location of ['', own, `${own}/`, `${own}/weekly`]) {
      await viewer.call('ListBackups', { location })
    }
    for (const location of ['s3://others', `s3://${minioBucket}`, `${own}-old`]) {
      await client.call('ListBackups', { location })
      await assert.rejects(viewer.call('ListBackups', { location }), { code: 'PERMISSION_DENIED' })
    }
  })
  const toMs = Date.now()
  await eventually('the time has passed', async () => Date.now() > toMs + 50 || 'not yet')
  await client.call('RunTask', { taskId: 'once' })
  await client.waitTask('once', { timeoutMs: 60_000 })
  await client.call('DeleteApiKey', { apiKeyId: revoked.apiKey?.apiKeyId ?? '' })
  await client.queues.create({ queueId: 'after' })
  for (const method of ['BulkCancelTasks', 'BulkDeleteTasks'] as const) {
    const { operation } = await client.call(method, { filter: {} })
    assert.equal(await awaitOperation(client, operation?.operationId), '')
  }
  assert.equal((await listAll(client)).size, 0)
  await awaitArchive(cluster)
  // A graceful stop also archives the last entries.
  await client.createTask({ ...task, taskId: 'last' })
  await cluster.process(1).stop()
  const verify = ['backup', 'verify', '-c', cluster.process(1).configPath, ...key.flag]
  assert.match(
    (await schedctl(t, ...verify)).text,
    /restores whole[^]*archive: +[1-9]\d* entries.*\n.*as of the backup/,
  )
  const latest = await restore('--paused')
  assert.deepEqual([...(await listAll(latest.reader)).keys()], ['last'])
  await latest.restored.killAll()

  await assert.rejects(restore('--to', '2001-01-01T00:00:00Z'), /no complete backup from before/)
  const { reader } = await restore('--to', new Date(toMs).toISOString())
  const found = await listAll(reader)
  assert.deepEqual([...found.keys()].sort(), [...ids, 'once'].sort())
  assert.ok(ids.every((id) => found.get(id)?.state === 'PENDING'))
  await reader.queues.get('later')
  await assert.rejects(reader.queues.get('after'), /after/)
  const { apiKeys } = await reader.call('ListApiKeys', {})
  assert.deepEqual(
    apiKeys.map(({ apiKeyId }) => apiKeyId),
    [kept.apiKey?.apiKeyId],
    'ARCHIVE-9',
  )
  const once = await reader.waitTask('once', { timeoutMs: 60_000 })
  assert.deepEqual([once.endReason, receiver.arrivals.count], ['OUTCOME_UNKNOWN', 1])
})
