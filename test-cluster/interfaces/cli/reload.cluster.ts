// Tests reloading a node's configuration. A failure means that after SIGHUP a node claims a setting
// that it does not use, is silent about one that needs a restart, or is ended by a typing error.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { type Fixture, startFixture } from '#test-cluster/rig/cluster-fixture'

const root = join(import.meta.dirname, '../../..')

test('SIGHUP applies what can be reloaded, and names the rest', async (t) => {
  const { cluster, client, receiver } = await startFixture(t, {
    cluster: { nodes: 1, webhook: { allowNetworks: [] } },
  })
  const node = cluster.process(1)
  const { original, next, reload } = reloadsOf(node)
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

  await t.test('a file that is no YAML is not quoted in the log', async () => {
    writeFileSync(node.configPath, 'node:\n  joinToken: very-secret\n   id: 1\n')
    node.signal('SIGHUP')
    const { error } = await next('reloadFailed')
    assert.match(String(error), /line \d/)
    assert.doesNotMatch(String(error), /very-secret/)
  })

  await t.test('a wrong file changes nothing', async () => {
    const { error } = await reload({ webhook: { concurency: 1 } }, 'reloadFailed')
    assert.match(String(error), /there is no setting concurency/)
    assert.equal(await delivery(), 'COMPLETED')
  })

  await t.test("the service's reload signals only for a right file", async () => {
    await assert.rejects(systemctlReload(node), /there is no setting concurency/)
    writeFileSync(node.configPath, JSON.stringify(original))
    await systemctlReload(node)
    await next('reloaded')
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

type Node = Fixture['cluster']['processes'][number]

function reloadsOf(node: Node) {
  const original = JSON.parse(readFileSync(node.configPath, 'utf8')) as object
  const seen = new Set<object>()
  const next = async (event: string) => {
    const line = await node.event(event, (one) => !seen.has(one))
    seen.add(line)
    return line
  }
  const reload = (changes: object, event = 'reloaded') => {
    writeFileSync(node.configPath, JSON.stringify({ ...original, ...changes }))
    node.signal('SIGHUP')
    return next(event)
  }
  return { original, next, reload }
}

/** Runs the unit's line as systemd would. */
function systemctlReload(node: Node): Promise<unknown> {
  const unit = readFileSync(join(root, 'deploy/schedd.service'), 'utf8')
  const script = (/^ExecReload=\/bin\/sh -c '(.*)'$/m.exec(unit)?.[1] ?? '')
    .replace('/usr/bin', join(root, 'bin'))
    .replace('/etc/schedd/schedd.yaml', node.configPath)
    .replace('$$', () => '$')
  const env = { ...process.env, MAINPID: String(node.pid) }
  return promisify(execFile)('sh', ['-c', script], { env })
}
