// Tests the repeated pages of a rerun. A failure means that a failover runs a task once too often.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { BegunPage, OperationRequest } from '#engine/catalog/operation-record'
import type { MessageOutputs } from '#proto'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'
import { rerunStep } from './rerun-step.ts'

const options = { operationId: 'op-1', onlyCounts: false, limit: 10, timeoutMs: 5_000 }
const buildRequest = (details: object): OperationRequest => ({
  kind: 'OPERATION_KIND_RERUN_TASKS',
  namespace: 'default',
  details: { filter: {}, policy: new Uint8Array(0), ...details },
  dryRun: false,
  maxAffected: 0,
  maxPerSecond: 0,
})

async function startWithTwoEnded(t: TestContext) {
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
  return { fixture, listCopies, step: rerunStep(fixture.context) }
}

test('RERUN-3: copies from before feature level 14 supersede their originals too', async (t) => {
  const { fixture, listCopies, step } = await startWithTwoEnded(t)
  const filter = { states: ['CANCELLED'] }
  await step(buildRequest({ filter }), '', options)
  await fixture.ask('TaskService/CancelTask', { taskId: (await listCopies())[0] })
  const rerun = async (operationId: string, details: object): Promise<unknown[]> => {
    const request = buildRequest({ filter, linksCopies: true, ...details })
    const { succeeded, notes = [] } = await step(request, '', { ...options, operationId })
    return [succeeded, ...notes.map(({ code, count }) => `${count} ${code}`)]
  }
  assert.deepEqual(await rerun('op-2', { unlinkedReruns: ['op-1'] }), [
    1,
    '1 NEWER_COPY',
    '1 COPY_UNFINISHED',
  ])
  // The new copy has linked both older tasks, which no longer need the first operation's record.
  assert.deepEqual(await rerun('op-3', { filter: { ...filter, idPrefix: 'a' } }), [
    0,
    '2 COPY_UNFINISHED',
  ])
})

for (const linksCopies of [true, false]) {
  test(`RERUN-1: a repeated page does not bring back a removed copy, ${linksCopies ? 'linked' : 'unlinked'}`, async (t) => {
    const { fixture, listCopies, step } = await startWithTwoEnded(t)
    const request = buildRequest({ linksCopies })
    let begun: BegunPage | undefined
    await step(request, '', { ...options, begin: async (page) => void (begun = page) })
    const [removed, kept] = await listCopies()
    // Like retention, this deletion does not itself remember the creation.
    const forgetful = { expectedVersion: 0, requestHash: 0, memoryMs: 0, creationMemoryMs: 0 }
    await fixture.apply({
      type: 'DeleteTask',
      key: `default/${removed}`,
      force: true,
      ...forgetful,
    })
    await fixture.ask('TaskService/DeleteTask', { taskId: 'b' })
    const { succeeded, failures } = await step(request, '', { ...options, begun })
    assert.deepEqual([succeeded, failures, await listCopies()], [2, [], [kept]])
    // The operation's own copy is not selected, even without its original (RERUN-2).
    await step(request, '', options)
    assert.deepEqual(await listCopies(), [kept])
  })
}
