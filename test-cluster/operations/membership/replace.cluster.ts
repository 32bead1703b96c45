// Tests replacing every machine of a cluster that `schedd init` made, without editing any file. A
// failure means that a node or a context cannot find the cluster once its first peers are gone
// (NODE-9, CONTEXT-1), or that a node with an empty disk founds a second cluster.

import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { test, type TestContext } from 'node:test'
import { findJoinTokens, type Machine, machineFor, untilPlaced } from '#test-cluster/rig/machine'

async function add(t: TestContext, name: string, token = ''): Promise<Machine> {
  const machine = await machineFor(t, name)
  await machine.setUp(`join ${token}`)
  await machine.start().event('ready')
  return machine
}

async function emptyDisk(machine: Machine): Promise<void> {
  await machine.kill()
  rmSync(machine.data, { recursive: true })
}

test('every machine of a cluster can be replaced', { timeout: 600_000 }, async (t) => {
  const a = await machineFor(t, 'a')
  const tokens = findJoinTokens(await a.setUp('init --address 127.0.0.1 --shards 1'))
  await a.start().event('ready')
  await a.run('task create --id kept --url https://example.com/ --in 100d')
  const [b, c] = [await add(t, 'b', tokens[0]), await add(t, 'c', tokens[1])]
  const settle = (machine: Machine) => untilPlaced(machine, /^1,1,1$/)
  await settle(c)

  await t.test(
    "the first machine's context finds members that joined after its last use",
    async () => {
      await a.kill()
      assert.match(await a.run('task get kept'), /PENDING/)
    },
  )

  await t.test(
    'with an empty disk, the first node waits for a call, also after a crash',
    async () => {
      await emptyDisk(a)
      for (const { processes } of [b, c]) processes[0]?.signal('SIGSTOP')
      for (let starts = 0; starts < 2; starts += 1) {
        await a.kill()
        await a.start().event('warning', (line) => /waits for a call/.test(JSON.stringify(line)))
      }
      for (const { processes } of [b, c]) processes[0]?.signal('SIGCONT')
      await a.processes.at(-1)?.event('ready')
      await settle(c)
    },
  )

  await c.kill()
  const d = await add(t, 'd', await b.token())
  for (const name of ['e', 'f']) await add(t, name, await b.token())
  // The first machine's context is used now and then, as on an operator's laptop.
  await a.run('node list')

  await t.test('a node catches up with members that joined while it was down', async () => {
    for (const nodeId of [1, 2]) await d.run(`node remove ${nodeId} --wait`)
    await d.run('task create --id later --url https://example.com/ --in 100d')
    await c.start().event('ready')
    await d.run('cluster health --wait 1m')
    assert.match(await c.run('task get later'), /PENDING/)
  })

  await t.test('a node is rebuilt although its file lists only removed nodes', async () => {
    await d.run('node remove 3 --wait')
    await settle(d)
    await emptyDisk(d)
    const node = d.start()
    await node.event('ready')
    await settle(d)
    assert.ok(node.count('warning', (line) => /Raft frame/.test(JSON.stringify(line))) <= 2)
  })

  await t.test('the first context works when none of the first machines is left', async () => {
    assert.match(await a.run('task get kept'), /PENDING/)
  })
})
