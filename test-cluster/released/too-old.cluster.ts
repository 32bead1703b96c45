// Checks that a node older than the cluster's finalized version is rejected with an explanation.
// Otherwise it would crash on newer entries, or apply them differently.

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { version } from '#engine'
import { eventually, startFixture } from '../rig/cluster-fixture.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { lastRelease, unpackReleased } from './released-program.ts'

test('a node that is too old is refused until it is upgraded', { timeout: 240_000 }, async (t) => {
  const released = await orSkip(t, unpackReleased(lastRelease))
  if (released === undefined) return
  const current = join(import.meta.dirname, '../..')
  let program = current
  const { cluster } = await startFixture(t, {
    cluster: { shards: 1, of: (id) => (id === 3 ? { program: () => program } : {}) },
  })
  const [first, third] = [cluster.process(1), cluster.process(3)]
  const why = `node 3 runs ${lastRelease.version}, but the cluster uses ${version}: upgrade it`
  await third.stop()
  program = released
  third.start()
  // It cannot read the catalog's rows, and must not run without them.
  await eventually('its exit', async () => !third.running || 'it still runs')

  rmSync(join(third.directory, 'data'), { recursive: true })
  third.start()
  await third.event('warning', ({ msg }) => String(msg).includes(why))
  await third.event('warning', ({ msg }) => String(msg).includes('to readmit this node'))

  await third.kill()
  program = current
  await cluster.restart(3)
  await first.event('peerBack')
})
