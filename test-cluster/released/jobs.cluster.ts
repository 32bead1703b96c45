// Declares jobs during and after an upgrade from 0.6.0. A failure means that a new
// client rules out the rollback, or that the upgrade forgets a dedupe window and repeats a job.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import test from 'node:test'
import { clientFor, clusterFor, eventually } from '../rig/cluster-fixture.ts'
import { orSkip } from '../servers/missing-tool.ts'
import { lastBeforeLevel11, unpackReleased } from './released-program.ts'

test('jobs wait for the finalization, and keep open windows', { timeout: 240_000 }, async (t) => {
  const released = await orSkip(t, unpackReleased(lastBeforeLevel11))
  if (released === undefined) return
  const current = join(import.meta.dirname, '../..')
  let program = released
  const cluster = await clusterFor(t, {
    nodes: 1,
    shards: 2,
    of: () => ({ program: () => program }),
  })
  await cluster.start()
  const client = clientFor(t, cluster, { deadlineMs: 60_000, onWarning() {} })
  const install = async (folder: string): Promise<void> => {
    program = folder
    await cluster.killAll()
    await cluster.start()
  }
  const taskTemplate = { attemptTimeout: { seconds: 100 } }
  const jobs = ['mail', 'invoice'].map((jobId) => ({ jobId, taskTemplate }))
  const declare = () =>
    client.call('DeclareApplication', { application: 'shop', revision: '1', jobs })
  const enqueue = (handler: string) => {
    const dedupe = { key: 'order-7', windowMs: 3_600_000, onConflict: 'RETURN_EXISTING' } as const
    return client.createTask({ worker: { handler }, dedupe })
  }

  assert.equal((await declare()).knowsJobs, false)
  const { taskId } = await enqueue('mail')

  await install(current)
  const { knowsJobs, warnings } = await declare()
  assert.deepEqual([knowsJobs, warnings[0]?.code], [false, 'UPGRADE_NOT_FINALIZED'])
  assert.deepEqual((await client.call('ListJobs', {})).jobs, [])
  await install(released)
  assert.equal((await enqueue('mail')).taskId, taskId)

  await install(current)
  await client.call('FinalizeUpgrade', {})
  await eventually('the jobs are stored', async () => (await declare()).knowsJobs || 'not yet')
  assert.equal((await enqueue('mail')).taskId, taskId)
  const other = await enqueue('invoice')
  assert.notEqual(other.taskId, taskId)
  assert.equal(other.attemptTimeoutMs, 100_000)
  await install(current)
  assert.equal((await enqueue('invoice')).taskId, other.taskId)
})
