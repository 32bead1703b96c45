// If this breaks: after SIGHUP a node claims a setting that it does not use, is silent about one
// that needs a restart, or is ended by a typing error.
// Covers: engine/node/reload.ts cli/commands/serve.ts engine/delivery/address-guard.ts

import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { startFixture } from '../rig/cluster-fixture.ts'

test('SIGHUP applies what can be reloaded, and names the rest', async (t) => {
  const { cluster, client, receiver } = await startFixture(t, {
    cluster: { nodes: 1, webhook: { allowNetworks: [] } },
  })
  const node = cluster.process(1)
  const original = JSON.parse(readFileSync(node.configPath, 'utf8')) as object
  const seen = new Set<object>()
  const reload = async (changes: object, event = 'reloaded') => {
    writeFileSync(node.configPath, JSON.stringify({ ...original, ...changes }))
    node.signal('SIGHUP')
    const line = await node.event(event, (one) => !seen.has(one))
    seen.add(line)
    return line
  }
  const delivery = async (): Promise<string> => {
    const { taskId } = await client.createTask({ webhook: receiver.url, retry: { maxAttempts: 1 } })
    return (await client.waitTask(taskId)).state
  }
  const allowNetworks = ['127.0.0.0/8']

  await t.test('networks are allowed, and refused again despite an open connection', async () => {
    const channel = { channelId: 'ops', webhook: { url: receiver.url } }
    await client.call('CreateNotificationChannel', { channel })
    const notify = async () =>
      (await client.call('TestNotificationChannel', { channelId: 'ops' })).error?.message ?? ''
    assert.equal(await delivery(), 'FAILED')
    assert.match(await notify(), /not a public address/)
    const { applied, level } = await reload({ webhook: { allowNetworks } })
    assert.deepEqual([applied, level], [['webhook.allowNetworks'], 'info'])
    assert.equal(await delivery(), 'COMPLETED')
    assert.equal(await notify(), '')
    await reload({})
    assert.equal(await delivery(), 'FAILED')
  })

  await t.test('limits change, and what cannot is named each time', async () => {
    const changes = {
      tasks: { payloadBytesMax: 8 },
      webhook: { allowNetworks, concurrency: 7 },
      timing: { tickMs: 60 },
    }
    const task = { worker: {}, payload: 'longer than eight bytes' }
    await client.createTask(task)
    for (const _ of [1, 2]) {
      const { needRestart, level } = await reload(changes)
      assert.deepEqual([needRestart, level], [['timing.tickMs'], 'warn'])
    }
    await assert.rejects(client.createTask(task), /payload/)
    assert.equal((await client.call('GetNode', { nodeId: 1 })).node?.attemptSlots, 7)
  })

  await t.test('a wrong file changes nothing', async () => {
    const { error } = await reload({ webhook: { concurency: 1 } }, 'reloadFailed')
    assert.match(String(error), /there is no setting concurency/)
    assert.equal(await delivery(), 'COMPLETED')
  })

  await t.test('backups begin, and the level of the log changes', async () => {
    const backup = { location: join(cluster.directory, 'backups'), every: '1d' }
    mkdirSync(backup.location)
    await reload({ backup })
    assert.equal((await node.event('backupCompleted'))['location'], backup.location)
    await reload({ log: { level: 'error' } })
    assert.equal(await node.stop(), 0)
    assert.equal(
      node.count('stopped', () => true),
      0,
    )
  })
})
