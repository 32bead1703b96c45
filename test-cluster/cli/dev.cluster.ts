// Checks that `schedctl dev` exits after a failed start, instead of hanging and ignoring Ctrl-C.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import test from 'node:test'
import { clientFor, clusterFor } from '../rig/cluster-fixture.ts'
import { claimPorts } from './dev-ports.ts'

const program = join(import.meta.dirname, '../../cli/main.ts')

test('a demo whose tasks are refused says so and ends', async (t) => {
  const port = await claimPorts(t)
  const earlier = await clusterFor(t, { nodes: 1, basePort: port, name: 'dev' })
  await earlier.start()
  await clientFor(t, earlier).queues.update('default', { maxTasks: 1 })
  await earlier.killAll()

  const where = ['--nodes', '1', '--port', `${port}`, '--directory', earlier.directory]
  const { status, stderr } = spawnSync(process.execPath, [program, 'dev', '--demo', ...where], {
    encoding: 'utf8',
    timeout: 90_000,
    killSignal: 'SIGKILL',
  })
  assert.match(stderr, /^the demo did not start: /)
  assert.equal(status, 1)
})
