// Tests the repeated pages of a rerun. A failure means that a failover runs a task once too often.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { BegunPage, OperationRequest } from '#engine/catalog/operation-record'
import type { MessageOutputs } from '#proto'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'
import { rerunStep } from './rerun-step.ts'

test('RERUN-1: a repeated page does not bring back a copy that has been removed', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  for (const taskId of ['a', 'b']) {
    await fixture.ask('TaskService/CreateTask', { task: { taskId, target: { worker: {} } } })
    await fixture.ask('TaskService/CancelTask', { taskId })
  }
  const listCopies = async (): Promise<string[]> => {
    const filter = { labelSelector: 'schedd/rerun' }
    const page = await fixture.ask<MessageOutputs['ListTasksResponse']>('TaskService/ListTasks', {
      filter,
    })
    return page.tasks.map(({ taskId }) => taskId)
  }
  const request: OperationRequest = {
    kind: 'OPERATION_KIND_RERUN_TASKS',
    namespace: 'default',
    details: { filter: {}, policy: new Uint8Array(0) },
    dryRun: false,
    maxAffected: 0,
    maxPerSecond: 0,
  }
  const options = { operationId: 'op-1', onlyCounts: false, limit: 10, timeoutMs: 5_000 }
  const step = rerunStep(fixture.context)
  let begun: BegunPage | undefined
  await step(request, '', { ...options, begin: async (page) => void (begun = page) })
  const [removed, kept] = await listCopies()
  // Like retention, this deletion does not itself remember the creation.
  const forgetful = { expectedVersion: 0, requestHash: 0, memoryMs: 0, creationMemoryMs: 0 }
  await fixture.apply({ type: 'DeleteTask', key: `default/${removed}`, force: true, ...forgetful })
  await fixture.ask('TaskService/DeleteTask', { taskId: 'b' })
  const { succeeded, failures } = await step(request, '', { ...options, begun })
  assert.deepEqual([succeeded, failures, await listCopies()], [2, [], [kept]])
  // The operation's own copy is not selected, even without its original (RERUN-2).
  await step(request, '', options)
  assert.deepEqual(await listCopies(), [kept])
})
