// Tests how signals meet the rest of the product: sleeps, pauses, edits, repairs, limits and
// filters. The model in test-cluster/features/steps tests them under faults, and in every client.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { z } from 'zod'
import { application, chain, type Job, job, NonRetryableError } from '#sdk'
import { dayMs, startMs, startRecordingCluster } from './testing/recorded-cluster.ts'

const schema = z.object({ by: z.string() })
const ada = { by: 'ada' }

async function working(t: TestContext, ...jobs: Job[]) {
  const cluster = await startRecordingCluster(t, { shards: 2 })
  await cluster.schedd.work(application({ name: 'shop', jobs }), { log() {}, onHandlerError() {} })
  const listSteps = async (id: string): Promise<string> =>
    (await cluster.client.getTaskSteps(id)).map(({ name, state }) => `${name} ${state}`).join(', ')
  return { ...cluster, listSteps }
}

/** With the input `broken`, the job fails before its wait until it has been redriven. */
const defineReview = () =>
  job('review', {
    async run(input: string, { step, task }) {
      if (input === 'broken' && task.redriveCount === 0) throw new NonRetryableError('broken')
      return (await step.waitFor('approval', { timeout: '3d', schema }))?.by ?? 'nobody'
    },
  })

const listCodes = (response: { readonly warnings: readonly { code: string }[] }): string[] =>
  response.warnings.map(({ code }) => code)

test('SIGNAL-1: a repeated approval does not end the cooling-off after it', async (t) => {
  const paidDays: number[] = []
  const payout = job('payout', {
    async run(_: void, { step }): Promise<void> {
      if (!(await step.waitFor('approval', { timeout: '3d' }))) return
      await step.sleep('cooling-off', '14d')
      await step.run('pay', () => paidDays.push((clock.now().getTime() - startMs) / dayMs))
    },
  })
  const { clock, listSteps } = await working(t, payout)
  const handle = await payout.enqueue()
  await clock.advance('1d')
  assert.equal(await handle.signal('approval'), 'DELIVERED')
  await clock.advance('3s')
  assert.equal(await handle.signal('approval'), 'REPEATED')
  await assert.rejects(handle.signal('cooling-off'), /waits for no signal/)
  await clock.advance('13d')
  assert.equal(await listSteps(handle.id), 'approval COMPLETED, cooling-off WAITING')
  await clock.advance('2d')
  assert.deepEqual(paidDays, [15])
  assert.equal(await handle.signal('approval'), 'REPEATED')
  assert.equal(await handle.signal('other'), 'TOO_LATE')
})

test('SIGNAL-3: the time of a signal decides, although a pause outlasts the timeout', async (t) => {
  const review = defineReview()
  const { clock, client, listSteps } = await working(t, review)
  const [punctual, late] = [await review.enqueue(''), await review.enqueue('')]
  await clock.advance('1d')
  await client.queues.pause('default')
  assert.equal(await punctual.signal('approval', ada), 'DELIVERED')
  await clock.advance('3d')
  assert.equal(await late.signal('approval', ada), 'TOO_LATE')
  await client.queues.resume('default')
  await clock.advance('1m')
  assert.deepEqual([await punctual.result(), await late.result()], ['ada', 'nobody'])
  assert.equal(await listSteps(late.id), 'approval TIMED_OUT')
})

test('an operator finds a waiting job, and running it by hand does not end its wait', async (t) => {
  const review = defineReview()
  const { clock, client } = await working(t, review)
  const [handle, cancelled] = [await review.enqueue(''), await review.enqueue('')]
  await clock.advance('1m')
  await cancelled.cancel()
  await handle.runNow()
  await clock.advance('1m')
  const explanations = await client.explainTask(handle.id)
  assert.match(
    explanations.map(({ message }) => message).join(),
    /signal "approval" until 2030-01-04/,
  )
  assert.equal((await client.countTasks({ awaitedSignal: 'approval' })).count, 1)
  assert.equal((await client.countTasks({ awaitedSignal: 'other' })).count, 0)
  assert.equal(
    (await client.countTasks({ states: ['RETRYING'], retryingKinds: ['WAITING'] })).count,
    1,
  )
  await clock.advanceToTimeout(handle.id)
  assert.equal(clock.now().getTime(), startMs + 3 * dayMs)
  assert.equal(await handle.result(), 'nobody')
  await assert.rejects(clock.advanceToTimeout(handle.id), /waits for no signal/)
})

