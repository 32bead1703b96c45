// Tests setting up a cluster with one command per machine. A failure means that the cluster is
// insecure, a join token admits the wrong machine, or repeating a command destroys keys.

import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { loadConfig, setupTools } from '#engine'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { findJoinTokens, type Machine, machineFor, untilPlaced } from '#test-cluster/rig/machine'

const keyFiles = Object.values(setupTools.keyFileNames)

/** Leaves out the recovery file and its stamp, which hold a time and stay on the first machine. */
const filesOf = (machine: Machine) =>
  machine.files().filter(([name]) => !name?.startsWith('recovery'))

async function founds(a: Machine): Promise<string[]> {
  // A dedicated disk has a lost+found folder.
  fs.mkdirSync(join(a.data, 'lost+found'), { recursive: true })
  const printed = await a.setUp('init --address 127.0.0.1 --shards 2 --allow-network 10.1.0.0/16')
  for (const file of [...keyFiles, 'schedd.yaml'].filter((name) => name !== 'authority.pem')) {
    assert.equal(fs.statSync(join(a.etc, file)).mode & 0o037, 0, file)
  }
  assert.equal(fs.statSync(a.data).mode & 0o777, 0o700)
  assert.match(printed, /the cluster has no backups/)
  const keys = filesOf(a)
  // Simulate an interruption before the last step.
  fs.rmSync(join(a.etc, 'schedd.yaml'))
  await a.setUp('init --address 127.0.0.1 --shards 2 --allow-network 10.1.0.0/16')
  await a.start().event('ready')
  await a.run('task create --id kept --url https://example.com/ --in 100d')
  await a.run('secret create signing')
  assert.match(await a.run('cluster health --wait 1m'), /not safe yet: it has 1 of the 3/)
  assert.match(await a.setUp('init'), /is already in the cluster prod/)
  await assert.rejects(a.setUp('init --name other'), /--name differs/)
  assert.deepEqual(filesOf(a), keys)
  return findJoinTokens(printed)
}

async function refusesTokens(a: Machine, c: Machine, used: string): Promise<void> {
  const token = setupTools.decodeJoinToken(used)
  assert.ok(token !== undefined)
  const rootKey = fs.readFileSync(join(a.etc, 'root.key'), 'utf8').trim()
  const fresh = { ...token, id: '01'.repeat(8) }
  const refusals = [
    [used, /another machine has used the token/],
    [used.slice(0, -3), /not copied whole/],
    [await a.token('1ms'), /has expired/],
    [setupTools.encodeJoinToken(fresh, 'the root key of another cluster'), /not one of this/],
    [setupTools.encodeJoinToken({ ...fresh, pin: '00'.repeat(32) }, rootKey), /was not sent/],
  ] as const
  for (const [text, why] of refusals) await assert.rejects(c.setUp(`join ${text}`), why)
  assert.deepEqual(fs.readdirSync(c.etc), ['join.claim'])
}

async function restores(t: TestContext, old: Machine): Promise<void> {
  const location = join(old.root, 'backups')
  fs.mkdirSync(location)
  await old.run(`backup create -d ${location} --wait`)
  const [backupId] = /\d{8}T\d{6}Z-\w+/.exec(await old.run(`backup list -d ${location}`)) ?? []
  const fresh = await machineFor(t, 'e')
  const init = 'init --address 127.0.0.1 --name prod2 --shards 2 --for-restore'
  await assert.rejects(fresh.setUp(init), /needs the keys of the lost cluster/)
  for (const file of keyFiles) fs.copyFileSync(join(old.etc, file), join(fresh.etc, file))
  await fresh.setUp(init)
  await fresh.run(`backup restore ${backupId} -d ${location} -c ${join(fresh.etc, 'schedd.yaml')}`)
  assert.match(await fresh.setUp('init'), /schedd join schedd-join-/)
  await fresh.start().event('ready')
  assert.match(await fresh.run('task get kept'), /PENDING/)
}

test('one server with backups has no problem, and sizes itself by its setting', async (t) => {
  const [a, b] = [await machineFor(t, 'a'), await machineFor(t, 'b')]
  const init = `init --address 127.0.0.1 --shards 2 --backup ${a.root}/backups --memory`
  fs.mkdirSync(join(a.root, 'backups'))
  await assert.rejects(a.setUp(`${init} 512`), /--memory .*has no unit.*at least 384MiB/s)
  const [token] = findJoinTokens(await a.setUp(`${init} 512m`))
  await a.setUp(`${init} 0.5GiB`)
  await assert.rejects(a.setUp(`${init} 1GiB`), /--memory differs/)
  const { memoryBytes, heapBytesMax } = await a.start().event('starting')
  assert.equal(memoryBytes, 512 << 20)
  assert.ok(Number(heapBytesMax) < 256 << 20, `a heap of ${String(heapBytesMax)} bytes`)
  assert.doesNotMatch(await a.run('cluster health --wait 1m'), /not safe yet/)
  const listProblems = () => a.run('problems -A').catch(({ stdout }: { stdout: string }) => stdout)
  const until = (isMet: (problems: string) => boolean) =>
    eventually('the problems', () => listProblems().then((text) => isMet(text) || text))
  await until((problems) => !/WARNING|ERROR/.test(problems))

  await b.setUp(`join ${token} --memory 1G`)
  assert.equal((await b.start().event('starting'))['memoryBytes'], 1 << 30)
  await until((problems) => problems.includes('not safe yet: it has 2 of the 3'))

  const clone = await machineFor(t, 'a')
  const namesakes = /nodes 1, 3 share the host name a, .*"schedctl node update 3 --host NAME"/
  assert.match(await clone.setUp(`join ${await a.token()} --zone other`), namesakes)
  await until((problems) => namesakes.test(problems))
  await a.run('node update 3 --host c')
  await until((problems) => !problems.includes('share the host name'))
})

