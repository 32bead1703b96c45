// Tests the safety checks and reports of backup and restore, with real nodes and schedctl.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import type { ProcessCluster } from '#cli/local-cluster'
import { startEndpoint } from '#engine/api/testing/notification-fixture'
import { closedPort } from '#engine/delivery/testing/test-servers'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { clientFor, clusterFor, eventually } from '../rig/cluster-fixture.ts'
import { backUp, awaitOperation, patiently, schedctl, schedctlWith, startWith } from './operator.ts'

const single = { nodes: 1, shards: 2 }

function secretsFor(t: TestContext, fill: number): { readonly keyFile: string } {
  const keyFile = join(temporaryDirectory(t), 'secrets.key')
  writeFileSync(keyFile, Buffer.alloc(32, fill).toString('base64'), { mode: 0o600 })
  return { keyFile }
}

function dataOf(cluster: ProcessCluster, node: number): string {
  return JSON.parse(readFileSync(cluster.process(node).configPath, 'utf8')).node.dataDirectory
}

// If this broke, a restored cluster could not open its secrets, would hide that it was restored, or
// would resolve an incident that was never opened.
test('a restore checks keys, is on record, and keeps incidents', {
  timeout: 300_000,
}, async (t) => {
  const [location, secrets, pager] = [
    temporaryDirectory(t),
    secretsFor(t, 1),
    await startEndpoint(t),
  ]
  const { cluster, client } = await startWith(t, { ...single, secrets }, {})
  await client.channels.create({ channelId: 'p', pagerduty: { routingKey: 'k', url: pager.url } })
  const webhook = `http://127.0.0.1:${await closedPort()}`
  await client.createTask({ taskId: 'dead', webhook, retry: { maxAttempts: 1 } })
  const at = { fireAfterMs: 0, resolveAfterMs: 0 }
  await client.rules.create({ ruleId: 'r', channels: ['p'], deadLetters: {}, ...at })
  const keyOf = (action: string): Promise<string[]> => {
    const ask = async () => {
      const events = pager.posted.map(({ body }) => JSON.parse(body) as Record<string, string>)
      const event = events.find((one) => one['event_action'] === action)
      return event === undefined ? 'none yet' : [event['dedup_key'] ?? '']
    }
    return eventually(`the pager gets a ${action}`, ask, patiently)
  }
  const opened = await keyOf('trigger')
  const id = await backUp(client, location)
  await cluster.killAll()

  const keyless = await clusterFor(t, { ...single, name: 'new', secrets: secretsFor(t, 2) })
  const backup = (on: ProcessCluster, verb: string, ...flags: string[]) =>
    schedctl(t, 'backup', verb, id, '-d', location, '-c', on.process(1).configPath, ...flags)
  for (const verb of ['verify', 'restore']) {
    const { code, text } = await backup(keyless, verb)
    assert.equal(code, 1)
    assert.match(text, /encrypted under the key \w{8}, which the configuration lacks/)
  }
  // This restore cleans up what the rejected one left behind.
  const forced = await backup(keyless, 'restore', '--without-secrets', '--if-empty')
  assert.match(forced.text, /can not be opened\n.*restored for cluster new/)
  await keyless.start()
  const health = await schedctl(t, '-e', keyless.endpoints.join(), 'cluster', 'health')
  assert.match(health.text, /can not open secrets under the key/)
  await keyless.killAll()

  const restored = await clusterFor(t, { ...single, name: 'new', secrets })
  assert.match((await backup(restored, 'restore', '--dry-run')).text, /lost: +all after[^]*dry run/)
  assert.ok(!existsSync(join(dataOf(restored, 1), 'node.json')))
  assert.equal((await backup(restored, 'restore', '--if-empty')).code, 0)
  await restored.start()
  const reader = clientFor(t, restored, { deadlineMs: 60_000 })
  await reader.deleteTask('dead')
  assert.deepEqual(await keyOf('resolve'), opened)
  await restored.process(1).event('warning', (line) => JSON.stringify(line).includes(id))
  const audit = await schedctl(t, '-e', restored.endpoints.join(), 'audit', '-A', '-o', 'json')
  assert.match(audit.text, new RegExp(`RestoreBackup[^]*backups/${id}`))
  await restored.killAll()
  const again = await backup(restored, 'restore', '--if-empty')
  assert.deepEqual([again.code, /nothing is restored/.test(again.text)], [0, true])
})

