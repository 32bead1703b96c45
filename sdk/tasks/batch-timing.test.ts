// Tests when the client sends its batches. A failure means that splitting or delaying a batch
// changes what happens to its tasks. Ordered tasks overtake each other, or a caller drops good
// tasks because they were called invalid.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { status } from '@grpc/grpc-js'
import { SchedulerClient } from '../index.ts'
import { Refusal } from '../testing/fake-node.ts'
import { ScriptedCluster } from '../testing/scripted-cluster.ts'

const webhook = 'http://127.0.0.1:9/hook'

async function start(t: TestContext) {
  const cluster = await ScriptedCluster.start(1)
  const client = new SchedulerClient({
    endpoints: cluster.endpoints,
    deadlineMs: 120_000,
    attemptTimeoutMs: 60_000,
    retry: { delayMsFirst: 1, delayMsMax: 5 },
  })
  t.after(() => {
    client.close()
    cluster.stop()
  })
  await client.connect()
  return { cluster, client }
}

test('ordered tasks of one turn are created in order, also after a refusal', async (t) => {
  const { cluster, client } = await start(t)
  const created: unknown[][] = []
  cluster.on('BatchCreateTasks', ({ tasks = [] }) => {
    created.push(tasks.map(({ contentType }) => contentType))
    return { results: tasks.map(() => ({ taskId: 'made' })) }
  })
  cluster.script('BatchCreateTasks', () => {
    throw new Refusal(status.UNAVAILABLE, 'NO_LEADER', { tryAgain: 'yes' })
  })
  const types = Array.from({ length: 40 }, (_, i) => `text/n${i}`)
  await Promise.all(
    types.map((contentType) => client.submitTask({ webhook, contentType, orderingKey: 'k' })),
  )
  assert.deepEqual(created.splice(0).flat(), types)
  // Once they are answered, other calls travel as two halves again.
  await Promise.all(types.map(() => client.submitTask({ webhook })))
  assert.equal(created.length, 2)
})

test('a batch whose client is closed before it leaves may be tried again', async (t) => {
  const { client } = await start(t)
  const call = client.batchCreateTasks([{ webhook }])
  client.close()
  const [result] = await call
  assert.deepEqual([result?.error?.code, result?.error?.tryAgain], ['CLOSED', 'yes'])
})
