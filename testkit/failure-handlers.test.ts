// Tests when a job's failure handler runs, and what it gets. A failure means that a customer is
// suspended for a charge that has succeeded, or is not suspended for one that has failed.
// Run: slow

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { z } from 'zod'
import { application, chain, job, type JobFailed } from '#sdk'
import { startShardedCluster } from './testing/recorded-cluster.ts'

/** The jobs fail while they are `broken`, and so does the failure handler. */
async function startShop(t: TestContext) {
  const cluster = await startShardedCluster(t)
  const broken = new Set<string>()
  const work = (name: string) => {
    if (broken.has(name)) throw new Error(`${name} is down`)
  }
  const told: { customer: string; failure: JobFailed }[] = []
  const retry = { attempts: 1 }
  const price = job('price', {
    retry,
    run(customer: string) {
      work('price')
      return { customer }
    },
  })
  const charge = job('charge', {
    retry,
    input: z.object({ customer: z.string() }),
    run: () => work('charge'),
    onFailure(input, failure) {
      work('onFailure')
      told.push({ customer: input.customer, failure })
    },
  })
  const log: string[] = []
  const app = application({ name: 'shop', jobs: [price, charge] })
  await cluster.schedd.work(app, { log: (_, line) => log.push(line), onHandlerError() {} })
  return { ...cluster, broken, told, log, price, charge }
}

test('a waiting failure handler is dropped if its job has been redriven, and only then', async (t) => {
  const { client, clock, broken, told, charge } = await startShop(t)
  broken.add('charge').add('onFailure')
  const enqueue = (id: string) => charge.enqueue({ customer: id }, { id })
  for (const id of ['paid', 'waiting', 'failed', 'deleted', 'reused']) await enqueue(id)
  await clock.advance('1m')
  broken.delete('charge')
  await client.retryTask('paid')
  await client.retryTask('waiting', { at: clock.now().getTime() + 86_400_000 })
  for (const id of ['deleted', 'reused']) await client.deleteTask(id)
  await enqueue('reused')
  await clock.advance('1m')
  broken.clear()
  await clock.advance('1h')
  assert.deepEqual(told.map((one) => one.customer).toSorted(), ['deleted', 'failed', 'reused'])
  assert.match(told[0]?.failure.errorStack ?? '', /^Error: charge is down\n.*failure-handlers/)
  const dropped: string[] = []
  for await (const { taskId, endReason } of client.tasks({ states: ['CANCELLED'] })) {
    dropped.push(`${taskId.split('@')[0]} ${endReason}`)
  }
  assert.deepEqual(dropped.toSorted(), ['paid REPLACED', 'waiting REPLACED'])
})

test('a step that has never run gets no input, also after its chain was mended', async (t) => {
  const { clock, broken, told, log, price, charge } = await startShop(t)
  broken.add('price')
  const run = await chain(price.with('ada'), charge).enqueue()
  await clock.advance('1m')
  assert.match(log.join('\n'), /onFailure of the job charge has thrown.*hasValidInput/)
  // The step then fails in earnest, so the callback of its first failure is still due.
  broken.clear()
  broken.add('charge')
  await price.tasks.retry()
  await clock.advance('1h')
  await assert.rejects(run.result(), /charge is down/)
  assert.deepEqual(
    told.map(({ customer, failure }) => `${customer} ${failure.endReason}`),
    ['ada MAX_ATTEMPTS'],
  )
})

test('a success that is reported too late drops the failure handler, but no other callback', async (t) => {
  const { client, clock } = await startShardedCluster(t)
  const callbacks = ['charge:failure', 'audit:failure'].map((handler) => ({
    events: ['DEAD_LETTER' as const],
    worker: { handler },
  }))
  const worker = { handler: 'charge' }
  await client.createTask({ taskId: 'a', worker, deliveryGuarantee: 'AT_MOST_ONCE', callbacks })
  const lease = async () => {
    const { assignments } = await client.call('LeaseTasks', { workerId: 'w', queues: ['default'] })
    return assignments
  }
  const [first] = await lease()
  await clock.advance('1m')
  const report = { taskId: 'a', leaseToken: first?.attempt?.leaseToken ?? '' }
  const success = client.call('CompleteTask', { report, completed: { acceptLate: true } })
  await assert.rejects(success, { code: 'STALE_LEASE' })
  const leased = [...(await lease()), ...(await lease())]
  assert.deepEqual(
    leased.map(({ task }) => task?.target?.worker?.handler),
    ['audit:failure'],
  )
})
