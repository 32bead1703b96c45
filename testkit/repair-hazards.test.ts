// Tests that every kind of repair refuses what is known to be harmful, that its dry run says the
// same, and that `force` overrides it. A failure means that a refunded order is shipped, that a
// customer is charged twice, or that an operator cannot repair a task at all.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { application, job, NonRetryableError } from '#sdk'
import { dayMs, startRecordingCluster } from './testing/recorded-cluster.ts'

/** A job process that dies is reported under this name, so the shard cannot tell the two apart. */
class ProcessCrashed extends Error {
  override readonly name = 'ProcessCrashed'
}

async function startShop(t: TestContext) {
  const { client, clock, schedd } = await startRecordingCluster(t)
  const shop = { isDown: true }
  const ship = (): void => {
    if (shop.isDown) throw new NonRetryableError('the carrier is down')
  }
  const retry = { attempts: 1 }
  await client.queues.update('default', { deadLetters: { retentionMs: 30 * dayMs } })
  const jobs = {
    plain: job('plain', { run: ship }),
    refunded: job('refunded', {
      async run(_: void, { step }) {
        await step.run('ship', ship).catch(async (error: unknown) => {
          await step.run('refund', () => {})
          throw error
        })
      },
    }),
    diedInRefund: job('diedInRefund', {
      retry,
      async run(_: void, { step }) {
        await step.run('ship', ship).catch(() => Promise.reject(new ProcessCrashed('killed')))
      },
    }),
    unknown: job('unknown', {
      retry,
      async run(_: void, { step }) {
        await step.run('reserve', () => {})
        await step.sleep('rest', '1s')
        if (shop.isDown) throw new ProcessCrashed('killed')
      },
    }),
    /** Loses an attempt, but gets past that with a later step. */
    recovered: job('recovered', {
      async run(_: void, { step, attemptNumber }) {
        if (attemptNumber === 1) throw new ProcessCrashed('killed')
        await step.run('charge', () => {})
        ship()
      },
    }),
  }
  const caller = job('caller', {
    async run(name: 'unknown' | 'plain', { step }): Promise<void> {
      await step.call('call', jobs[name].with()).catch(async (error: unknown) => {
        if (name === 'unknown') throw error
        await step.run('pay otherwise', () => {})
      })
    },
  })
  const app = application({ name: 'shop', jobs: [...Object.values(jobs), caller] })
  await schedd.work(app, { log() {}, onHandlerError() {} })
  const hazardOf = async (taskId: string) => (await client.getDeadLetter(taskId)).hazard
  return { client, clock, shop, jobs, caller, hazardOf }
}

test('HAZARD-1: a repair by id is refused with the words of its dry run, until it is forced', async (t) => {
  const { client, clock, shop, jobs, hazardOf } = await startShop(t)
  const methods = ['RetryTask', 'RedriveDeadLetter', 'RerunTask'] as const
  const codes = {
    refunded: 'COMPENSATED',
    diedInRefund: 'COMPENSATED',
    unknown: 'OUTCOME_FORGOTTEN',
  }
  const names = Object.keys(codes) as (keyof typeof codes)[]
  for (const name of names)
    for (const way of [...methods, 'afresh'])
      await jobs[name].enqueue(undefined, { id: name + way })
  await clock.advance('1m')
  await clock.advance('10d')
  shop.isDown = false
  for (const name of names) {
    for (const method of methods) {
      const taskId = name + method
      const [hazard, { etag }] = [await hazardOf(taskId), await client.getTask(taskId)]
      assert.equal(hazard?.code, codes[name])
      const refusal = { code: 'REPAIR_REFUSED', message: hazard.message }
      await assert.rejects(client.call(method, { taskId }), refusal)
      await assert.rejects(client.call('RerunTask', { taskId, validateOnly: true }), refusal)
      assert.equal((await client.getTask(taskId)).etag, etag)
      await client.call(method, { taskId, force: true })
    }
    await client.redriveDeadLetter(`${name}afresh`, { newIdempotencyKey: true })
  }
  await clock.advance('1m')
  assert.equal((await client.countTasks({ states: ['COMPLETED'] })).count, 12)
})

