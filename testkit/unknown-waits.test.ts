// Tests deploys and rollbacks of jobs that wait for signals. A failure means that old code acts
// without an approval, or that code which knows its waits is taken for old code.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { application, job, NonRetryableError, type RunContext } from '#sdk'
import { startRecordingCluster } from './testing/recorded-cluster.ts'

type Code = (context: RunContext) => Promise<unknown>

async function openPayouts(t: TestContext) {
  const { client, clock } = await startRecordingCluster(t)
  const said: string[] = []
  const log = (level: string, text: string): void => void (level !== 'INFO' && said.push(text))
  let stop = (): Promise<unknown> => Promise.resolve()
  t.after(() => stop())
  /** Replaces the worker. All releases have the same revision, as when only a handler changes. */
  const deploy = async (code: Code, exemptWaits?: string[]) => {
    await stop()
    const run = (_: void, context: RunContext) => code(context)
    const payout = job('payout', { timeout: '2s', exemptWaits, run })
    const app = application({ name: 'shop', jobs: [payout], client })
    const worker = await app.start({ log, onHandlerError() {}, onError() {} })
    stop = () => worker.stop()
    return payout
  }
  return { client, clock, said, deploy }
}

const pay: Code = ({ step }) => step.run('pay', () => 'paid')
const payIfApproved: Code = async (context) =>
  (await context.step.waitFor('approval', { timeout: '3d' })) ? await pay(context) : 'refused'

test('CLIENT-63: old code makes a dead letter in the end, which new code continues', async (t) => {
  const { client, clock, said, deploy } = await openPayouts(t)
  const handle = await (await deploy(payIfApproved)).enqueue()
  await clock.advance('1h')
  await deploy(pay)
  await handle.signal('approval', false)
  await clock.advance('20s')
  const { problems } = await client.call('ListProblems', {})
  assert.match(problems[0]?.detail ?? '', /step pay without the job's wait for the signal approval/)
  assert.equal(said.filter((text) => text.includes('exemptWaits')).length, 1)
  const waiting = await client.getTask(handle.id)
  assert.deepEqual([waiting.state, waiting.attemptCount], ['RETRYING', 0])

  await client.queues.pause('default')
  await clock.advance('15m')
  await client.queues.resume('default')
  await clock.advance('2s')
  const { state, lastError } = await client.getTask(handle.id)
  assert.deepEqual([state, lastError?.errorType], ['FAILED', 'UnknownWait'])

  await client.call('RedriveDeadLetter', { taskId: handle.id })
  await clock.advance('2s')
  await deploy(payIfApproved)
  await clock.advance('20s')
  assert.equal(await handle.result({ timeout: 0 }), 'refused')
})

test('CLIENT-63: a handler may return before its stored wait, since it begins no step', async (t) => {
  const { clock, deploy } = await openPayouts(t)
  let isPaid = false
  const payout = await deploy(async ({ step }) => {
    await step.run('invoice', () => {})
    if (!isPaid) await step.waitFor('payment', { timeout: '3d' })
    return isPaid
  })
  const handle = await payout.enqueue()
  await clock.advance('1m')
  isPaid = true
  await handle.signal('payment', true)
  await clock.advance('2s')
  assert.equal(await handle.result({ timeout: 0 }), true)
})

test('CLIENT-63: a step that is inserted before an exempt wait does not skip it', async (t) => {
  const { clock, deploy } = await openPayouts(t)
  const handle = await (await deploy(payIfApproved)).enqueue()
  await clock.advance('1h')
  const checkFirst: Code = async (context) =>
    `${await context.step.run('check', () => 'checked')}, ${String(await payIfApproved(context))}`
  await deploy(checkFirst, ['approval'])
  await handle.signal('approval', false)
  await clock.advance('2s')
  assert.equal(await handle.result({ timeout: 0 }), 'checked, refused')
})

test('CLIENT-63: the loser of a race reaches its wait before the winner ends it', async (t) => {
  const { clock, deploy } = await openPayouts(t)
  const payout = await deploy(async (context) => {
    const { step } = context
    let isOver = false
    const ask = async (): Promise<void> => {
      await step.run('ask', () => {})
      await delay(50)
      if (!isOver) await step.waitFor('veto', { timeout: '2h' })
    }
    await Promise.race([ask(), step.sleep('patience', '1h')])
    isOver = true
    await step.sleep('cooling-off', '2h')
    return await pay(context)
  })
  const handle = await payout.enqueue()
  await clock.advance('181m')
  assert.equal(await handle.result({ timeout: 0 }), 'paid')
})

for (const timeout of ['2h', '30m'] as const) {
  test(`CLIENT-63: a loser that begins without a step reaches its wait of ${timeout}`, async (t) => {
    const { client, clock, deploy } = await openPayouts(t)
    const payout = await deploy(async (context) => {
      const { step, task } = context
      let isOver = false
      const listen = async (): Promise<void> => {
        await delay(50)
        if (!isOver) await step.waitFor('veto', { timeout })
      }
      const work = async (): Promise<void> => {
        while ((await client.getTask(task.taskId)).steps?.signalCount !== 1) await delay(10)
      }
      await Promise.race([listen(), step.run('work', work)])
      isOver = true
      await step.sleep('cooling-off', '1h')
      return await pay(context)
    })
    const handle = await payout.enqueue()
    await clock.advance('3601s')
    assert.equal(await handle.result({ timeout: 0 }), 'paid')
  })
}

test('CLIENT-63: a redriven step leads past the wait that followed its failure', async (t) => {
  const { client, clock, deploy } = await openPayouts(t)
  const payout = await deploy(async (context) => {
    const { step, task } = context
    try {
      await step.run('reserve', () => {
        if (task.redriveCount === 0) throw new NonRetryableError('no funds')
      })
    } catch (error) {
      if (!(await step.waitFor('override', { timeout: '1h' }))) throw error
    }
    return await pay(context)
  })
  const handle = await payout.enqueue()
  await clock.advance('2h')
  await client.call('RedriveDeadLetter', { taskId: handle.id, force: true })
  await clock.advance('2s')
  assert.equal(await handle.result({ timeout: 0 }), 'paid')
})
