// Tests building the index of creation order, which 0.3.0 lacked. A failure means that an upgrade
// with many tasks never gets them listed newest first, or gets a list that leaves some out.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import test from 'node:test'
import type { SchedulerClient } from '#sdk'
import { clientFor, clusterFor, eventually, within } from '../rig/cluster-fixture.ts'
import { browserFor, open } from '../interfaces/dashboard/tab.ts'
import { orSkip } from '../rig/servers/missing-tool.ts'
import { findRelease, unpackReleased } from './released-program.ts'

/** This is more tasks than a cluster sorts without an index. */
const thousands = 22
const deadlineMs = 120_000
const refusal = /has no index yet/

test('tasks of 0.3.0 are listed newest first after the migration and a kill -9', {
  timeout: 280_000,
}, async (t) => {
  const released = await orSkip(t, unpackReleased(findRelease('0.3.0')))
  if (released === undefined) return
  let program = released
  const cluster = await clusterFor(t, {
    nodes: 1,
    shards: 2,
    of: () => ({ program: () => program }),
  })
  await cluster.start()
  const client = clientFor(t, cluster)
  for (let batch = 0; batch < thousands; batch += 1) await createBatch(client, batch)
  await client.cancelTask('0-0')
  const restart = async (): Promise<void> => {
    await cluster.killAll()
    await cluster.start()
  }

  program = join(import.meta.dirname, '../..')
  await restart()
  await createBatch(client, thousands)
  await restart()
  const ids = await eventually('the index is built', () => newestIds(client).catch(refused), {
    timeoutMs: deadlineMs,
    everyMs: 500,
  })
  assert.equal(new Set(ids).size, (thousands + 1) * 1_000)
  const isInPlace = (id: string, at: number): boolean =>
    id.startsWith(`${thousands - Math.floor(at / 1_000)}-`)
  assert.ok(ids.every(isInPlace), 'batch follows batch, each task once')
  const browser = await browserFor(t)
  const page = browser && (await open(t, browser, cluster.nodes[0]?.admin ?? ''))
  await page?.goto('/#/default/tasks')
  await page?.getByText('Newest first. See also').waitFor()
  await page
    ?.locator('tbody tr')
    .first()
    .getByRole('link', { name: ids[0] ?? '' })
    .waitFor()
  await page?.goto('about:blank')

  // 0.3.0 would not maintain the index. It must stop rather than serve a part of it.
  program = released
  await cluster.killAll()
  cluster.process(1).start()
  assert.notEqual(await within(deadlineMs, 'the end of 0.3.0', cluster.process(1).ended()), 0)
  // It fails on the catalog first, if that has been flushed since the migration.
  assert.match(cluster.process(1).lastLines(), /records is not iterable|the state has format \d/)
  program = join(import.meta.dirname, '../..')
  await restart()
  assert.deepEqual(await newestIds(client), ids)
})

async function createBatch(client: SchedulerClient, batch: number): Promise<void> {
  const inputs = Array.from({ length: 1_000 }, (_, at) => {
    return { taskId: `${batch}-${at}`, worker: {}, delayMs: 86_400_000 }
  })
  const results = await client.batchCreateTasks(inputs, { deadlineMs })
  assert.deepEqual(
    results.flatMap(({ error }) => error ?? []),
    [],
  )
}

async function newestIds(client: SchedulerClient): Promise<string[]> {
  const ids: string[] = []
  const options = { orderBy: 'create_time desc', pageSize: 1_000, deadlineMs } as const
  for await (const { taskId } of client.tasks(options)) ids.push(taskId)
  return ids
}

function refused(error: Error): string {
  assert.match(error.message, refusal)
  return error.message
}