test('of the newest waits, the summary and the test kit use the one that ends first', async (t) => {
  const render = job('render', {
    async run(_: void, { step }) {
      await Promise.race([step.waitFor('loser', { timeout: '30m' }), step.sleep('winner', '1m')])
      const timeouts = {
        paused: '2d',
        done: new Date(startMs + 61 * 60_000),
        withdrawn: '30d',
      } as const
      const waits = Object.entries(timeouts).map(([name, timeout]) =>
        step.waitFor(name, { timeout }),
      )
      await Promise.race(waits)
    },
  })
  const { clock, client } = await working(t, render)
  const { id } = await render.enqueue()
  await clock.advance('1m')
  assert.equal((await client.getTask(id)).steps?.awaitedSignal, 'done')
  await clock.advanceToTimeout(id)
  assert.equal(clock.now().getTime(), startMs + 61 * 60_000)
})

test('a job cannot be postponed while that would hold back a signal', async (t) => {
  const review = defineReview()
  const { clock, client } = await working(t, review)
  const handle = await review.enqueue('', { in: '1h' })
  const move = (seconds: number) =>
    client.call('RescheduleTask', { taskId: handle.id, delay: { seconds } })
  await move(30)
  await clock.advance('1m')
  const refusal = { code: 'STEP_REFUSED', message: /delay would hold back the signal "approval"/ }
  await assert.rejects(move(864_000), refusal)
  const task = { taskId: handle.id, delay: { seconds: 86_400 } }
  await assert.rejects(client.call('UpdateTask', { task }), refusal)
  await client.queues.pause('default')
  await handle.signal('approval', ada)
  await assert.rejects(move(864_000), refusal)
  await move(0)
  await client.queues.resume('default')
  await clock.advance('1s')
  assert.equal(await handle.result({ timeout: 0 }), 'ada')
})

test('a signal for a caller or a chain warns if a child waits for it', async (t) => {
  const review = defineReview()
  const caller = job('caller', { run: (_: void, { step }) => step.call('ask', review.with('')) })
  const echo = job('echo', { run: (text: string) => text })
  const { clock, client } = await working(t, review, caller, echo)
  const parents = [await caller.enqueue(), await chain(review.with(''), echo).enqueue()]
  await clock.advance('1m')
  for (const { id: taskId } of parents) {
    const send = (name: string) => client.call('SignalTask', { taskId, name, value: '1' })
    assert.deepEqual(listCodes(await send('approval')), ['SIGNAL_NOT_PASSED_ON'])
    assert.deepEqual(listCodes(await send('own')), [])
  }
})

test('a signal wins a race against a call at once', async (t) => {
  const slow = job('slow', { run: (_: void, { step }) => step.sleep('rest', '1d') })
  const race = job('race', {
    run: (_: void, { step }) =>
      Promise.race([step.call('slow', slow.with()), step.waitFor('stop', { timeout: '3d' })]),
  })
  const { clock, client } = await working(t, slow, race)
  const handle = await race.enqueue()
  await clock.advance('1m')
  await handle.signal('stop', false)
  await clock.advance('1ms')
  assert.equal((await client.getTask(handle.id)).state, 'COMPLETED')
  assert.equal(await handle.result(), false)
})

