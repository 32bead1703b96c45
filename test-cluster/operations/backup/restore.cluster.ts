// Tests the safety checks and reports of backup and restore, with real nodes and schedctl.

import assert from 'node:assert/strict'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import type { ProcessCluster } from '#cli/local-cluster'
import { startEndpoint } from '#engine/api/testing/notification-fixture'
import { closedPort } from '#engine/delivery/testing/test-servers'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'
import { backUp, patiently, schedctl, startWith } from './operator.ts'

const single = { nodes: 1, shards: 2 }

function secretsFor(t: TestContext, fill: number): { readonly keyFile: string } {
  const keyFile = join(temporaryDirectory(t), 'secrets.key')
  writeFileSync(keyFile, Buffer.alloc(32, fill).toString('base64'), { mode: 0o600 })
  return { keyFile }
}

// If this broke, a restored cluster could not open its secrets, would hide that it was restored, or
// would resolve an incident that was never opened.
test('a restore checks the keys of secrets, is audited, and keeps open incidents', async (t) => {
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
  assert.ok(!existsSync(join(restored.process(1).directory, 'data/node.json')))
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
