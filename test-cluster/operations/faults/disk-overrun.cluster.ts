// Writes to a tiny disk faster than its node can measure it. A failure means that a fast producer
// stops a node instead of being refused (SPACE-9), or that nobody can make room afterwards.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'
import { mountDisk } from '#test-cluster/rig/small-disk'

const diskMib = 48
const producerCount = 4
const payloadBytes = 200_000
const later = { worker: { handler: 'work' }, delayMs: 86_400_000 }

test('fast producers are refused before they fill a small disk, and deleting frees it', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-disk-'))
  const disk = join(directory, 'node-1', 'data')
  if (!mountDisk(t, disk, diskMib)) {
    return t.skip('needs mount: mounting a tmpfs is not permitted here')
  }
  const cluster = await clusterFor(t, { nodes: 1, directory })
  await cluster.start()
  const node = cluster.process(1)
  const producer = clientFor(t, cluster, {
    deadlineMs: 60_000,
    retry: { attemptsMax: 1 },
    batch: { bytesMax: 4_000_000 },
  })
  const acknowledged: string[] = []
  /** Returns the refusal, or undefined if the node has accepted the whole batch. */
  const createBatch = async (count: number): Promise<string | undefined> => {
    const tasks = Array.from({ length: count }, () => ({
      ...later,
      payload: randomBytes(payloadBytes),
    }))
    const results = await producer.batchCreateTasks(tasks)
    acknowledged.push(...results.filter(({ error }) => !error).map(({ taskId }) => taskId))
    const refusal = results.find(({ error }) => error)?.error?.message
    if (refusal !== undefined) assert.match(refusal, /the disk of node 1 is nearly full/)
    return refusal
  }
  // Each producer tries ever smaller batches, so that the disk really gets full.
  const fill = async (): Promise<true | string> => {
    let refusal = ''
    for (const count of [19, 5, 1]) {
      for (refusal = ''; refusal === '';) refusal = (await createBatch(count)) ?? ''
    }
    return /accepts no new work/.test(refusal) || refusal
  }
  const patience = { timeoutMs: 120_000, everyMs: 250 }
  await Promise.all(
    Array.from({ length: producerCount }, () => eventually('the disk is full', fill, patience)),
  )
  t.diagnostic(`${acknowledged.length} tasks were accepted`)
  assert.ok(acknowledged.length * payloadBytes > (diskMib / 8) * 2 ** 20)

  const operator = clientFor(t, cluster, { deadlineMs: 60_000 })
  for (const taskId of acknowledged) await operator.cancelTask(taskId)
  for (const taskId of acknowledged) await operator.deleteTask(taskId)
  await eventually('the disk has room again', async () => (await createBatch(5)) ?? true, patience)
  assert.equal(
    node.count('fatal', () => true),
    0,
  )
})