test('an early signal outlasts an edit and a rerun, and whatever drops it warns', async (t) => {
  const review = defineReview()
  const { clock, client, listSteps } = await working(t, review)
  const signal = (id: string) => review.handle(id).signal('approval', ada)
  for (const id of ['edited', 'renewed']) {
    await review.enqueue('', { id, in: '1h' })
    await signal(id)
  }
  assert.equal(await listSteps('edited'), 'approval EARLY')
  await review.enqueue('other', { id: 'edited', ifExists: 'replace' })
  const dead = ['rerun', 'afresh', 'replaced', 'bulk']
  for (const id of dead) await review.enqueue('broken', { id })
  await clock.advance('1m')
  for (const id of dead) assert.equal(await signal(id), 'DELIVERED')
  await client.rerunTask('rerun')

  const overrides = { newIdempotencyKey: true }
  const task = { target: { worker: { handler: 'review' } }, payload: Buffer.from('""') }
  const debounced = {
    ...task,
    dedupe: { key: 'one', onConflict: 'DEDUPE_CONFLICT_DEBOUNCE' },
  } as const
  const first = await client.call('CreateTask', { task: debounced })
  await clock.advance('1m')
  await client.signalTask(first.task?.taskId ?? '', 'later', '1')
  for (const response of [
    await client.call('UpdateTask', { task: { taskId: 'renewed' }, ...overrides }),
    await client.call('RedriveDeadLetter', { taskId: 'afresh', overrides }),
    await client.call('CreateTask', {
      task: { ...task, taskId: 'replaced', ifExists: 'IF_EXISTS_REPLACE' },
    }),
    await client.call('BatchCreateTasks', { tasks: [debounced] }),
  ])
    assert.deepEqual(listCodes(response), ['SIGNALS_DROPPED'])
  const { operation } = await client.call('RedriveDeadLetters', { queueId: 'default', overrides })
  await clock.advance('4d')
  const ended = await client.call('GetOperation', { operationId: operation?.operationId ?? '' })
  assert.match(JSON.stringify(ended), /SIGNALS_DROPPED/)
  for (const id of ['edited', 'rerun']) assert.equal(await review.handle(id).result(), 'ada')
  for (const id of ['renewed', 'afresh', 'replaced'])
    assert.equal(await review.handle(id).result(), 'nobody')
})

test('a signal that no job could use is refused, and a mistake makes a dead letter', async (t) => {
  const review = defineReview()
  const loop = job('loop', {
    async run(_: void, { step }) {
      while (!(await step.waitFor('answer', { timeout: '1s' })));
    },
  })
  const { clock, client } = await working(t, review, loop)
  const [handle, looping] = [await review.enqueue(''), await loop.enqueue()]
  for (const value of [null, undefined, Number.NaN])
    await assert.rejects(handle.signal('approval', value), { code: 'INVALID_ARGUMENT' })
  // @ts-expect-error The schema gives the value its type.
  await assert.rejects(handle.signal('approval', { by: 7 }, { schema }), /does not fit: by/)
  await assert.rejects(client.signalTask(handle.id, 'approval', 'yes'), /must be JSON/)
  await assert.rejects(client.signalTask('unknown', 'approval', '1'), { code: 'TASK_NOT_FOUND' })
  const ordered = await review.enqueue('', { orderingKey: 'one', in: '1d' })
  await assert.rejects(ordered.signal('approval', ada), /cannot wait for a signal/)
  await handle.signal('large', 'x'.repeat(200_000))
  await assert.rejects(handle.signal('larger', 'x'.repeat(200_000)), /256 KiB/)
  await handle.signal('approval', { by: 7 })
  await clock.advance('1m')
  await assert.rejects(handle.result(), /approval is invalid: its result does not fit/)
  await assert.rejects(looping.result(), /a signal needs a name of its own/)
})

test('SIGNAL-2: only a retry of the first request is told again that it was delivered', async (t) => {
  const review = defineReview()
  const { client } = await working(t, review)
  const { id } = await review.enqueue('', { in: '1h' })
  const send = (requestId: string) => client.signalTask(id, 'approval', '1', { requestId })
  assert.deepEqual(
    [await send('a'), await send('b'), await send('a')],
    ['DELIVERED', 'REPEATED', 'DELIVERED'],
  )
})

test('SIGNAL-1: a run that waits for its jitter keeps its signal through a pause', async (t) => {
  const review = defineReview()
  const { clock, client } = await working(t, review)
  const task = { worker: { handler: 'review' }, payload: Buffer.from('""') }
  await client.schedules.create({
    scheduleId: 'daily',
    cron: '0 1 * * *',
    jitterMs: dayMs / 2,
    task,
  })
  await clock.advance('1h1s')
  const [run] = (await client.listTasks({ scheduleId: 'daily' })).tasks
  assert.equal(run?.state, 'PENDING')
  const handle = review.handle(run.taskId)
  assert.equal(await handle.signal('approval', ada), 'DELIVERED')
  await client.schedules.pause('daily')
  await clock.advance('1s')
  await client.schedules.resume('daily')
  await clock.advance('4d')
  assert.equal(await handle.result(), 'ada')
})

