// Tests how the steps of a job meet the rest of the product: the clock, limits, edits, reruns and
// reports. The conformance suite and test-cluster/features/steps test the steps themselves.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { application, type Job, job, NonRetryableError, Snooze } from '#sdk'
import { memoryStore } from '#sdk/receiver'
import { dayMs, startMs, startRecordingCluster } from './testing/recorded-cluster.ts'

async function working(t: TestContext, ...jobs: Job[]) {
  const cluster = await startRecordingCluster(t, { shards: 2 })
  const app = application({ name: 'shop', jobs, queues: { single: { limit: { concurrency: 1 } } } })
  await cluster.schedd.work(app, { concurrency: 1, log() {}, onHandlerError() {} })
  return cluster
}

test('a waiting job holds no slot and no limit, and outlasts its maximum age', async (t) => {
  const options = { queue: 'single', retry: { maxAge: '1h' } }
  const bill = job('bill', { ...options, run: (): number => clock.now().getTime() })
  const trial = job('trial', {
    ...options,
    async run(_: void, { step }): Promise<number> {
      const began: string = await step.run('begin', () => clock.now())
      await step.sleep('trial', '14d')
      return ((await step.call('bill', bill.with())) - Date.parse(began)) / dayMs
    },
  })
  const { clock, client } = await working(t, bill, trial)
  const punctual = await trial.enqueue()
  await clock.advance('1d')
  const held = await trial.enqueue()
  assert.match(
    JSON.stringify(await client.explainTask(punctual.id)),
    /trial.* sleeps until 2030-01-15/,
  )
  await clock.advance('13d')
  assert.equal((await client.getTask(punctual.id)).state, 'COMPLETED')
  assert.equal(await punctual.result(), 14)
  await client.queues.pause('single')
  await clock.advance('3d')
  await client.queues.resume('single')
  await clock.advance('1m')
  assert.equal(Math.round(await held.result()), 16)
})

test('the timers of steps follow real time under fake timers', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  let passCount = 0
  const ask = job('ask', {
    async run(_: void, { step }) {
      // The later passes wait for this outcome in vain, as after a deploy that has removed it.
      const removed = passCount++ === 0 ? ['removed'] : []
      await Promise.all(['a', 'b'].map((name) => step.run(name, () => name)))
      await Promise.all([...removed, 'c'].map((name) => step.run(name, () => name)))
      const answer = step.waitFor('answer', { timeout: '3d' }).then(() => 'timed out')
      await Promise.race([answer, step.sleep('reminder', '1d')])
      return await answer
    },
  })
  const { clock } = await working(t, ask)
  const handle = await ask.enqueue()
  await clock.advance('4d')
  assert.equal(passCount, 3)
  assert.equal(await handle.result(), 'timed out')
})

test('a new step refuses an option that it does not know, and a stored one goes on', async (t) => {
  const mail = job('mail', { run() {} })
  let more: object = {}
  const order = job('order', {
    run: (isMail: boolean, { step }): Promise<unknown> =>
      isMail
        ? step.enqueue('mail', mail.with(), more)
        : step.waitFor('approval', { timeout: '1h', ...more }),
  })
  const { clock, client } = await working(t, mail, order)
  const waiting = await order.enqueue(false)
  await clock.advance('1m')
  const mistakes = [
    [false, { shema: {} }, /does not know shema.*Instead of shema, write schema/],
    [false, { event: 'a', if: 'b' }, /Inngest's event: .*handle\.signal.*Inngest's if: .*choose/],
    [true, { if_exists: 'keep' }, /Instead of if_exists, write ifExists/],
  ] as const
  for (const [isMail, options, message] of mistakes) {
    more = options
    const handle = await order.enqueue(isMail)
    await assert.rejects(handle.result(), message)
    assert.deepEqual(await client.getTaskSteps(handle.id), [])
  }
  await waiting.signal('approval', 'yes')
  assert.equal(await waiting.result(), 'yes')
})

test('a batch that takes a step fails at once, and is told why', async (t) => {
  const mail = job('mail', {
    batch: { size: 1, wait: '1s' },
    runBatch: (items) => Promise.all(items.map(({ context }) => context.step.sleep('rest', '1s'))),
  })
  const { clock, client } = await working(t, mail)
  const { id } = await mail.enqueue()
  await clock.advance('1m')
  const { state, lastError } = await client.getTask(id)
  assert.equal(state, 'FAILED')
  assert.match(lastError?.message ?? '', /step rest .* runBatch and onFailure have no steps/)
})

test('a step that fails until the maximum age can be caught', async (t) => {
  const pay = job('pay', {
    retry: { maxAge: '1h', minBackoff: '20m', maxBackoff: '20m' },
    run: (_: void, { step }) => step.run('charge', () => assert.fail('declined')).catch(String),
  })
  const { clock } = await working(t, pay)
  const handle = await pay.enqueue()
  await clock.advance('2h')
  assert.equal(await handle.result(), 'StepFailed: the step charge has failed: declined')
})

