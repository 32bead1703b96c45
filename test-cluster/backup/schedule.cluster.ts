// Tests scheduled backups of real clusters while nodes and the backup store fail, and checks them
// with schedctl.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import test, { type TestContext } from 'node:test'
import { beginBackup, readStartMarker } from '#engine/cluster/backup/backup-folder'
import { openBackupStore } from '#engine/cluster/backup/open-store'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { clientFor, clusterFor, eventually } from '../rig/cluster-fixture.ts'
import type { ProcessCluster } from '#cli/local-cluster'
import { startReceiver } from '../receiver/receiver.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { firstRelease, unpackReleased } from '../released/released-program.ts'
import { minioBucket, minioKey, buildS3Config, startMinio } from '../servers/minio.ts'
import { serverFor } from '../servers/server-for.ts'
import {
  configure,
  createEncryptionKey,
  readBackupMetric,
  patiently,
  schedctl,
  startWith,
} from './operator.ts'

const single = { nodes: 1, shards: 2 }

async function payloadOf(t: TestContext, cluster: ProcessCluster, id: string): Promise<string> {
  return new TextDecoder().decode((await clientFor(t, cluster).getTask(id)).payload)
}

const lastSuccess = 'last_success_timestamp_seconds'

function grown(cluster: ProcessCluster, name: string, from: number, node = 1): Promise<number> {
  const ask = async (): Promise<number | string> => {
    const value = await readBackupMetric(cluster, name, node)
    return value > from ? value : `it is ${value}`
  }
  return eventually(`${name} exceeds ${from}`, ask, patiently)
}

// If this broke, the death of one node would end the backups, or each leader would make its own.
test('one backup for a due time, whichever node is down', { timeout: 170_000 }, async (t) => {
  const location = temporaryDirectory(t)
  // The next due time is half a year away, whenever the test runs.
  const offset = `${(Date.now() + 180 * 86_400_000) % (360 * 86_400_000)}ms`
  const rarely = { location, every: '360d', offset, bytesPerSecond: 1_000 }
  const { cluster } = await startWith(t, { shards: 2 }, rarely)
  const isWriting = (): boolean =>
    readdirSync(location).some((id) =>
      readdirSync(join(location, id)).some((name) => /^shard.*tmp$/.test(name)),
    )
  await eventually('a part is being written', async () => isWriting() || 'none is', {
    ...patiently,
    everyMs: 20,
  })
  // Node 1 leads a new cluster's metadata group and writes the first part.
  await cluster.process(1).kill()
  const first = await grown(cluster, lastSuccess, 0, 2)
  const [id = '', ...others] = readdirSync(location)
  assert.deepEqual(others, [])
  await eventually('no leftover stays', async () => !isWriting() || 'one does', patiently)
  const verified = await schedctl(t, 'backup', 'verify', '-d', location)
  assert.match(verified.text, new RegExp(`backup/${id} of cluster local restores whole`))

  await cluster.killAll()
  await cluster.start()
  for (const node of [1, 2, 3]) assert.equal(await grown(cluster, lastSuccess, 0, node), first)
  assert.equal(await readBackupMetric(cluster, 'interval_seconds'), 360 * 86_400)
  assert.equal(await readBackupMetric(cluster, 'failures_total'), 0)
  const manual = await schedctl(t, '-e', cluster.endpoints.join(), 'backup', 'create', '--wait')
  assert.equal(manual.code, 0, manual.text)
  const [, manualId = '', ...more] = readdirSync(location).sort()
  assert.deepEqual(more, [], 'the restart made no further scheduled backup')

  await cluster.killAll()
  configure(cluster, { location, every: '2s', keepLast: 1 })
  for (const node of [1, 2]) cluster.process(node).start()
  await eventually(
    'retention deletes the first',
    async () => !existsSync(join(location, id)) || 'not yet',
    patiently,
  )
  assert.ok(existsSync(join(location, manualId, 'manifest.json')))
})

