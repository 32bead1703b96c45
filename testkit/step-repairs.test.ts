// Tests what operators see of jobs with steps, and how bulk repairs treat them. A failure means
// that a repair charges a customer twice or ships an order unpaid, or that a job shows the wrong
// time of its wake-up.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { all, application, job, type Job, NonRetryableError } from '#sdk'
import { dayMs, startMs, startRecordingCluster } from './testing/recorded-cluster.ts'

async function working(t: TestContext, ...jobs: Job[]) {
  const cluster = await startRecordingCluster(t)
  await cluster.schedd.work(application({ name: 'shop', jobs }), { log() {}, onHandlerError() {} })
  return cluster
}

type Way = 'plain' | 'fallback' | 'refund' | 'replace' | 'nested' | 'group'

async function startShop(t: TestContext, ...ways: Way[]) {
  const shop = { isDown: true, effects: [] as string[] }
  const did = (effect: string) => (): void => void shop.effects.push(effect)
  const card = job('card', {
    run(way: Way) {
      if (shop.isDown) throw new NonRetryableError('the provider is down')
      shop.effects.push(`card ${way}`)
    },
  })
  const cards = job('cards', { run: (way: Way, { start }) => start(all([card.with(way)])) })
  const order: Job<'order', Way, void, unknown, Way> = job('order', {
    async run(way: Way, { step }): Promise<void> {
      if (way === 'nested') return await step.call('order', order.with('refund'))
      try {
        await step.call<unknown>('card', way === 'group' ? cards.with(way) : card.with(way))
      } catch (error) {
        if (way === 'plain') throw error
        await step.run('otherwise', () => {})
        if (way === 'refund') throw error
        if (way === 'replace') throw new NonRetryableError('no payment')
      }
      if (way === 'plain') await step.run('ship', did('ship'))
    },
  })
  const { client, clock } = await working(t, card, cards, order)
  for (const way of ways) await order.enqueue(way, { id: way })
  await clock.advance('1m')
  /** Returns the operation's count with its notes, and the effects that followed. */
  const repair = async (method: 'RedriveDeadLetters' | 'BulkRerunTasks', request: object = {}) => {
    const states = method === 'BulkRerunTasks' ? (['TASK_STATE_FAILED'] as const) : []
    const { operation } = await client.call(method, { filter: { states: [...states] }, ...request })
    await clock.advance('1m')
    const { succeededCount, notes } = await client.operations.get(operation?.operationId ?? '')
    const told = notes.filter(({ code }) => !/REDRIVEN|DEPENDENCY/.test(code))
    const counts = [succeededCount, ...told.map(({ count, code }) => `${count} ${code}`).sort()]
    return [counts.join(', '), shop.effects.splice(0).sort().join(', ')]
  }
  return { shop, client, clock, repair }
}

for (const method of ['RedriveDeadLetters', 'BulkRerunTasks'] as const) {
  test(`STEP-11: ${method} runs a call once, and only if its caller needs it`, async (t) => {
    const { shop, client, repair } = await startShop(t, 'plain', 'fallback', 'group')
    shop.isDown = false
    const [counts, effects] = await repair(method)
    assert.equal(effects, 'card plain, ship')
    assert.match(counts ?? '', /^1, 1 CALLER_RUNS_AGAIN, [23] CALLER_MOVED_ON$/)
    const steps = await client.getTaskSteps('fallback')
    const taskId = steps.find(({ name }) => name === 'card')?.taskId ?? ''
    assert.ok((await client.call('GetDeadLetter', { taskId })).deadLetter?.callerMovedOn)
    await client.retryTask(taskId, { force: true })
    await client.waitTask(taskId)
    assert.deepEqual(shop.effects, ['card fallback'])
  })

  test(`STEP-12: ${method} leaves out jobs that may have compensated, unless forced`, async (t) => {
    const { shop, repair } = await startShop(t, 'plain', 'refund', 'nested', 'replace')
    const warned =
      '4, 1 CALLER_MOVED_ON, 1 FAILURE_STAYS, 3 MAY_HAVE_COMPENSATED, 4 CALLER_RUNS_AGAIN'
    // The second round shows that a job is still known to have compensated after it fails again.
    for (let round = 0; round < 2; round += 1)
      assert.deepEqual(await repair(method, { force: true }), [warned, ''])
    shop.isDown = false
    assert.deepEqual(await repair(method), [
      '1, 1 CALLER_RUNS_AGAIN, 3 CALLER_MOVED_ON, 4 COMPENSATED',
      'card plain, ship',
    ])
  })
}

test('the client passes skipCompensated on to a redrive and to a rerun', async (t) => {
  const { client, clock } = await startShop(t, 'refund')
  const options = { dryRun: true, force: true, skipCompensated: true }
  const redrive = await client.queues.redriveAll({}, options)
  const rerun = await client.operations.rerunTasks({}, options)
  await clock.advance('1m')
  for (const { operationId } of [redrive, rerun]) {
    const { notes } = await client.operations.get(operationId)
    assert.ok(notes.some(({ code }) => code === 'COMPENSATED'))
  }
})

test('STEP-11: with new keys only the caller runs, but a new policy reaches its call', async (t) => {
  const { shop, client, repair } = await startShop(t, 'plain')
  const overrides = { attemptTimeout: { seconds: 77 } }
  assert.deepEqual(await repair('RedriveDeadLetters', { overrides }), ['2', ''])
  const taskId = (await client.getTaskSteps('plain'))[0]?.taskId ?? ''
  assert.equal((await client.call('GetTask', { taskId })).task?.attemptTimeout?.seconds, '77')
  shop.isDown = false
  assert.deepEqual(await repair('RedriveDeadLetters', { overrides: { newIdempotencyKey: true } }), [
    '1, 1 CALLER_RUNS_AGAIN',
    'card plain, ship',
  ])
})

test('a job that sleeps after a race says when that sleep ends', async (t) => {
  const until = new Date(startMs + 14 * dayMs)
  const ask = job('ask', {
    async run(_: void, { step }) {
      await Promise.race([step.sleep('short', '1m'), step.sleep('patience', '1h')])
      await step.sleep('rest', until)
    },
  })
  const { client, clock } = await working(t, ask)
  const { id } = await ask.enqueue()
  await clock.advance('2m')
  assert.deepEqual((await client.getTask(id)).steps?.sleepEndTime, until)
})

test('a step that was a generator function runs after its repair and a redrive', async (t) => {
  const effects: string[] = []
  let send: () => unknown = async function* () {
    yield effects.push('sent')
  }
  const mail = job('mail', {
    async run(_: void, { step }) {
      await step.run('send', send)
    },
  })
  const { client, clock } = await working(t, mail)
  const { id } = await mail.enqueue()
  await clock.advance('1m')
  const { state, lastError } = await client.getTask(id)
  send = () => effects.push('sent')
  await client.retryTask(id)
  await clock.advance('1m')
  const { state: repaired } = await client.getTask(id)
  assert.deepEqual([state, repaired, effects], ['FAILED', 'COMPLETED', ['sent']])
  assert.match(lastError?.message ?? '', /send is invalid: its function is a generator function/)
})