test('HAZARD-1: a bulk repair lists what it leaves out, and age alone leaves out nothing', async (t) => {
  const { client, clock, shop, jobs, caller, hazardOf } = await startShop(t)
  for (const [id, one] of Object.entries(jobs)) await one.enqueue(undefined, { id })
  await caller.enqueue('unknown', { id: 'caller' })
  await clock.advance('1h')
  await clock.advance('9d')
  assert.equal(await hazardOf('unknown'), undefined)
  const at = new Date(clock.now().getTime() + dayMs)
  await assert.rejects(client.retryTask('unknown', { at }), /only ten days/)
  await clock.advance('1d')
  assert.equal((await hazardOf('caller'))?.code, 'OUTCOME_FORGOTTEN')
  shop.isDown = false
  const redrive = async (options: object): Promise<string[]> => {
    const begun = client.queues.redriveAll({}, options)
    await clock.advance('1m')
    const { operationId } = await begun
    await clock.advance('1m')
    const { succeededCount, notes } = await client.operations.get(operationId)
    const listed = notes.flatMap(({ code, taskIds = [] }) =>
      taskIds.map((id) => `${code} ${id.startsWith('caller') && id !== 'caller' ? 'call' : id}`),
    )
    return [String(succeededCount), ...listed.sort()]
  }
  const compensated = ['COMPENSATED diedInRefund', 'COMPENSATED refunded']
  const forgotten = ['call', 'caller', 'unknown'].map((id) => `OUTCOME_FORGOTTEN ${id}`)
  for (const dryRun of [true, false])
    assert.deepEqual(await redrive({ dryRun }), ['2', ...compensated, ...forgotten])
  assert.deepEqual(await redrive({ force: true, skipCompensated: true }), ['2', ...compensated])
  assert.deepEqual(await redrive({ force: true }), ['2'])
})

test('HAZARD-1: work that a copy or a caller has done needs force, even with a new key', async (t) => {
  const { client, clock, shop, jobs, caller } = await startShop(t)
  const handle = await jobs.plain.enqueue(undefined, { id: 'plain' })
  await caller.enqueue('plain', { id: 'caller' })
  await clock.advance('1m')
  shop.isDown = false
  await client.queues.pause('default')
  const copy = await handle.runAgain()
  await assert.rejects(handle.runAgain(), /is doing its work/)
  await client.queues.resume('default')
  await clock.advance('1m')
  await assert.rejects(handle.retry(), /has done its work.*--force/)
  const called = (await client.getTaskSteps('caller'))[0]?.taskId ?? ''
  for (const id of ['plain', called]) {
    const redriven = client.redriveDeadLetter(id, { newIdempotencyKey: true })
    await assert.rejects(redriven, { code: 'REPAIR_REFUSED' })
  }
  await handle.retry({ force: true })
  // Whoever reruns a completed task asks for the repeat.
  await copy.runAgain()
})

test("HAZARD-1: a failed call needs force once its caller's record has expired", async (t) => {
  const { client, clock, caller } = await startShop(t)
  await caller.enqueue('plain', { id: 'caller' })
  await clock.advance('1m')
  const called = (await client.getTaskSteps('caller'))[0]?.taskId ?? ''
  await clock.advance('9d')
  await assert.rejects(client.getTask('caller'), { code: 'TASK_NOT_FOUND' })
  await assert.rejects(client.retryTask(called), { code: 'REPAIR_REFUSED' })
  await client.retryTask(called, { force: true })
})

test('HAZARD-1: the redrive of its caller does not repeat a cancelled dead letter', async (t) => {
  const { client, clock, shop, caller, hazardOf } = await startShop(t)
  await caller.enqueue('unknown', { id: 'caller' })
  await clock.advance('1m')
  await client.cancelTask((await client.getTaskSteps('caller'))[0]?.taskId ?? '')
  shop.isDown = false
  await client.call('RedriveDeadLetters', { filter: {} })
  await client.call('BulkRerunTasks', { filter: {} })
  await clock.advance('1m')
  assert.deepEqual((await client.countTasks({})).byState, { FAILED: 1, CANCELLED: 1 })
  assert.equal((await hazardOf('caller'))?.code, 'CALL_CANCELLED')
  await assert.rejects(client.retryTask('caller'), { code: 'REPAIR_REFUSED' })
  await client.call('RedriveDeadLetters', { filter: {}, force: true })
  await clock.advance('1m')
  assert.equal((await client.getTask('caller')).state, 'COMPLETED')
})
