// Tests which missed runs call a job's failure handler (CALLBACK-4). A failure means that a customer
// is suspended because somebody paused a schedule or a queue, or that a real miss goes unreported.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { application, job } from '#sdk'
import { startRecordingCluster, startMs, hourMs } from './testing/recorded-cluster.ts'

const hourly = { cron: '0 * * * *', timeZone: 'UTC' }

async function startBilling(t: TestContext, options: { readonly startDeadline?: '10m' } = {}) {
  const { schedd, client, clock } = await startRecordingCluster(t)
  const failures: string[] = []
  const charge = job('charge', {
    queue: 'billing',
    ...options,
    run() {},
    onFailure: (_input, failure) => void failures.push(failure.state),
  })
  const app = application({ name: 'shop', jobs: [charge] })
  await schedd.work(app, { log() {}, onHandlerError() {} })
  /** Returns the final states of the first runs, once any failure handler has had time to run. */
  const listStates = async (count: number): Promise<string[]> => {
    await clock.advance('5m')
    const times = Array.from({ length: count }, (_, at) => new Date(startMs + (at + 1) * hourMs))
    const ids = times.map((time) => `ada@${time.toISOString().replaceAll(/[-:]/g, '')}`)
    return await Promise.all(ids.map(async (id) => (await client.getTask(id)).state))
  }
  return { client, clock, charge, failures, listStates }
}

test('a run that expires in a paused queue calls no handler, but another job does', async (t) => {
  const { client, clock, charge, failures, listStates } = await startBilling(t, {
    startDeadline: '10m',
  })
  await charge.schedule('ada', hourly)
  await client.queues.pause('billing')
  await charge.enqueue()
  await clock.advance('90m')
  await client.queues.resume('billing')
  assert.deepEqual(await listStates(1), ['EXPIRED'])
  assert.deepEqual(failures, ['EXPIRED'])
})

test('the occurrences behind a run in a paused queue call no handler', async (t) => {
  const { client, clock, charge, failures, listStates } = await startBilling(t)
  await charge.schedule('ada', hourly)
  await client.queues.pause('billing')
  await clock.advance('150m')
  await client.queues.resume('billing')
  assert.deepEqual(await listStates(2), ['COMPLETED', 'SKIPPED'])
  assert.deepEqual(failures, [])
})

for (const [catchUp, states] of [
  [false, ['SKIPPED', 'SKIPPED', 'COMPLETED']],
  [true, ['SKIPPED', 'EXPIRED', 'COMPLETED']],
] as const) {
  test(`a paused schedule calls no handler, ${catchUp ? 'with' : 'without'} catch-up`, async (t) => {
    const { client, clock, charge, failures, listStates } = await startBilling(t, {
      startDeadline: '10m',
    })
    await charge.schedule('ada', hourly)
    await client.schedules.pause('ada')
    await clock.advance('150m')
    await client.schedules.resume('ada', { catchUp })
    await clock.advance('30m')
    assert.deepEqual(await listStates(3), states)
    assert.deepEqual(failures, [])
  })
}