// If this broke, an outage of S3 would go unnoticed, or what is in the bucket could not be
// restored.
test('encrypted backups in S3 outlast an outage, and restore', { timeout: 175_000 }, async (t) => {
  const server = await serverFor(t, startMinio)
  if (server === undefined) return
  const [key, wrongKey] = [await createEncryptionKey(t), await createEncryptionKey(t)]
  const store = { location: `s3://${minioBucket}/schedd`, s3: buildS3Config(server) }
  const backup = { ...store, every: '1s', keepLast: 99, encryptTo: [key.recipient] }
  const { cluster, client } = await startWith(t, single, backup)
  const receiver = await startReceiver({ respond: () => ({ status: 503 }) })
  t.after(() => receiver.close())
  const { configPath } = cluster.process(1)

  await server.end('SIGKILL')
  await grown(cluster, 'failures_total', 0)
  await cluster.process(1).event('warning', (line) => /backup failed/.test(JSON.stringify(line)))
  // The task keeps being retried, so it is also due in the restored cluster.
  const retry = { maxAttempts: 1_000, minBackoffMs: 200, maxBackoffMs: 200 }
  const task = { webhook: receiver.url, payload: 'private words', delayMs: 0, retry }
  const { taskId } = await client.createTask(task)
  await server.start()
  // The first success may be of a backup that began before the task.
  await grown(cluster, lastSuccess, await grown(cluster, lastSuccess, Date.now() / 1_000))
  const { backups } = await client.call('ListBackups', {})
  const newest = backups.find(({ completeTime }) => completeTime !== null)
  assert.partialDeepStrictEqual(newest, { clusterName: 'local', scheduled: true, encrypted: true })
  const id = newest?.backupId ?? ''
  const at = ['-e', cluster.endpoints.join()]
  const checked = await schedctl(t, ...at, 'backup', 'verify', id, '--wait')
  assert.equal(checked.code, 0, checked.text)
  await cluster.killAll()
  assert.ok(!readFileSync(cluster.process(1).logPath, 'utf8').includes(minioKey.secret))
  const bucket = openBackupStore(store.location, store.s3)
  for (const { name } of await bucket.files(id)) {
    assert.ok(!(await buffer(bucket.read(id, name))).includes('private words'), name)
  }

  assert.match((await schedctl(t, 'backup', 'list', '-c', configPath)).text, new RegExp(id))
  const arrivals = receiver.arrivals.count
  const scratch = temporaryDirectory(t)
  const verify = ['backup', 'verify', '-c', configPath, '--scratch', scratch]
  assert.match((await schedctl(t, ...verify, ...key.flag)).text, /restores whole\n.*\n +tasks: +1 /)
  assert.equal(receiver.arrivals.count, arrivals, 'the scratch node delivers nothing (BACKUP-17)')
  const keyless = await schedctl(t, ...verify)
  assert.deepEqual([keyless.code, /give --identity/.test(keyless.text)], [1, true])
  assert.deepEqual(readdirSync(scratch), [])

  const restored = await clusterFor(t, { ...single, name: 'restored' })
  configure(restored, { ...store, every: '1s', keepLast: 1 })
  const restore = ['backup', 'restore', id, '-c', restored.process(1).configPath]
  assert.match(
    (await schedctl(t, ...restore, ...wrongKey.flag)).text,
    /does not open with this key/,
  )
  assert.match((await schedctl(t, ...restore, ...key.flag)).text, /restored for cluster restored/)
  await restored.start()
  await eventually(
    'the task runs',
    async () => receiver.arrivals.count > arrivals || 'not yet',
    patiently,
  )
  assert.equal(await payloadOf(t, restored, taskId), 'private words')
  assert.equal(await readBackupMetric(restored, 'failures_total'), 0, 'its schedule starts anew')
  // Retention has run before a second backup begins.
  await grown(restored, lastSuccess, await grown(restored, lastSuccess, 0))
  assert.ok((await bucket.folders()).includes(id), "the old cluster's backups stay (BACKUP-13)")
})

// If this broke, whoever can write to the location could have the nodes encrypt to a key of theirs.
test('the location has no say in the keys of a backup', { timeout: 170_000 }, async (t) => {
  const location = temporaryDirectory(t)
  const [key, other] = [await createEncryptionKey(t), await createEncryptionKey(t)]
  const { client } = await startWith(t, single, { location, encryptTo: [key.recipient] })
  // Throttle the backup, so that later parts begin after the marker is replaced.
  const { backup } = await client.call('CreateBackup', { maxBytesPerSecond: '1000' })
  const id = backup?.backupId ?? ''
  const store = openBackupStore(location, { addressing: 'path' })
  const marker = async () => (await readStartMarker(store, id)) ?? 'it has not'
  const begun = await eventually('the backup begins', marker, { ...patiently, everyMs: 10 })
  await beginBackup(store, { ...begun, recipients: [other.recipient] })
  const isComplete = async () => existsSync(join(location, id, 'manifest.json')) || 'not yet'
  await eventually('the backup is complete', isComplete, patiently)
  const verified = await schedctl(t, 'backup', 'verify', '-d', location, ...key.flag)
  assert.match(verified.text, /restores whole/)
})

