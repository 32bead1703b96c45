// Writes to a tiny disk faster than its node can notice. "Disk space" in docs/operate/runbooks.md
// states this known fault. If the node refuses the work in time, correct that page and this test.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { clientFor, clusterFor, within } from '#test-cluster/rig/cluster-fixture'
import { mountDisk } from '#test-cluster/rig/small-disk'

const diskMib = 16
/** A node keeps an eighth of its disk as a margin, so it still accepts work with this much. */
const freeBytes = 2.75 * 2 ** 20
/** These tasks go in one request, so no check of the disk can come between them. */
const largeBatch = { count: 19, payloadBytes: 200_000 }
const later = { worker: { handler: 'work' }, delayMs: 86_400_000 }

test('known fault: a fast producer stops a node with a small disk, which loses nothing', async (t) => {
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
  /** Returns whether the node has accepted the whole batch. */
  const createBatch = async ({ count, payloadBytes }: typeof largeBatch): Promise<boolean> => {
    const tasks = Array.from({ length: count }, () => ({
      ...later,
      payload: randomBytes(payloadBytes),
    }))
    const accepted = (await producer.batchCreateTasks(tasks)).filter(({ error }) => !error)
    acknowledged.push(...accepted.map(({ taskId }) => taskId))
    return accepted.length === tasks.length
  }
  assert.ok(await createBatch({ count: 50, payloadBytes: 100 }))

  const { bavail, bsize } = statfsSync(disk)
  writeFileSync(join(disk, 'ballast'), Buffer.alloc(bavail * bsize - freeBytes))
  await createBatch(largeBatch)
  const fatal = await within(60_000, 'the stop of the node', node.event('fatal'))
  assert.match(String(fatal['error']), /no space left|disk is full/i)
  assert.equal(await node.ended(), 1)

  execFileSync('mount', ['-o', 'remount,size=512m', disk])
  await cluster.restart(1)
  const reader = clientFor(t, cluster)
  for (const taskId of acknowledged) assert.equal((await reader.getTask(taskId)).taskId, taskId)
})
