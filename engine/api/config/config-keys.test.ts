// Checks that a queue's keys survive an export and apply. Otherwise, the tasks of paused keys would
// run.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { apiCodec, apiLimits, type MessageOutputs } from '#proto'
import { applyResources, joinKeySlices } from '#sdk'
import {
  apply,
  createSdkCaller,
  exportAllPages,
  summarizeChanges,
} from '../testing/config-fixture.ts'
import { ScheduleFixture } from '../testing/schedule-fixture.ts'

type Resource = MessageOutputs['Resource']

const nothing = { namespace: '', dryRun: false, prune: '', maxDeletions: 0 }
const paused = (count: number, reason = 'r') =>
  Array.from({ length: count }, (_, i) => ({ key: `${i}`.padStart(128, 'k'), pause: { reason } }))

async function joined(fixture: ScheduleFixture): Promise<Resource[]> {
  async function* pages(): AsyncGenerator<Resource> {
    yield* (await exportAllPages(fixture)) as Resource[]
  }
  const all: Resource[] = []
  for await (const resource of joinKeySlices(pages())) all.push(resource)
  return all
}

test('a queue with more keys than a message holds is exported and applied whole', {
  timeout: 300_000,
}, async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const keys = paused(3_000, '語'.repeat(256))
  const resources = [
    { queue: { queueId: 'a' } },
    { queue: { queueId: 'big' }, keys },
    { queue: { queueId: 'c' }, keys: paused(2) },
  ]
  const made = await applyResources(createSdkCaller(fixture), {
    ...nothing,
    resources,
    requestId: 'once',
  })
  assert.deepEqual(summarizeChanges(made), ['a CREATE', 'big CREATE', 'c CREATE'])
  assert.equal(made[1]?.fields.filter(({ path }) => path.startsWith('keys[')).length, keys.length)

  const sizes = (await exportAllPages(fixture)).map(
    (one) => apiCodec('Resource').encode(one).length,
  )
  assert.equal(sizes.length, 4)
  assert.ok(Math.max(...sizes) < apiLimits.pageBytesMax + 1_000, sizes.join())
  const all = await joined(fixture)
  assert.deepEqual(
    all.map((one) => one.keys.map(({ key }) => key)),
    resources.map((one) => (one.keys ?? []).map(({ key }) => key).sort()),
  )
  const again = await applyResources(createSdkCaller(fixture), { ...nothing, resources: all })
  assert.deepEqual(summarizeChanges(again), ['a NONE', 'big NONE', 'c NONE'])
})

test('a wrong or repeated key of a later slice is named by its own position', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const refusal = async (last: object): Promise<unknown> => {
    const resources = [{ queue: { queueId: 'q' }, keys: [...paused(250), last] }]
    return await applyResources(createSdkCaller(fixture), { ...nothing, resources })
  }
  await assert.rejects(refusal({ key: '' }), /resources\[0\]\.keys\[250\]\.key: is required/)
  await assert.rejects(refusal(paused(1)[0] ?? {}), /keys\[250\]\.key.*given twice/)
  assert.deepEqual(await exportAllPages(fixture), [])
})

test('a stale etag stops an apply that changes only keys of a later slice', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const ask = createSdkCaller(fixture)
  await apply(fixture, [{ queue: { queueId: 'q' }, keys: paused(100) }])
  const etag = (await ask('GetQueue', { queueId: 'q' })).queue?.etag ?? ''
  const theirs = { queue: { queueId: 'q', description: 'theirs' } }
  const racing: typeof ask = async (method, request) => {
    if (!('dryRun' in request)) await apply(fixture, [theirs])
    return await ask(method, request)
  }
  const resources = [{ queue: { queueId: 'q', etag }, keys: paused(101) }]
  await assert.rejects(applyResources(racing, { ...nothing, resources }), /etag/)
  assert.equal((await ask('GetQueue', { queueId: 'q' })).queue?.description, 'theirs')
})

test('keys of the implicit default queue are exported', async (t) => {
  const [from, to] = [await ScheduleFixture.start(t), await ScheduleFixture.start(t)]
  await from.ask('QueueService/PauseKey', { queueId: 'default', key: 'acme', reason: 'unpaid' })
  await apply(to, await exportAllPages(from))
  const [queue] = await joined(to)
  assert.equal(queue?.keys[0]?.pause?.reason, 'unpaid')
})

test('a retry after half of the keys applies the other half', async (t) => {
  const fixture = await ScheduleFixture.start(t)
  const queue = { queueId: 'q' }
  await apply(fixture, [{ queue, keys: paused(2) }], { requestId: 'same' })
  await apply(fixture, [{ queue, keys: paused(4) }], { requestId: 'same' })
  assert.equal((await joined(fixture))[0]?.keys.length, 4)
})