// If this broke, a backup would fill the disk that its node writes to, and so stop the node.
test('a full disk fails the backup, not the node (BACKUP-9)', { timeout: 170_000 }, async (t) => {
  const location = temporaryDirectory(t)
  // Mount a small disk in the node's own mount namespace, with slightly less free space than the
  // reserve.
  const script = 'mount -t tmpfs -o size=20m small "$0" && head -c 19500K /dev/zero >"$0/other"'
  const unshare = ['--map-root-user', '--mount', 'sh', '-c']
  if (spawnSync('unshare', [...unshare, script, location]).status !== 0) {
    return t.skip('a file system can not be mounted here')
  }
  const of = () => ({ launcher: ['unshare', ...unshare, `${script} && exec "$@"`, location] })
  const { cluster, client } = await startWith(t, { ...single, of }, { location, every: '1s' })
  await cluster.process(1).event('warning', (line) => /is full but for/.test(JSON.stringify(line)))
  assert.ok((await readBackupMetric(cluster, 'failures_total')) > 0)
  assert.equal(await readBackupMetric(cluster, lastSuccess), 0)
  await client.createTask({ webhook: 'http://127.0.0.1:1/', payload: 'x', delayMs: 3_600_000 })
  const mounted = `/proc/${cluster.process(1).pid}/root${location}`
  rmSync(join(mounted, 'other'))
  await grown(cluster, lastSuccess, 0)
  const [oldest = ''] = readdirSync(mounted).sort()
  assert.ok(existsSync(join(mounted, oldest, 'manifest.json')), 'the failed ones are gone')
})

// If this broke, an upgrade would make the backups from before it worthless.
test('a backup of the released version verifies and restores', { timeout: 170_000 }, async (t) => {
  const released = await orSkip(t, unpackReleased(firstRelease))
  if (released === undefined) return
  const old = await clusterFor(t, { ...single, of: () => ({ program: () => released }) })
  await old.start()
  const task = { webhook: 'http://127.0.0.1:1/', payload: 'old', delayMs: 3_600_000 }
  const { taskId } = await clientFor(t, old).createTask(task)
  const location = temporaryDirectory(t)
  const made = await schedctl(
    t,
    '-e',
    old.endpoints.join(),
    'backup',
    'create',
    '-d',
    location,
    '--wait',
  )
  assert.equal(made.code, 0, made.text)
  await old.killAll()
  const [id = ''] = readdirSync(location)
  const verify = ['backup', 'verify', id, '-d', location, '--offline']
  assert.match((await schedctl(t, ...verify)).text, /tasks: +1 \(1 PENDING\)/)
  const restored = await clusterFor(t, { ...single, name: 'restored' })
  await schedctl(t, 'backup', 'restore', id, '-d', location, '-c', restored.process(1).configPath)
  await restored.start()
  assert.equal(await payloadOf(t, restored, taskId), 'old')
})

// If this broke, a schedule would rule out a rollback, or be silent about waiting for the upgrade.
test('a schedule waits for the upgrade to be finalized', { timeout: 170_000 }, async (t) => {
  const released = await orSkip(t, unpackReleased(firstRelease))
  if (released === undefined) return
  let folder = released
  const cluster = await clusterFor(t, { ...single, of: () => ({ program: () => folder }) })
  await cluster.start()
  await cluster.process(1).stop()
  folder = join(import.meta.dirname, '../..')
  const location = temporaryDirectory(t)
  configure(cluster, { location, every: '1s' })
  await cluster.start()
  await cluster.process(1).event('warning', (line) => /can not start/.test(JSON.stringify(line)))
  assert.deepEqual(readdirSync(location), [])
  const client = clientFor(t, cluster)
  await assert.rejects(client.call('CreateBackup', { location: 's3://bucket' }), /not finalized/)
  await client.call('FinalizeUpgrade', {})
  await grown(cluster, lastSuccess, 0)
})
