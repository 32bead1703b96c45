// Tests current workers against an older node. A failure means that a worker that is upgraded
// before its cluster retries at once, or takes no more tasks, because a 0.5.0 node refuses what it
// says (CLIENT-20).

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { run as runProgram } from '#test-cluster/interfaces/clients/programs'
import { findRelease, type Release, unpackReleased } from '#test-cluster/released/released-program'
import { clusterFor } from '#test-cluster/rig/cluster-fixture'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { pythonClient, pythonEnv, pythonFor } from '#test-cluster/rig/servers/python'
import { goPath, nodePath, pythonPaths } from './library-path.ts'
import type { Row } from './row.ts'
import { attemptTimeoutMs, stopDuring } from './stop-rows.ts'
import { runTable } from './table.ts'
import { backoffMs, dayMs } from './trial.ts'

const release: Release = findRelease('0.5.0')

const rows: readonly Row[] = [
  {
    name: 'asks for a retry in three weeks',
    task: { retry: { maxAgeMs: 60 * dayMs } },
    async run(s) {
      const run = await s.begin()
      await run.finish({ type: 'retryAfter', text: 'later', delayMs: 21 * dayMs })
      assert.match(
        (await s.assertNextAttemptIn(run, 7 * dayMs)).lastError?.message ?? '',
        /waits 7 days/,
      )
      await s.awaitLogLine(/was refused .* waits 7 days/)
    },
  },
  {
    name: 'times out, and keeps running',
    task: { attemptTimeoutMs },
    async run(s) {
      const run = await s.begin()
      await s.assertNextAttemptIn(run, backoffMs)
      await s.awaitLogLine(/still runs/)
      // By then a poll has carried the count of overdue handlers, which this node does not know.
      await s.add({ delayMs: 3_000 })
      await s.run(2)
    },
  },
  ...[true, false].map(
    (obeys): Row => ({
      name: obeys ? 'its worker stops' : 'keeps running after its worker stops',
      run: async (s) =>
        void (await s.assertNextAttemptIn(await stopDuring(s, { obeys }), backoffMs)),
    }),
  ),
]

test("today's workers on a 0.5.0 node", async (t) => {
  const program = await orSkip(t, unpackReleased(release))
  if (program === undefined) return
  const [python, go] = await Promise.all([pythonPaths(t), goPath(t)])
  if (python === undefined || go === undefined) return
  await runTable(t, [nodePath(t), ...python, go], rows, { of: () => ({ program: () => program }) })
})

test("Python's jobs and chains work on a node that does not store jobs", async (t) => {
  const python = await pythonFor(t)
  const released =
    python === undefined ? undefined : await orSkip(t, unpackReleased(findRelease('0.6.0')))
  if (python === undefined || released === undefined) return
  const of = () => ({ program: () => released })
  const cluster = await clusterFor(t, { nodes: 1, of })
  await cluster.start()
  const env = { ...pythonEnv, SCHEDD_ENDPOINTS: cluster.nodes[0]?.admin }
  const said = await runProgram([python, 'tests/older_node.py'], { cwd: pythonClient, env })
  assert.match(said, /^8\nInvalidPayload PERMANENT_ERROR\n/)
})
