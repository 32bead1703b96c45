// Checks how `schedctl dev` starts on a new and on an old directory, and that it exits after a
// failed start instead of hanging.

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import test, { type TestContext } from 'node:test'
import { version } from '#engine/kernel/version'
import { lastBeforeLevel16, unpackReleased } from '#test-cluster/released/released-program'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { SchedulerClient } from '#sdk'
import { clientFor, clusterFor } from '#test-cluster/rig/cluster-fixture'
import { keepLogFilesOnFailure } from '#test-cluster/rig/node-logs'
import { claimPorts } from './dev-ports.ts'

const program = join(import.meta.dirname, '../../../cli/main.ts')

/** Runs `dev` until it is ready, and returns its cluster's number of shards. */
async function countShards(
  t: TestContext,
  port: number,
  directory: string,
  nodes = '1',
): Promise<number> {
  const where = ['--nodes', nodes, '--port', `${port}`, '--directory', directory]
  const dev = spawn(process.execPath, [program, 'dev', ...where])
  const ended = once(dev, 'exit')
  t.after(() => dev.kill())
  for await (const line of createInterface(dev.stdout)) {
    if (line.startsWith('schedd dev:')) assert.match(line, / 1 node,/)
    if (line.startsWith('Ctrl-C')) break
  }
  const client = new SchedulerClient({ endpoints: [`127.0.0.1:${port}`] })
  const status = await client.call('GetClusterStatus', {}).finally(() => client.close())
  assert.equal(status.clusterVersion, version)
  dev.kill()
  assert.deepEqual(await ended, [0, null])
  return status.shards.length
}

test('a single node gets sixteen shards, and stays as it is at its next start', async (t) => {
  const port = await claimPorts(t)
  const parent = mkdtempSync(join(tmpdir(), 'schedd-dev-'))
  keepLogFilesOnFailure(t, parent)
  t.after(() => rmSync(parent, { recursive: true, force: true }))
  const directory = join(parent, 'new')
  assert.equal(await countShards(t, port, directory), 16)
  assert.equal(await countShards(t, port, directory, '3'), 16)
})

test('a directory with one shard opens, and only a taken port ends its demo', async (t) => {
  const port = await claimPorts(t)
  const earlier = await clusterFor(t, { nodes: 1, shards: 1, basePort: port, name: 'dev' })
  await earlier.start()
  await clientFor(t, earlier).queues.update('default', { maxTasks: 1 })
  await earlier.killAll()
  assert.equal(await countShards(t, port, earlier.directory), 1)

  const where = ['--nodes', '1', '--port', `${port}`, '--directory', earlier.directory]
  const words = [program, 'dev', '--demo', ...where]
  const squatter = createServer().listen(port + 90, '127.0.0.1')
  await once(squatter, 'listening')
  const { status, stderr } = spawnSync(process.execPath, words, {
    encoding: 'utf8',
    timeout: 90_000,
    killSignal: 'SIGKILL',
  })
  await once(squatter.close(), 'close')
  assert.match(stderr, /^the demo did not start: port \d+ is taken/m)
  assert.doesNotMatch(stderr, /: info: /)
  assert.equal(status, 1)

  // The queue's quota refuses the demo's tasks.
  const dev = spawn(process.execPath, words)
  const ended = once(dev, 'exit')
  t.after(() => dev.kill())
  const lines: string[] = []
  for await (const line of createInterface(dev.stdout)) {
    lines.push(line)
    if (line.startsWith('Ctrl-C')) break
  }
  assert.match(lines.join('\n'), /^warning: the cluster runs, but a part of the demo is missing/m)
  const client = new SchedulerClient({ endpoints: [`127.0.0.1:${port}`] })
  await client.call('GetClusterStatus', {}).finally(() => client.close())
  dev.stdout.resume()
  dev.kill()
  assert.deepEqual(await ended, [0, null])
})

test('the data of an earlier release is migrated and finalized', async (t) => {
  const released = await orSkip(t, unpackReleased(lastBeforeLevel16))
  if (released === undefined) return
  const port = await claimPorts(t)
  const of = () => ({ program: () => released })
  const earlier = await clusterFor(t, { nodes: 1, shards: 2, basePort: port, name: 'dev', of })
  await earlier.start()
  await earlier.killAll()
  assert.equal(await countShards(t, port, earlier.directory), 2)
})
