// Checks that failing backups appear in the cluster's health and problems, and not only in its
// metrics.

import assert from 'node:assert/strict'
import { mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { eventually } from '../rig/cluster-fixture.ts'
import { patiently, schedctl, startWith } from './operator.ts'

test('health and problems tell of a lost share', { timeout: 400_000 }, async (t) => {
  const share = temporaryDirectory(t)
  mkdirSync(join(share, 'backups'))
  const mount = join(temporaryDirectory(t), 'mount')
  const mountAs = (target: string): void => {
    rmSync(mount, { force: true })
    symlinkSync(target, mount)
  }
  // Point the mount at a regular file, so that nothing can be created under it.
  mountAs(import.meta.filename)
  const backup = { location: join(mount, 'backups'), every: '360d', continuous: true }
  const { cluster, client } = await startWith(t, { nodes: 1, shards: 1 }, backup)
  const warns = (wanted: RegExp) => {
    const ask = async () => {
      const said = (await client.call('GetClusterStatus', {})).backupWarnings.join()
      return wanted.test(said) || `it says "${said}"`
    }
    return eventually(`the status says ${wanted}`, ask, { ...patiently, timeoutMs: 150_000 })
  }
  const run = (...args: string[]) => schedctl(t, '-e', cluster.endpoints.join(), ...args)

  await warns(/the last scheduled backup failed/)
  mountAs(share)
  await warns(/^$/)

  mountAs(import.meta.filename)
  await warns(/the continuous backup is 1 min behind/)
  const health = await run('cluster', 'health')
  assert.match(health.text, /^! +backups +the .*backup/m)
  assert.equal(health.code, 0, 'restarts can go on')
  const problems = await run('problems', '-A')
  assert.match(problems.text, /continuous backup is \d+ min behind/)
  assert.equal(problems.code, 1)
  mountAs(share)
  await warns(/^$/)
})
