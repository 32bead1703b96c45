// Checks that nodes keep serving, and can stop, while nothing reads their log output.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { closeSync, constants, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import test, { type TestContext } from 'node:test'
import { clientFor, clusterFor, eventually, within } from '#test-cluster/rig/cluster-fixture'
import type { ProcessCluster } from '#cli/local-cluster'
import { startReceiver } from '#test-cluster/rig/receiver/receiver'
import { checkTasksEnded } from '#test-cluster/rig/checkers/records-check'
import { patiently } from './background-load.ts'

const taskCount = 300

/** The end of a pipe that is full, and that nobody reads. */
function fullPipe(t: TestContext): number {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-log-'))
  const path = join(directory, 'log')
  execFileSync('mkfifo', [path])
  const filler = openSync(path, constants.O_RDWR | constants.O_NONBLOCK)
  assert.throws(
    () => {
      for (;;) writeSync(filler, Buffer.alloc(4096))
    },
    { code: 'EAGAIN' },
  )
  // Open a separate, blocking descriptor for the nodes, like a supervisor's pipe.
  const end = openSync(path, constants.O_RDWR)
  t.after(() => {
    closeSync(end)
    closeSync(filler)
    rmSync(directory, { recursive: true })
  })
  return end
}

async function readiness(cluster: ProcessCluster): Promise<true | string> {
  for (const { id, admin } of cluster.nodes) {
    const answer = await fetch(`http://${admin}/readyz`).catch(() => undefined)
    if (answer?.status !== 200) return `node ${id} is not ready`
  }
  return true
}

// If this broke, a hanging log collector would block the cluster, or keep a node from exiting.
test('a node delivers tasks and stops although nobody reads its log (PITFALL-27)', async (t) => {
  const pipe = fullPipe(t)
  const cluster = await clusterFor(t, { nodes: 1, stdout: pipe, log: { level: 'debug' } })
  const receiver = await startReceiver()
  t.after(() => receiver.close())
  for (const process of cluster.processes) process.start()
  await eventually('all nodes are ready', () => readiness(cluster), patiently)
  const client = clientFor(t, cluster)
  await client.connect()
  const ids = Array.from({ length: taskCount }, (_, i) => `t-${i}`)
  await client.batchCreateTasks(
    ids.map((taskId) => ({ taskId, at: Date.now() + 200, webhook: receiver.url, payload: '' })),
  )
  await eventually('every task is at its end', () =>
    checkTasksEnded(client, new Map(ids.map((id) => [id, 0]))),
  )
  for (const process of cluster.processes) {
    const code = await within(60_000, `the end of node ${process.id}`, process.stop())
    assert.equal(code, 0)
  }
})
