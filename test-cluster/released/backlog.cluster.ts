// Upgrades a node whose backlog version 0.9.0 has sorted onto its disk, in index rows that
// this version only deletes. A failure means that it loses, repeats or reorders the waiting jobs.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import test from 'node:test'
import { SchedulerClient } from '#sdk'
import { clusterFor, eventually } from '../rig/cluster-fixture.ts'
import { orSkip } from '../rig/servers/missing-tool.ts'
import { eventMsMax } from './mixed-cluster.ts'
import { findRelease, unpackReleased } from './released-program.ts'

/** With this heap, a shard of 0.9.0 keeps fewer than 2,000 jobs in memory. */
const env = { NODE_OPTIONS: '--max-old-space-size=192 --max-semi-space-size=8' }
const jobCount = 2_500

test('a backlog on the disk of 0.9.0 keeps its order in an upgrade and a restart', async (t) => {
  const released = await orSkip(t, unpackReleased(findRelease('0.9.0')))
  if (released === undefined) return
  let program = released
  const of = () => ({ env, program: () => program })
  const cluster = await clusterFor(t, { nodes: 1, shards: 16, of })
  await cluster.start()
  const client = new SchedulerClient({ endpoints: cluster.endpoints, deadlineMs: eventMsMax })
  t.after(() => client.close())
  const job = { worker: { handler: 'send' }, orderingKey: 'account' }
  const jobs = Array.from({ length: jobCount }, (_, at) => ({
    ...job,
    at: Date.now() - 60_000 + at,
  }))
  const ids = (await client.batchCreateTasks(jobs)).map(({ taskId }) => taskId)
  const patiently = { timeoutMs: eventMsMax }
  const isOnDisk = async () => {
    const page = await (await fetch(`http://${cluster.nodes[0]?.admin}/metrics`)).text()
    return /^schedd_backlog_disk_tasks\S* \d{4}/m.exec(page) ?? 'the backlog is in memory'
  }
  const isNext = async (taskId: string) => {
    const { blockedBy = [] } = (await client.call('GetTask', { taskId })).task ?? {}
    return blockedBy.join() === 'BLOCK_REASON_NO_WORKER' ? {} : `it waits for ${blockedBy.join()}`
  }

  await eventually('a backlog on disk', isOnDisk, patiently)
  program = join(import.meta.dirname, '../..')
  for (let start = 1; start <= 2; start += 1) {
    await cluster.killAll()
    await cluster.start()
    assert.equal((await client.countTasks({ states: ['READY'] })).count, ids.length)
    for (const taskId of ids.splice(0, 5)) {
      await eventually(`the turn of ${taskId}`, () => isNext(taskId), patiently)
      await client.call('CancelTask', { taskId })
    }
    await cluster.process(1).stop()
  }
})