test('a signal that is sent to a plain task by mistake does not keep it from its worker', async (t) => {
  const { clock, client } = await startRecordingCluster(t)
  await client.createTask({ taskId: 'plain', worker: { handler: 'resize' } })
  await client.signalTask('plain', 'approval', 'true')
  await clock.advance('1s')
  const lease = async (labels: Record<string, string>): Promise<number> => {
    const request = { workerId: 'w', queues: ['default'], wait: { seconds: 0 }, labels }
    return (await client.call('LeaseTasks', request)).assignments.length
  }
  assert.equal(await lease({}), 1)

  await client.createTask({ taskId: 'job', worker: { handler: 'review' } })
  await client.signalTask('job', 'approval', 'true')
  assert.equal(await lease({ 'schedd/application': 'old', 'schedd/steps': '1' }), 0)
})

test('a signal ends a race against a failing step, even if its retry is already due', async (t) => {
  const tries: string[] = []
  const charge = job('charge', {
    retry: { attempts: 3 },
    run(_: void, { step, task: { taskId } }): Promise<unknown> {
      const decline = async (): Promise<void> => {
        tries.push(taskId)
        if (taskId === 'running') await client.signalTask(taskId, 'paid', 'true')
        throw new Error('declined')
      }
      const branches = [step.waitFor('paid', { timeout: '3d' }), step.run('card', decline)]
      // A job that needs both outcomes must still get all its retries.
      return taskId === 'both' ? Promise.allSettled(branches).then(Boolean) : Promise.race(branches)
    },
  })
  const { clock, client } = await working(t, charge)
  const ids = ['running', 'backoff', 'due', 'both']
  for (const id of ids) await charge.enqueue(undefined, { id })
  await clock.advance(0)
  await charge.handle('backoff').signal('paid')
  await clock.advance(0)
  await client.queues.pause('default')
  await clock.advance('1m')
  for (const id of ['due', 'both']) await charge.handle(id).signal('paid')
  await client.queues.resume('default')
  await clock.advance('10m')
  assert.deepEqual(tries.toSorted(), ['backoff', 'both', 'both', 'both', 'due', 'running'])
  for (const id of ids) assert.equal(await charge.handle(id).result({ timeout: 0 }), true)
})

test('a loop notices a signal by racing its wait against a sleep of zero', async (t) => {
  const batch = job('batch', {
    async run(_: void, { step, task }): Promise<number> {
      const stop = step.waitFor('stop', { timeout: '3d' })
      for (let round = 0; round < 5; round += 1) {
        await step.run(`work ${round}`, async () => {
          if (round === 1) await client.signalTask(task.taskId, 'stop', 'true')
        })
        if (await Promise.race([stop, step.sleep(`check ${round}`, 0)])) return round
      }
      return -1
    },
  })
  const { clock, client } = await working(t, batch)
  const handle = await batch.enqueue()
  await clock.advance('1m')
  assert.equal(await handle.result(), 1)
})

test('SIGNAL-1: a run that waits for an earlier one accepts signals, up to a limit', async (t) => {
  const review = defineReview()
  const { clock, client, listSteps } = await working(t, review)
  const task = { worker: { handler: 'review' }, payload: Buffer.from('""') }
  const schedule = { scheduleId: 'hourly', cron: '0 1-7 1 1 *', task }
  await client.schedules.create({ ...schedule, overlap: 'BUFFER_ALL' })
  await clock.advance('6h1s')
  const [first] = (await client.listTasks({ scheduleId: 'hourly' })).tasks
  const runAt = (hour: number) => review.handle(first?.taskId.replace('T01', `T0${hour}`) ?? '')
  assert.equal(await runAt(2).signal('approval', ada), 'DELIVERED')
  assert.equal(await runAt(2).signal('approval', { by: 'bob' }), 'REPEATED')
  assert.equal(await listSteps(runAt(2).id), 'approval EARLY')
  const large = 'x'.repeat(250_000)
  for (const hour of [2, 3, 4, 5]) await runAt(hour).signal('large', large)
  await assert.rejects(runAt(6).signal('large', large), /once it has started/)
  await clock.advance('1h')
  assert.equal(await runAt(7).signal('approval', ada), 'DELIVERED', 'no later run is skipped')
  await runAt(1).signal('approval', { by: 'eve' })
  await clock.advance('1m')
  assert.equal(await runAt(2).result(), 'ada')
  assert.equal(await listSteps(runAt(3).id), 'approval WAITING, large EARLY')
})
