// Tests that times, durations, options and integers reach the server and the handler as they were
// meant. A failure means that a task runs at once by accident, or acts on another customer's id.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { z } from 'zod'
import { application, chain, job, RetryAfter, Snooze } from '#sdk'
import { testCluster } from './index.ts'

const startTime = Temporal.Instant.from('2030-01-01T00:00:00Z')
const quiet = { log() {}, onError() {}, onHandlerError() {} }
const worker = { handler: 'nobody' }
const hours = (count: number): Temporal.Duration => Temporal.Duration.from({ hours: count })
const hoursAfterStart = (time: Date | undefined): number =>
  (Number(time) - startTime.epochMilliseconds) / 3_600_000

test('a due time before 2000 is refused for a task and for a wait', async () => {
  await using schedd = await testCluster({ startTime })
  const { client, clock } = schedd
  const at = new Date(startTime.epochMilliseconds / 1_000)
  const refusal = { code: 'INVALID_ARGUMENT', message: /before the year 2000.*seconds/ }
  await assert.rejects(client.createTask({ worker, at }), refusal)
  const { taskId } = await client.createTask({ worker, delayMs: 86_400_000 })
  await assert.rejects(client.rescheduleTask(taskId, { at }), refusal)
  await assert.rejects(client.updateTask(taskId, { at }), refusal)

  const trial = job('trial', { run: (_: void, { step }) => step.sleep('end', at) })
  await schedd.work(application({ name: 'shop', jobs: [trial] }), quiet)
  const handle = await trial.enqueue()
  await clock.advance('1m')
  const { state, lastError } = await client.getTask(handle.id)
  assert.equal(state, 'FAILED')
  assert.match(lastError?.message ?? '', refusal.message)
})

test('a clock before 2000 takes such a time, and its task can still be changed afterwards', async () => {
  await using schedd = await testCluster({ startTime: '1999-12-31T23:00:00Z' })
  const { client, clock } = schedd
  const at = new Date('1999-12-31T23:30:00Z')
  const { taskId } = await client.createTask({ worker, at })
  await clock.advance('2h')
  for (const changes of [{ priority: 1 }, { priority: 2, at }]) {
    assert.deepEqual((await client.updateTask(taskId, changes)).task.scheduleTime, at)
  }
})

test('options that are a promise or a date are refused, and a function for them is awaited', async () => {
  await using schedd = await testCluster({ startTime })
  const remind = job('remind', { run: (customer: string) => customer })
  await schedd.work(application({ name: 'shop', jobs: [remind] }), quiet)
  const wrong = [
    [Promise.resolve({ in: '1d' }), /is a promise: await it/],
    [new Date(startTime.epochMilliseconds), /is of the class Date/],
    [startTime, /is of the class Temporal.Instant/],
  ] as [never, RegExp][]
  for (const [options, message] of wrong) {
    await assert.rejects(remind.enqueue('ada', options), message)
    await assert.rejects(remind.enqueueMany(['ada'], options), message)
    await assert.rejects(remind.enqueue('ada', { dedupe: options }), message)
    await assert.rejects(remind.enqueue('ada', { labels: options }), message)
    await assert.rejects(
      chain(remind.with('ada'), remind.step() as never).enqueue(options),
      message,
    )
    await assert.rejects(async () => await schedd.client.cancelTask('ada', options), message)
    assert.throws(() => remind.with('ada', options), message)
  }
  await remind.enqueueMany(['ada'], (id) => Promise.resolve({ id, in: '2h' }))
  assert.equal(hoursAfterStart((await schedd.client.getTask('ada')).scheduleTime), 2)
})

test("Temporal's times and durations are taken, unless their meaning is open", async () => {
  await using schedd = await testCluster({ startTime })
  const { client, clock } = schedd
  const berlin = startTime.toZonedDateTimeISO('Europe/Berlin')
  const nap = job('nap', {
    timeout: hours(1),
    retry: { after: [hours(1)] },
    async run(_: void, { step }) {
      await step.sleep('first', hours(1))
      await step.sleep('second', berlin.add(hours(5)))
      await step.waitFor('third', { timeout: startTime.add(hours(7)) })
    },
  })
  await schedd.work(application({ name: 'shop', jobs: [nap] }), quiet)
  const due = async (options: Parameters<typeof nap.enqueue>[1]): Promise<number> =>
    hoursAfterStart((await client.getTask((await nap.enqueue(undefined, options)).id)).scheduleTime)
  assert.equal(await due({ at: berlin.add({ days: 1 }) }), 24)
  assert.equal(await due({ in: Temporal.Duration.from('P1W'), jitter: hours(1) }), 168)
  const roundedUp = await client.createTask({ worker, at: startTime.add({ nanoseconds: 1 }) })
  assert.equal(Number(roundedUp.scheduleTime), startTime.epochMilliseconds + 1)
  await assert.rejects(due({ in: Temporal.Duration.from('P1M') }), /in: has months or years/)
  await assert.rejects(due({ at: berlin.toPlainDate() as never }), /at: .*has no time zone/)
  assert.equal(new RetryAfter(hours(1)).delayMs, 3_600_000)
  assert.deepEqual(new Snooze(berlin).until, new Date(startTime.epochMilliseconds))

  const { id } = await nap.enqueue()
  await clock.advance(hours(8))
  assert.equal(hoursAfterStart((await client.getTask(id)).endTime), 7)
})

test('an integer keeps its digits through REST, steps, signals, results, chains and digests', async () => {
  await using schedd = await testCluster({ startTime })
  // A number cannot hold the first, and holds the second but prints other digits.
  const ids = [1234567890123456789n, 2n ** 60n, 7n]
  const schema = z.array(z.bigint())
  const seen: unknown[] = []
  const relay = job('relay', {
    input: schema,
    output: schema,
    async run(given, { step }) {
      const first = await step.run('first', () => given[0])
      return [
        BigInt(first ?? 0),
        ...((await step.waitFor('rest', { timeout: '1h', schema })) ?? []),
      ]
    },
  })
  const echo = job('echo', { input: schema, output: schema, run: (given) => given })
  const note = job('note', { input: schema, run: (given) => void seen.push(given) })
  const collect = job('collect', {
    input: z.bigint(),
    digest: { wait: '1s' },
    runDigest: (events) => void seen.push(events),
  })
  await schedd.work(application({ name: 'shop', jobs: [relay, echo, note, collect] }), quiet)

  const body = `{"task":{"target":{"worker":{"handler":"note"}},"payloadJson":[${ids.join()}]}}`
  const headers = { 'content-type': 'application/json' }
  const url = `${schedd.url}/v1/namespaces/default/tasks`
  assert.equal((await fetch(url, { method: 'POST', headers, body })).status, 200)
  await chain(echo.with(ids), note).enqueue()
  for (const id of ids) await collect.enqueue(id)
  const handle = await relay.enqueue(ids)
  await handle.signal('rest', ids.slice(1), { schema })
  await schedd.clock.advance('1m')
  assert.deepEqual([await handle.result(), ...seen], [ids, ids, ids, ids])
})