test("a dead letter has the stack of its step's permanent error", async (t) => {
  function computeTotal(): never {
    throw new TypeError('no lines')
  }
  const bill = job('bill', { retryOn: [], run: (_: void, { step }) => step.run('a', computeTotal) })
  const { client } = await working(t, bill)
  const handle = await bill.enqueue()
  await assert.rejects(handle.result())
  const error = (await client.getDeadLetter(handle.id)).attempts[0]?.error
  assert.match(error?.stack ?? '', /^StepFailed.*TypeError: no lines\s+at computeTotal/s)
})

test('parallel steps are stored together, and the first to end stays the winner', async (t) => {
  const winners: string[] = []
  const names = ['a', 'b', 'c']
  const ask = job('ask', {
    async run(_: void, { step }) {
      winners.push(await Promise.race(names.map((name) => step.run(name, () => name))))
      await step.sleep('rest', '1m')
    },
  })
  const { clock, client } = await working(t, ask)
  // The network holds the first outcome back until the last one is stored.
  const overtaken = Promise.withResolvers<boolean>()
  const call = client.call.bind(client)
  let wasOvertaken = false
  t.mock.method(client, 'call', async (...[method, request, options]: Parameters<typeof call>) => {
    const name = method === 'SaveStep' && (request as { readonly name: string }).name
    if (name === 'a')
      wasOvertaken = await Promise.race([overtaken.promise, sleep(20_000, false, { ref: false })])
    const answer = await call(method, request, options)
    if (name === 'c') overtaken.resolve(true)
    return answer
  })
  await ask.enqueue()
  await clock.advance('2m')
  assert.deepEqual({ wasOvertaken, winners }, { wasOvertaken: true, winners: ['a', 'a'] })
})

test('a rerun keeps the steps of a failed job, and only a new key drops them', async (t) => {
  const charges: string[] = []
  const order = job('order', {
    async run({ item }: { item: string }, { step }) {
      await step.run('charge', ({ idempotencyKey }) => charges.push(idempotencyKey))
      if (item === 'gone') throw new NonRetryableError('sold out')
    },
  })
  const { client } = await working(t, order)
  const handle = await order.enqueue({ item: 'gone' })
  await assert.rejects(handle.result())
  await client.call('RerunTask', { taskId: handle.id })
  await assert.rejects(handle.result(), { attemptCount: 2 })
  const redrive = (newIdempotencyKey: boolean) => {
    const overrides = {
      overridePayload: true,
      payload: Buffer.from('{"item":"tea"}'),
      newIdempotencyKey,
    }
    return client.call('RedriveDeadLetter', { taskId: handle.id, overrides })
  }
  await assert.rejects(redrive(false), { code: 'STEP_REFUSED', message: /--new-key/ })
  assert.equal(charges.length, 1)
  await redrive(true)
  await handle.result()
  assert.equal(new Set(charges).size, 2)
})

test('what excludes a step is named before the step runs', async (t) => {
  const work = t.mock.fn(() => {})
  const once = job('once', { once: memoryStore(), run: (_: void, { step }) => step.run('a', work) })
  const nap = job('nap', { run: (_: void, { step }) => step.sleep('a', '1h') })
  const many = job('many', {
    run: (_: void, { step }) =>
      Promise.all(Array.from({ length: 1_001 }, (_, at) => step.run(`${at}`, work))),
  })
  await working(t, once, nap, many)
  await assert.rejects((await once.enqueue()).result(), /a job with once has no steps/)
  await assert.rejects(
    (await nap.enqueue(undefined, { orderingKey: 'k' })).result(),
    /ordering key/,
  )
  await assert.rejects((await many.enqueue()).result(), /at most 1000 steps/)
  assert.equal(work.mock.callCount(), 1_000)
})

test('snoozed and sleeping jobs are not reported as failed, even after an earlier failure', async (t) => {
  const wait = job('wait', {
    retry: { minBackoff: '1s', maxBackoff: '1s' },
    async run({ how }: { how: string }, { step, attemptNumber }) {
      if (attemptNumber === 1 || how === 'fail') throw new Error('down')
      if (how === 'snooze') throw new Snooze('14d')
      await step.sleep('trial', new Date(startMs + 14 * dayMs))
    },
  })
  const { client, clock } = await working(t, wait)
  const [snoozer] = await wait.enqueueMany(['snooze', 'sleep', 'fail'].map((how) => ({ how })))
  await clock.advance('15s')
  assert.partialDeepStrictEqual(await client.queues.stats('default'), {
    retryingCount: 3,
    snoozedCount: 2,
  })
  assert.match(
    JSON.stringify(await client.call('ListProblems', {})),
    /1 task of queue default failed/,
  )
  const { groups } = await client.call('CountFailures', {})
  assert.deepEqual(
    groups.map(({ retryingCount }) => retryingCount),
    ['1'],
  )
  await snoozer?.cancel()
  assert.equal((await client.queues.stats('default')).snoozedCount, 1)
})
