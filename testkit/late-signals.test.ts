// Tests how a signal that has missed its timeout repairs a dead letter. A failure means that a late
// callback cannot ship a paid order, or that it ships one which the job has begun to cancel.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { application, type Job, job, NonRetryableError } from '#sdk'
import { startRecordingCluster } from './testing/recorded-cluster.ts'

async function working(t: TestContext, ...jobs: Job[]) {
  const cluster = await startRecordingCluster(t, { shards: 2 })
  const { client, schedd } = cluster
  await schedd.work(application({ name: 'shop', jobs }), { log() {}, onHandlerError() {} })
  /** Returns the outcome and the warning. */
  async function send(taskId: string, name: string, requestId = ''): Promise<string> {
    const answer = await client.call('SignalTask', { taskId, name, value: `"${name}"`, requestId })
    const warnings = answer.warnings.map(({ code, message }) => ` ${code}: ${message}`)
    return answer.outcome.replace('SIGNAL_OUTCOME_', '') + warnings.join('')
  }
  const stateOf = async (id: string) => (await client.getTask(id)).state
  async function redrive(id: string): Promise<string> {
    await client.retryTask(id)
    await cluster.clock.advance('1m')
    return await stateOf(id)
  }
  return { ...cluster, send, stateOf, redrive }
}

const stored = /^DELIVERED REDRIVE_NEEDED: /

test('SIGNAL-4: a late callback repairs its job in every kind of redrive, which charges once', async (t) => {
  const effects: string[] = []
  const order = job('order', {
    retry: { attempts: 15, maxBackoff: '1m' },
    async run(_: void, { step, task: { taskId } }) {
      await step.run('charge', () => effects.push(`charge ${taskId}`))
      const receipt = await step.waitFor('settled', { timeout: '1h' })
      const Failure = taskId === 'retried' ? Error : NonRetryableError
      if (receipt === undefined) throw new Failure('no callback')
      await step.run('ship', () => effects.push(`ship ${taskId}`))
    },
  })
  const caller = job('caller', { run: (_: void, { step }) => step.call('order', order.with()) })
  const { clock, client, send, stateOf, redrive } = await working(t, order, caller)
  const ids = ['redriven', 'retried', 'rerun', 'bulk-redriven', 'bulk-rerun']
  for (const id of [...ids, 'unanswered']) await order.enqueue(undefined, { id })
  await caller.enqueue(undefined, { id: 'caller' })
  await clock.advance('1m')
  const called = (await client.getTaskSteps('caller'))[0]?.taskId ?? ''
  await clock.advance('59m1s')
  assert.match(await send('retried', 'settled'), /^TOO_LATE .*becomes a dead letter/)
  await clock.advance('1h')
  const explain = async () => (await client.explainTask('redriven')).at(-1)?.code
  assert.equal(await explain(), 'ACCEPTS_LATE_SIGNAL')
  assert.equal(await redrive('redriven'), 'FAILED', 'a redrive alone repeats the timeout')

  assert.match(await send('caller', 'settled'), /^DELIVERED SIGNAL_NOT_PASSED_ON: .*to that id$/)
  for (const id of [...ids, called]) assert.match(await send(id, 'settled', 'first'), stored)
  assert.match(await send('redriven', 'settled', 'first'), stored, 'a retry hears the same')
  assert.match(await send(called, 'settled', 'first'), /redrive its caller caller instead/)
  assert.equal(await send('redriven', 'settled'), 'REPEATED')
  await clock.advance('1h')
  assert.equal(await stateOf('redriven'), 'FAILED')
  assert.equal(await explain(), 'REDRIVE_NEEDED')
  await client.call('RedriveDeadLetter', { taskId: 'redriven' })
  await client.rerunTask('rerun')
  for (const id of ['retried', 'caller']) await redrive(id)
  await client.call('BulkRerunTasks', { filter: { taskIdPrefix: 'bulk-rerun' } })
  await clock.advance('1m')
  await client.call('RedriveDeadLetters', { queueId: 'default' })
  await clock.advance('1m')
  const expected = [...ids, called].flatMap((id) => [`charge ${id}`, `ship ${id}`])
  assert.deepEqual(effects.toSorted(), [...expected, 'charge unanswered'].toSorted())
  assert.deepEqual([await stateOf('caller'), await stateOf('unanswered')], ['COMPLETED', 'FAILED'])
  assert.match(await send('redriven', 'other'), /^TOO_LATE .*the job has ended/)
})

test('SIGNAL-4: a timeout stays once a step has followed it, even if a redrive forgets that step', async (t) => {
  const order = job('order', {
    async run(_: void, { step, task: { taskId, redriveCount } }) {
      if (redriveCount > 0) throw new NonRetryableError('the database is down')
      const paid = step.waitFor('paid', { timeout: '1h' })
      if (taskId === 'broken')
        await step.run('reserve', () => Promise.reject(new NonRetryableError('no')))
      await paid
      await step.run('cancel', () => {
        if (taskId === 'cancelling') throw new NonRetryableError('cancelled only in part')
      })
      throw new NonRetryableError('unpaid')
    },
  })
  const { clock, send, redrive } = await working(t, order)
  for (const id of ['cancelled', 'cancelling', 'broken']) await order.enqueue(undefined, { id })
  await clock.advance('2h')
  assert.match(await send('broken', 'paid'), /^TOO_LATE .*for another reason/)
  for (const id of ['cancelled', 'cancelling']) {
    assert.match(await send(id, 'paid'), /^TOO_LATE .*has begun another step/)
    assert.equal(await redrive(id), 'FAILED')
    assert.match(await send(id, 'paid'), /^TOO_LATE .*has begun another step/)
  }
})

test('SIGNAL-5: waits that time out together are both repaired, and a loser stays one', async (t) => {
  const decide = job('decide', {
    async run(_: void, { step, task: { taskId } }) {
      const waits = ['approved', 'rejected'].map((name) => step.waitFor(name, { timeout: '1h' }))
      if (taskId === 'lost') {
        const winner = await Promise.race([...waits, step.sleep('soon', '1m').then(() => 'sleep')])
        await step.run('act', () => winner)
        waits.push(Promise.resolve(winner))
      }
      const values = taskId === 'either' ? [await Promise.race(waits)] : await Promise.all(waits)
      if (values.includes(undefined)) throw new NonRetryableError('no answer')
      return values.join()
    },
  })
  const { clock, send, redrive } = await working(t, decide)
  for (const id of ['either', 'both', 'lost']) await decide.enqueue(undefined, { id })
  await clock.advance('2h')
  for (const id of ['either', 'both', 'lost']) assert.match(await send(id, 'rejected'), stored)
  assert.equal(await redrive('either'), 'COMPLETED')
  assert.equal(await decide.handle('either').result(), 'rejected')
  for (const id of ['both', 'lost']) {
    assert.equal(await redrive(id), 'FAILED')
    assert.match(await send(id, 'approved'), stored)
    assert.equal(await redrive(id), 'COMPLETED')
  }
  assert.equal(await decide.handle('lost').result(), 'approved,rejected,sleep')
})
