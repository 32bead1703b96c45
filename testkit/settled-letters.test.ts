// Tests that a dead letter stops being a problem once a rerun has done its work. A failure means
// that an alert stays open after the repair, or that a new failure hides behind repaired ones.
// Run: slow

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { encodeTransferredTask } from '#engine/shard/codec/transferred-task'
import { workDefinition } from '#engine/testing/solo-matcher'
import { buildInitialTask } from '#machine'
import { all, application, job, NonRetryableError } from '#sdk'
import { app as receiver, startRecordingCluster } from './testing/recorded-cluster.ts'

async function startBilling(t: TestContext, shards: number) {
  const { schedd, client, clock } = await startRecordingCluster(t, { shards })
  const declined = new Set<string>()
  const charge = job('charge', {
    run(customer: string) {
      if (declined.has(customer)) throw new NonRetryableError(`${customer} was declined`)
    },
  })
  const outbox: string[] = []
  const sweep = job('sweep', {
    run: (_: null, { start }) =>
      start(
        all(
          outbox.map((one) => charge.with(one)),
          { tolerate: 9 },
        ),
      ),
  })
  const app = application({ name: 'billing', jobs: [charge, sweep] })
  await schedd.work(app, { log() {}, onHandlerError() {} })
  const fail = async (...customers: string[]): Promise<void> => {
    for (const one of customers) declined.add(one)
    await Promise.all(customers.map((id) => charge.enqueue(id, { id })))
    await clock.advance('1s')
  }
  const repair = async (...customers: string[]): Promise<void> => {
    for (const one of customers) declined.delete(one)
    await Promise.all(customers.map((id) => client.rerunTask(id)))
    await clock.advance('1s')
  }
  const readProblem = async () => {
    await clock.advance('10s')
    const { problems } = await client.call('ListProblems', {})
    return problems.find(({ kind }) => kind === 'PROBLEM_KIND_DEAD_LETTERS')
  }
  const countOpen = async (): Promise<number> => Number((await readProblem())?.count ?? 0)
  return { client, clock, declined, outbox, sweep, fail, repair, readProblem, countOpen }
}

test('the problem and the alert count only the dead letters that no rerun has settled', async (t) => {
  const { client, clock, fail, repair, readProblem, countOpen } = await startBilling(t, 16)
  await client.call('CreateNotificationChannel', {
    channel: { channelId: 'team', webhook: { url: receiver } },
  })
  await client.call('CreateNotificationRule', {
    rule: { ruleId: 'dead', channels: ['team'], deadLetters: {} },
  })
  const countAlerts = async (): Promise<number> => {
    await clock.advance('10m')
    const { rule } = await client.call('GetNotificationRule', { ruleId: 'dead' })
    return rule?.alerts.filter(({ endTime }) => endTime === null).length ?? -1
  }
  await fail('a', 'b', 'c')
  await fail('d')
  assert.equal(await countAlerts(), 1)
  assert.equal(await countOpen(), 4)

  await repair('b', 'c', 'd')
  const problem = await readProblem()
  assert.equal(problem?.title, '1 dead letter in queue default')
  assert.match(problem?.detail ?? '', /the work of 3 more/)
  assert.match(JSON.stringify(problem), /a was declined/)

  // This rerun fails too, and the next one settles both.
  await client.rerunTask('a')
  assert.equal(await countOpen(), 2)
  await repair('a')
  assert.equal(await countOpen(), 0)
  assert.equal(await countAlerts(), 0)
  const { deadLetterCount, settledCount } = await client.queues.stats('default')
  assert.deepEqual([deadLetterCount, settledCount], [5, 5])
  const { groups } = await client.call('CountFailures', {})
  assert.deepEqual(
    groups.map((one) => [one.deadLetterCount, one.settledCount]),
    [['5', '5']],
  )
})

test('PROBLEM-6: a new failure is not mistaken for a settled one that has gone', async (t) => {
  const { client, fail, repair, countOpen } = await startBilling(t, 1)
  const customers = Array.from({ length: 250 }, (_, at) => `c${at}`)
  await fail(...customers)
  assert.equal(await countOpen(), 250)
  await repair(...customers)
  assert.equal(await countOpen(), 0)
  await client.deleteTask('c0')
  await fail('new')
  assert.equal(await countOpen(), 1)
  await client.deleteTask('new')
  assert.equal(await countOpen(), 0)
})

test('PROBLEM-6: an undeleted dead letter does not stay hidden behind a settled one', async (t) => {
  const { client, clock, fail, repair, countOpen } = await startBilling(t, 1)
  await fail('purged')
  await client.deleteTask('purged')
  await fail('a', 'b')
  await repair('a', 'b')
  assert.equal(await countOpen(), 0)
  await client.deleteTask('a')
  const atMs = clock.now().getTime()
  const definition = workDefinition(atMs)
  const fields = { key: 'default/purged', definition, requests: [], origin: undefined }
  const created = buildInitialTask(fields, { number: 1, atMs })
  const record = encodeTransferredTask({ ...created, state: 'FAILED', endedAtMs: atMs })
  await client.call('UndeleteTasks', { records: [record] })
  await clock.advance('5m')
  assert.equal(await countOpen(), 1)
})

test("a failed child is settled only if its parent's copy has done the same work", async (t) => {
  const { client, clock, declined, outbox, sweep, countOpen } = await startBilling(t, 16)
  outbox.push('a', 'b')
  declined.add('a').add('b')
  await sweep.enqueue(null, { id: 'sweep' })
  assert.equal(await countOpen(), 2)
  declined.clear()
  outbox.pop()
  await client.rerunTask('sweep')
  await clock.advance('1s')
  assert.equal(await countOpen(), 1)
  assert.equal((await client.queues.stats('default')).settledCount, 1)
})
