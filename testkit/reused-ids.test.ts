// Tests that our receiver tells a new webhook from a repeat once the cluster has forgotten its id
// (RECEIVER-15). A failure means that work is done twice, or is reported as done and never was.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { SchedulerClient } from '#sdk'
import { createReceiver, memoryStore } from '#sdk/receiver'
import { app, startRecordingCluster } from './testing/recorded-cluster.ts'

const task = { webhook: app, retentionMs: 60_000, delayMs: 1_000 }

type Create = (client: SchedulerClient, requestId: string) => Promise<unknown>

const creations: Readonly<Record<string, Create>> = {
  'an id that the client derives': (client, requestId) => client.createTask(task, { requestId }),
  'an id of its own': (client, requestId) =>
    client.createTask({ ...task, taskId: 'a' }, { requestId }),
  'more updates than a record remembers': async (client, requestId) => {
    await client.createTask({ ...task, taskId: 'a' }, { requestId })
    for (let priority = 1; priority <= 9; priority++) await client.updateTask('a', { priority })
  },
  'a replacement': async (client, requestId) => {
    await client.createTask({ ...task, taskId: 'a' })
    await client.createTask({ ...task, taskId: 'a', ifExists: 'REPLACE' }, { requestId })
  },
  'a replacement of a cancelled task': async (client, requestId) => {
    await client.createTask({ ...task, taskId: 'a' })
    await client.cancelTask('a')
    await client.createTask({ ...task, taskId: 'a', ifExists: 'REPLACE' }, { requestId })
  },
  'a group, whose child has no request of its own': (client, requestId) =>
    client.groups.create(
      { task: { ...task, taskId: 'a' }, children: [{ name: 'child', task }] },
      { requestId },
    ),
}

for (const [name, create] of Object.entries(creations)) {
  test(`a webhook runs once for each request, with ${name}`, async (t) => {
    const { schedd, client, clock } = await startRecordingCluster(t)
    let count = 0
    const handle = (): void => void count++
    await schedd.handle(
      app,
      createReceiver({ secrets: 'UNSIGNED', store: memoryStore(), handle }).fetch,
    )
    const counts: number[] = []
    for (const letter of 'AAB') {
      count = 0
      await create(client, `sdk-${letter.repeat(26)}`)
      await clock.advance('2d')
      counts.push(count)
    }
    const [first] = counts
    assert.deepEqual(counts, [first || 'some', 0, first])
  })
}
