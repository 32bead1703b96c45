// Tests that a running cluster proves its backups. A failure means that health and metrics stay
// green while nothing can be restored, or that a corrected setting has to wait (BACKUP-21).

import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { ProcessCluster } from '#cli/local-cluster'
import { buildSegmentPath, encodeSegment } from '#engine/cluster/backup/archive-segment'
import {
  beginBackup,
  completeBackup,
  formatBackupId,
  isBackupId,
} from '#engine/cluster/backup/backup-folder'
import { DirectoryStore } from '#engine/cluster/backup/directory-store'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { eventually } from '../rig/cluster-fixture.ts'
import { configure, patiently, readBackupMetric, schedctl, startWith } from './operator.ts'

/** This is less than the backoff after a failure, which a reload must cut short. */
const promptly = { ...patiently, timeoutMs: 25_000 }

async function readRestorableMs(cluster: ProcessCluster): Promise<number> {
  const read = (id: number) => readBackupMetric(cluster, 'restorable_timestamp_seconds', id)
  const values = await Promise.all(cluster.nodes.map((_, at) => read(at + 1)))
  return 1_000 * (values.find((value) => !Number.isNaN(value)) ?? NaN)
}

test('a cluster notices each state of its backups', { timeout: 400_000 }, async (t) => {
  const { cluster, client } = await startWith(t, { nodes: 3, shards: 2 }, {})
  const run = (...args: string[]) => schedctl(t, '-e', cluster.endpoints.join(), ...args)
  const reload = (backup: object): void => {
    configure(cluster, backup)
    for (const node of cluster.processes) node.signal('SIGHUP')
  }
  const warns = (wanted: RegExp) => {
    const ask = async () => {
      const said = (await client.call('GetClusterStatus', {})).backupWarnings.join()
      return wanted.test(said) || `it says "${said}"`
    }
    return eventually(`the status says ${wanted}`, ask, promptly)
  }
  const isRestorableAfter = (ms: number) => {
    const ask = async () => (await readRestorableMs(cluster)) > ms || 'not yet'
    return eventually('a later moment is restorable', ask, patiently)
  }
  const location = join(temporaryDirectory(t), 'share')
  const settings = { location, every: '360d', keepDays: 2, continuous: true }
  const listBackups = (at = location): string[] => readdirSync(at).filter(isBackupId)

  await t.test('without backups it says so, but has no problem', async () => {
    assert.match((await run('cluster', 'health')).text, /^! +backups +no backups are scheduled/m)
    assert.deepEqual((await client.call('ListProblems', { namespace: '-' })).problems, [])
    assert.equal(await readRestorableMs(cluster), 0)
  })

  await t.test("a failure has its reason, and any node's reload ends the backoff", async () => {
    reload(settings)
    await warns(/the last scheduled backup failed.*is not a directory/)
    mkdirSync(location)
    const { directory } = await client.call('GetClusterStatus', {})
    cluster.process(((directory?.leaderNodeId ?? 0) % 3) + 1).signal('SIGHUP')
    await warns(/^$/)
    await isRestorableAfter(0)
  })

  await t.test('a backup that is moved away is reported and replaced', async () => {
    const [id = ''] = listBackups()
    const failures = await readBackupMetric(cluster, 'failures_total')
    renameSync(join(location, id), join(temporaryDirectory(t), 'kept'))
    const movedMs = Date.now()
    await warns(new RegExp(`a new one has replaced it: .*${id} has been moved or deleted`))
    assert.match((await run('problems', '-A')).text, /\[backups\/replaced/)
    await isRestorableAfter(movedMs)
    assert.equal(await readBackupMetric(cluster, 'failures_total'), failures + 1)
    const verified = await run('backup', 'verify', '-d', location, '--offline')
    assert.equal(verified.code, 0, verified.text)
  })

  await t.test("a new leader continues the check, and bundles the archive's past", async () => {
    const scheduleId = listBackups()[0]?.slice(-8) ?? ''
    const pastMs = Math.floor(Date.now() / 3_600_000 - 2) * 3_600_000
    const folder = join(location, buildSegmentPath(scheduleId, pastMs).folder)
    mkdirSync(folder)
    // Retention keeps an hour of the archive only for a backup that is older.
    const store = new DirectoryStore(location)
    const names = { backupId: formatBackupId(pastMs, scheduleId), scheduleId, clusterName: 'past' }
    const older = {
      ...names,
      shards: 2,
      version: '',
      createdMs: pastMs,
      completedMs: pastMs,
      parts: [],
    }
    await beginBackup(store, older)
    await completeBackup(store, older)
    for (const cutMs of [pastMs, pastMs + 1]) {
      const { name } = buildSegmentPath(scheduleId, cutMs, 'node-1-00000000')
      const segment = encodeSegment({ level: 1, cutMs, runs: [] }, undefined)
      writeFileSync(join(folder, name), Buffer.concat(segment))
    }
    const stoppedMs = Date.now()
    await Promise.all(cluster.processes.map((node) => node.stop()))
    await cluster.start()
    const isBundled = () => /^bundle-[^,]*logs$/.test(readdirSync(folder).join()) || 'not yet'
    await eventually('the hour is bundled', async () => isBundled(), patiently)
    await isRestorableAfter(stoppedMs - 10_000)
  })

  await t.test('a new location gets a backup at once', async () => {
    const other = temporaryDirectory(t)
    const movedMs = Date.now()
    reload({ ...settings, location: other })
    const ask = async () => listBackups(other).length > 0 || 'there is none'
    await eventually('a backup begins', ask, promptly)
    await isRestorableAfter(movedMs)
  })
})
