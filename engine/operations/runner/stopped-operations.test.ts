// Tests stopping a bulk cancellation. A failure means that it continues, or reports fewer tasks
// than it cancelled (OPERATION-4).
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { hasEnded, type OperationMessage } from '#engine/catalog/operation-record'
import { until } from '#engine/testing/solo-raft-group'
import { ScheduleFixture } from '#engine/api/testing/schedule-fixture'

type Answer = { readonly operation: OperationMessage }

/** The filter no longer matches what the operation has cancelled. */
async function startCancelling(t: TestContext, options: object = {}) {
  const fixture = await ScheduleFixture.start(t)
  const task = { target: { worker: { handler: 'mail.send' } }, delay: { seconds: 3_600 } }
  await fixture.ask('TaskService/BatchCreateTasks', { tasks: Array(700).fill(task) })
  const filter = { states: ['TASK_STATE_PENDING'], target: 'mail.send' }
  const begun = await fixture.ask<Answer>('OperationService/BulkCancelTasks', { filter, options })
  const { operationId } = begun.operation
  const stop = async (): Promise<OperationMessage> =>
    (await fixture.ask<Answer>('OperationService/CancelOperation', { operationId })).operation
  return { fixture, operationId, stop }
}

async function cancelledCount(fixture: ScheduleFixture): Promise<string> {
  const filter = { states: ['TASK_STATE_CANCELLED'] }
  return (await fixture.ask<{ count: string }>('TaskService/CountTasks', { filter })).count
}

/** Holds the answer to the shard's second write, as a slow network would. */
function holdSecondPage({ shard: { local } }: ScheduleFixture) {
  const { promise: released, resolve: release } = Promise.withResolvers<void>()
  const { promise: reached, resolve: reach } = Promise.withResolvers<void>()
  const write = local.write.bind(local)
  let writeCount = 0
  local.write = async (...request) => {
    const answer = await write(...request)
    writeCount += 1
    if (writeCount === 2) reach()
    if (writeCount === 2) await released
    return answer
  }
  return { reached, release }
}

test('OPERATION-4: it is stopping until the page under way is counted, and begins no other', async (t) => {
  const { fixture, operationId, stop } = await startCancelling(t)
  const { reached, release } = holdSecondPage(fixture)
  fixture.operate()
  await reached
  const stopped = stop()
  await until(() => fixture.operation(operationId)?.stopping === true)
  assert.equal(fixture.operation(operationId)?.state, 'OPERATION_STATE_RUNNING')
  release()
  const end = { state: 'OPERATION_STATE_CANCELLED', succeededCount: '400', stopping: false }
  assert.partialDeepStrictEqual(await stopped, end)
  assert.equal(await cancelledCount(fixture), '400')
})

for (const [isStopped, count] of [
  [true, '400'],
  [false, '700'],
] as const) {
  test(`OPERATION-4: the next runner counts the page of one that died (${count})`, async (t) => {
    const { fixture, operationId, stop } = await startCancelling(t)
    const { reached } = holdSecondPage(fixture)
    fixture.operate()
    await reached
    const stopped = isStopped ? stop() : undefined
    await until(() => fixture.operation(operationId)?.stopping === isStopped)
    const next = await fixture.restart({ flush: true })
    next.operate()
    await until(() => hasEnded(next.operation(operationId) ?? assert.fail()))
    await stopped
    const end = { succeededCount: count, unchangedCount: '0' }
    assert.partialDeepStrictEqual(next.operation(operationId), end)
    assert.equal(await cancelledCount(next), count)
  })
}

test('OPERATION-4: a cancellation ends the wait between two pages', async (t) => {
  const { fixture, operationId, stop } = await startCancelling(t, { maxPerSecond: 0.02 })
  fixture.operate()
  await until(() => fixture.operation(operationId)?.succeededCount === '1')
  assert.partialDeepStrictEqual(await stop(), { state: 'OPERATION_STATE_CANCELLED' })
  assert.equal(await cancelledCount(fixture), '1')
})
