// Makes calls at and near the limits, where the client has no room for what it adds by itself. A
// failure means that a valid call is refused, but only for rare inputs that users' tests will miss.
// The Python and Go clients have the same test.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { z } from 'zod'
import { apiLimits } from '#proto'
import { application, chain, job } from '#sdk'
import * as fc from '#fast-check'
import { app as url, startRecordingCluster } from './testing/recorded-cluster.ts'

const near = (max: number): fc.Arbitrary<number> => fc.integer({ min: max - 2, max })

function fill(count: number, value: (at: number) => string = () => 'v'): Record<string, string> {
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`k${at}`, value(at)]))
}

/** Four values are nearly as large as all metadata may be. */
const metadata = fc.oneof(
  fc.constant({}),
  near(apiLimits.metadataCountMax).map((count) => fill(count)),
  fc.nat(80).map((room) => fill(4, (at) => 'v'.repeat(4_094 - (at === 0 ? room : 0)))),
)

/** The client lists the names of undeclared fields in one value of the metadata. */
const undeclared = fc.oneof(
  fc.constantFrom({}, { '\ud800': 'v' }, { 'é,😀': 'v' }),
  near(apiLimits.metadataValueCharsMax + 1).map((length) => ({ ['n'.repeat(length)]: 'v' })),
  fc.integer({ min: 800, max: 1_000 }).map((count) => fill(count)),
)

const options = fc.record({
  metadata,
  labels: near(apiLimits.labelCountMax).map((count) => fill(count)),
  callbacks: near(apiLimits.callbackCountMax).map((length) =>
    Array.from({ length }, () => ({ events: ['success' as const], webhook: { url } })),
  ),
})

test('what the client adds to a job never makes it invalid', async (t) => {
  const { client } = await startRecordingCluster(t)
  const input = z.object({ id: z.string() })
  const sync = job('sync', { input, run: (given) => given, onFailure() {} })
  await application({ name: 'crm', jobs: [sync], client }).declare()
  await fc.assert(
    fc.property(undeclared, options, async (others, own) => {
      const record = { id: '7', ...others }
      const { id } = await sync.enqueue(record, own)
      const stored = await client.getTask(id)
      for (const [key, value] of Object.entries(own.metadata)) {
        assert.equal(stored.metadata[key], value)
      }
      assert.equal(stored.callbacks.length, own.callbacks.length + 1)
      await chain(sync.with(record, own), sync.step(own)).enqueue()
    }),
    { numRuns: 60 },
  )
})

test('the items of a batch get valid and distinct request ids', async (t) => {
  const { client } = await startRecordingCluster(t)
  const task = { webhook: { url }, delayMs: 60_000 }
  const schedule = { cron: '0 0 1 6 *', task: { webhook: { url } } }
  const lengths = [125, 126, 127, apiLimits.requestIdCharsMax]
  for (const requestId of [...lengths, ...lengths].map((length) => 'r'.repeat(length))) {
    const results = [
      ...(await client.batchCreateTasks(
        Array.from({ length: 11 }, () => task),
        { requestId },
      )),
      ...(await client.schedules.batchCreate(
        Array.from({ length: 11 }, () => schedule),
        { requestId },
      )),
    ]
    assert.deepEqual(
      results.flatMap(({ error }) => error?.message ?? []),
      [],
    )
  }
  assert.equal((await client.countTasks()).count, 11 * lengths.length)
  assert.equal((await client.schedules.count()).count, 11 * lengths.length)
})

test("an application's workers, queues and schedules may have all the labels", async (t) => {
  const { schedd, client, clock } = await startRecordingCluster(t)
  const labels = fill(apiLimits.labelCountMax)
  const ping = job('ping', { queue: 'own', labels, cron: '0 0 1 6 *', run() {} })
  const queues = { own: { labels } }
  const app = application({ name: 'crm', version: '1', jobs: [ping], queues, client })
  const { id } = await ping.enqueue()
  const workerId = 'w'.repeat(apiLimits.workerIdCharsMax)
  await schedd.work(app, { log() {}, labels, workerId, jobConcurrency: { ping: 1 } })
  await clock.advance('5s')
  assert.equal((await client.getTask(id)).state, 'COMPLETED')
  assert.equal((await client.schedules.count()).count, 1)
})
