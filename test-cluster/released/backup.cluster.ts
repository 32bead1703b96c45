// Restores a backup of the first release. The fixtures have backups only from 0.6.0 on, so a
// failure here means that this version cannot read the oldest format of backups.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { backUp, schedctl } from '../operations/backup/operator.ts'
import { clientFor, clusterFor } from '../rig/cluster-fixture.ts'
import { orSkip } from '../rig/servers/missing-tool.ts'
import { findRelease, unpackReleased } from './released-program.ts'

test('a backup of 0.1.0 is verified and restored', async (t) => {
  const released = await orSkip(t, unpackReleased(findRelease('0.1.0')))
  if (released === undefined) return
  const old = await clusterFor(t, { nodes: 1, shards: 2, of: () => ({ program: () => released }) })
  await old.start()
  const client = clientFor(t, old)
  await client.call('CreateTask', {
    task: {
      taskId: 'old',
      target: { worker: { handler: 'mail' } },
      payload: Buffer.from('kept'),
      delay: { seconds: 3_600 },
    },
  })
  const location = temporaryDirectory(t)
  const id = await backUp(client, location)
  await old.killAll()

  const verified = await schedctl(t, 'backup', 'verify', id, '-d', location, '--offline')
  assert.match(verified.text, /tasks: +1 \(1 PENDING\)/)
  const restored = await clusterFor(t, { nodes: 1, shards: 2, name: 'restored' })
  await schedctl(t, 'backup', 'restore', id, '-d', location, '-c', restored.process(1).configPath)
  await restored.start()
  const { payload } = await clientFor(t, restored).getTask('old')
  assert.equal(new TextDecoder().decode(payload), 'kept')
})