test('a cluster is set up with one command on each machine', { timeout: 600_000 }, async (t) => {
  const [a, b] = [await machineFor(t, 'a'), await machineFor(t, 'b')]
  const [c, d] = [await machineFor(t, 'c'), await machineFor(t, 'd')]
  const [first = '', second = ''] = await founds(a)

  await t.test('a machine gets keys and settings, and joining again is harmless', async () => {
    await b.setUp(`join ${first}`)
    assert.match(await b.setUp(`join ${first}`), /is already in the cluster/)
    const keysOf = (machine: Machine) => filesOf(machine).filter(([name]) => name !== 'schedd.yaml')
    assert.deepEqual(keysOf(b), keysOf(a))
    const { webhook } = loadConfig(join(b.etc, 'schedd.yaml'), {})
    assert.deepEqual(webhook.allowNetworks, ['10.1.0.0/16'])
    await b.start().event('ready')
  })

  await t.test('a used, truncated, expired or foreign token is refused (TLS-4, SETUP-2)', () =>
    refusesTokens(a, c, first),
  )

  await t.test('a join that failed after using its token can be repeated (SETUP-1)', async () => {
    fs.writeFileSync(join(c.etc, 'secrets.key'), 'of another cluster')
    await assert.rejects(c.setUp(`join ${second}`), /secrets\.key is in the way/)
    fs.rmSync(join(c.etc, 'secrets.key'))
    await assert.rejects(c.setUp('init --address 127.0.0.1'), /has begun to join a cluster/)
    await c.setUp(`join ${second}`)
    await c.start().event('ready')
  })

  await t.test('the cluster grows to three replicas by itself', async () => {
    await untilPlaced(c, /^2,2,2$/)
    assert.doesNotMatch(await c.run('cluster health --wait 1m'), /not safe/)
    assert.match(await c.run('cluster health --wait 1m'), /^ok +tolerance any 1 machine/m)
    assert.match(await c.setUp(`join ${second}`), /^Fault tolerance: any 1 machine/m)
  })

  await t.test('the first node, whose file lists no other, is rebuilt after damage', async () => {
    await a.processes[0]?.kill()
    for (const part of ['state', 'wal']) fs.rmSync(join(a.data, part), { recursive: true })
    await a.start().event('ready')
    await untilPlaced(c, /^2,2,2$/)
  })

  await a.kill()

  await t.test('without the first machine, another one joins with two nodes', async () => {
    await d.setUp(`join ${await b.token()} --nodes 2`)
    // The second node follows the first one's file, here as if it had about 2 GiB.
    const count = Math.ceil(Math.min(setupTools.readMachineBytes() / 2 ** 31, 101))
    const shared = join(d.etc, 'schedd.yaml')
    const text = fs.readFileSync(shared, 'utf8')
    fs.writeFileSync(shared, text.replace('countOnMachine: 2', `countOnMachine: ${count}`))
    const second = d.start('schedd-2.yaml')
    await Promise.all([d.start().event('ready'), second.event('ready')])
    const { heapBytesMax } = await second.event('starting')
    assert.ok(Number(heapBytesMax) < setupTools.readMachineBytes() / count)
    await b.run('node remove 1 --force --wait')
    await b.run('cluster rebalance --wait')
    // This node's configuration lists only the node that is gone.
    await b.processes[0]?.kill()
    await b.start().event('ready')
    await untilPlaced(d, /^2,2,1,1$/)
    assert.match(await d.run('task get kept'), /PENDING/)
  })

  await t.test('the audit log has the joins, and no record or log has a token', async () => {
    const audit = await b.run('audit -A -o json')
    assert.match(audit, /"method": "Join"/)
    const logs = [a, b].flatMap(({ processes }) =>
      processes.map(({ logPath }) => fs.readFileSync(logPath, 'utf8')),
    )
    assert.match(logs.join(), /a caller was refused/)
    for (const text of [audit, ...logs]) assert.doesNotMatch(text, /join-[\w-]{40}/)
  })

  await t.test('a backup and the four key files make a new cluster', (t) => restores(t, b))
})