// If this broke, replicas with different contents would serve as one shard (BACKUP-18).
test('nodes that hold different points do not form a cluster', { timeout: 300_000 }, async (t) => {
  const location = temporaryDirectory(t)
  const { cluster, client } = await startWith(t, single, {})
  const ids = [await backUp(client, location), await backUp(client, location)]
  await cluster.killAll()
  const restored = await clusterFor(t, { nodes: 2, shards: 2, replicationFactor: 1, name: 'new' })
  const restore = async (node: number, id = ''): Promise<void> => {
    const { configPath } = restored.process(node)
    const { code, text } = await schedctl(
      t,
      'backup',
      'restore',
      id,
      '-d',
      location,
      '-c',
      configPath,
    )
    assert.equal(code, 0, text)
  }
  await restore(1, ids[0])
  await restore(2, ids[1])
  const refused = await Promise.race(
    restored.processes.map(async (node) => {
      node.start()
      return { node, code: await node.ended() }
    }),
  )
  assert.equal(refused.code, 78)
  assert.match(refused.node.lastLines(), /was restored from backup .*, but node \d from backup/)
  await restored.killAll()
  rmSync(dataOf(restored, 2), { recursive: true })
  await restore(2, ids[0])
  await restored.start()
})

// If this broke, a mistake on one node would force restoring all nodes again, or answering "no"
// would trigger a restore.
test('a node that started unrestored is restored alone', { timeout: 300_000 }, async (t) => {
  const location = temporaryDirectory(t)
  const { cluster, client } = await startWith(t, single, {})
  await client.createTask({ taskId: 'due', worker: {} })
  await backUp(client, location)
  await cluster.killAll()
  const restored = await clusterFor(t, { nodes: 2, shards: 2, replicationFactor: 1, name: 'new' })
  const [first, second] = [restored.process(1), restored.process(2)]
  const restore = (configPath: string, answer: string) =>
    schedctlWith(t, answer, ['backup', 'restore', '-d', location, '-c', configPath, '--confirm'])
  const declined = await restore(first.configPath, 'n\n')
  assert.match(declined.text, /overdue: +\d[^]*may repeat: \d[^]*Continue with this restore/)
  assert.ok(declined.code !== 0 && !declined.text.includes('restored for cluster'), declined.text)
  assert.equal((await restore(first.configPath, 'y\n')).code, 0)

  // In this order, the unrestored node introduces itself before it is asked.
  first.start()
  await first.event('warning', (line) => JSON.stringify(line).includes('waits for node 2'))
  second.start()
  assert.equal(await first.ended(), 78)
  assert.match(first.lastLines(), /node 2 was not restored/)
  await restored.killAll()
  rmSync(dataOf(restored, 2), { recursive: true })
  assert.equal((await restore(second.configPath, 'y\n')).code, 0)
  await restored.start()
  assert.equal((await clientFor(t, restored, { deadlineMs: 60_000 }).getTask('due')).taskId, 'due')
})

// If this broke, the only copy of a backup would lie on a disk of the cluster (BACKUP-19).
test('a backup fails if one node lacks the share', { timeout: 170_000 }, async (t) => {
  const location = temporaryDirectory(t)
  const script = 'mount -t tmpfs own "$0"'
  const unshare = ['--map-root-user', '--mount', 'sh', '-c']
  if (spawnSync('unshare', [...unshare, script, location]).status !== 0) {
    return t.skip('a file system can not be mounted here')
  }
  const launcher = ['unshare', ...unshare, `${script} && exec "$@"`, location]
  const of = (node: number) => (node === 2 ? { launcher } : {})
  const { client } = await startWith(t, { shards: 1, of }, {})
  const { operation } = await client.call('CreateBackup', { location })
  assert.match(await awaitOperation(client, operation?.operationId), /node \d: .* check the mount/)
  assert.deepEqual(readdirSync(location), [])
})
