// Tests scheduled backups of a real node while its backup store fails, and checks them
// with schedctl.

import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import test from 'node:test'
import { beginBackup, readStartMarker } from '#engine/cluster/backup/backup-folder'
import { openBackupStore } from '#engine/cluster/backup/open-store'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'
import { startReceiver } from '#test-cluster/rig/receiver/receiver'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { minioBucket, minioKey, buildS3Config, startMinio } from '#test-cluster/rig/servers/minio'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import {
  awaitScheduledBackup,
  configure,
  mountPrivately,
  reload,
  createEncryptionKey,
  readBackupMetric,
  patiently,
  schedctl,
  startWith,
} from './operator.ts'

const single = { nodes: 1, shards: 1 }

// If this broke, an outage of S3 would go unnoticed, or what is in the bucket could not be
// restored.
test('encrypted backups in S3 outlast an outage, and restore', async (t) => {
  const server = await serverFor(t, startMinio)
  if (server === undefined) return
  const [key, wrongKey] = [await createEncryptionKey(t), await createEncryptionKey(t)]
  const store = { location: `s3://${minioBucket}/schedd`, s3: buildS3Config(server) }
  const backup = { ...store, encryptTo: [key.recipient] }
  const { cluster, client } = await startWith(t, single, backup)
  const receiver = await startReceiver({ respond: () => ({ status: 503 }) })
  t.after(() => receiver.close())
  const { configPath } = cluster.process(1)

  await t.test(
    'a changed marker in the location does not change the keys of a backup',
    async () => {
      const location = temporaryDirectory(t)
      // Throttle the backup, so that later parts begin after the marker is replaced.
      const made = await client.call('CreateBackup', { location, maxBytesPerSecond: '1000' })
      const id = made.backup?.backupId ?? ''
      const folder = openBackupStore(location, { addressing: 'path' })
      const marker = async () => (await readStartMarker(folder, id)) ?? 'it has not'
      const begun = await eventually('the backup begins', marker, { ...patiently, everyMs: 10 })
      await beginBackup(folder, { ...begun, recipients: [wrongKey.recipient] })
      const isComplete = async () => existsSync(join(location, id, 'manifest.json')) || 'not yet'
      await eventually('the backup is complete', isComplete, patiently)
      const verified = await schedctl(t, 'backup', 'verify', '-d', location, ...key.flag)
      assert.match(verified.text, /restores whole/)
    },
  )

  await server.end('SIGKILL')
  reload(cluster, { ...backup, every: '1s', keepLast: 99 })
  await cluster.process(1).event('warning', (line) => /backup failed/.test(JSON.stringify(line)))
  assert.ok((await readBackupMetric(cluster, 'failures_total')) > 0)
  // The task keeps being retried, so it is also due in the restored cluster.
  const retry = { maxAttempts: 1_000, minBackoffMs: 1_000, maxBackoffMs: 1_000 }
  const task = { webhook: receiver.url, payload: 'private words', delayMs: 0, retry }
  const { taskId } = await client.createTask(task)
  await server.start()
  // The first success may be of a backup that began before the task.
  await awaitScheduledBackup(cluster, await awaitScheduledBackup(cluster, Date.now()))
  reload(cluster, backup)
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
  const { payload } = await clientFor(t, restored).getTask(taskId)
  assert.equal(new TextDecoder().decode(payload), 'private words')
  assert.equal(await readBackupMetric(restored, 'failures_total'), 0, 'its schedule starts anew')
  // Retention has run before a second backup begins.
  await awaitScheduledBackup(restored, await awaitScheduledBackup(restored))
  assert.ok((await bucket.folders()).includes(id), "the old cluster's backups stay (BACKUP-13)")
})

// If this broke, a backup would fill the disk that its node writes to, and so stop the node.
test('a full disk fails the backup, but not the node (BACKUP-9)', async (t) => {
  const location = temporaryDirectory(t)
  const launcher = await orSkip(t, mountPrivately(location))
  if (launcher === undefined) return
  const { cluster, client } = await startWith(t, { ...single, of: () => ({ launcher }) }, {})
  const mounted = `/proc/${cluster.process(1).pid}/root${location}`
  // This leaves slightly less free space than the reserve.
  writeFileSync(join(mounted, 'other'), Buffer.alloc(19_500 << 10))
  reload(cluster, { location, every: '1s' })
  await cluster.process(1).event('warning', (line) => /is full but for/.test(JSON.stringify(line)))
  assert.ok((await readBackupMetric(cluster, 'failures_total')) > 0)
  assert.equal(await readBackupMetric(cluster, 'last_success_timestamp_seconds'), 0)
  await client.createTask({ webhook: 'http://127.0.0.1:1/', payload: 'x', delayMs: 3_600_000 })
  const run = (...args: string[]) => schedctl(t, '-e', cluster.endpoints.join(), ...args)
  const health = await run('cluster', 'health', '--wait', '1m')
  assert.match(health.text, /^! +backups +the .*backup/m)
  assert.equal(health.code, 0, 'restarts can go on')
  const problems = await run('problems', '-A')
  assert.match(problems.text, /\[backups\//)
  assert.equal(problems.code, 1)
  rmSync(join(mounted, 'other'))
  await awaitScheduledBackup(cluster)
  const [oldest = ''] = readdirSync(mounted).sort()
  assert.ok(existsSync(join(mounted, oldest, 'manifest.json')), 'the failed ones are gone')
})
