// Tests how far a failure reaches. A failure means that healthy routes are held back, or that URLs
// with ids get past an open breaker or fill the memory.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { murmur2 } from '@platformatic/kafka'
import * as fc from '#fast-check'
import { encodeSpec, type SpecMessage } from '#engine/shard/codec/task-spec'
import { anyDefinition } from '#engine/testing/solo-shard'
import { CircuitBreakers } from './circuit-breaker.ts'
import { choosePartition } from './partitions.ts'
import { routeLimits } from './suspect-routes.ts'
import { describeRoute, listTaskRoutes, listUrlRoutes, type TaskRoutes } from './task-routes.ts'

function toRoutes(path: string, taskKey = ''): TaskRoutes {
  return { taskKey, names: listUrlRoutes(`http://h${path}`), isBroker: false, hasTimedOut: false }
}

/** Offers a thousand tasks, of which each admitted one is told to wait for a minute. */
function throttle(pathOf: (at: number) => string) {
  const all = new CircuitBreakers({ concurrency: 512, perHostMax: 64 })
  const find = (routes: TaskRoutes): string | undefined => all.suspectsOf('h')?.find(routes)
  let sentCount = 0
  for (let at = 0; at < 1_000; at += 1) {
    const routes = toRoutes(pathOf(at), `t${at}`)
    const admission = all.enter('h', at, find(routes))
    if (admission === undefined) continue
    sentCount += 1
    all.leave(admission, 'THROTTLED', at, { routes, retryAfterMs: 60_000 })
  }
  const roomAt = (path: string): number => all.roomAt('h', 1_000, find(toRoutes(path)))
  return { all, sentCount, roomAt }
}

const toWord = (at: number): string =>
  `${at}`.replaceAll(/\d/g, (digit) => 'abcdefghij'.charAt(+digit))

for (const [name, pathOf, healthy] of [
  ['/search', () => '/search', '/mail'],
  ['/hooks/*', () => '/hooks/7?secret=s', '/hooks/8'],
  ['/orders/*/pay', (at: number) => `/orders/${at}/pay`, '/orders/1/ship'],
  ['/v1/users/…', (at: number) => `/v1/users/${toWord(at)}`, '/v2/users/b'],
] as const) {
  test(`failures at ${name} leave ${healthy} alone (LIMIT-30)`, () => {
    const { all, sentCount, roomAt } = throttle(pathOf)
    assert.ok(sentCount <= 4, `${sentCount} were sent`)
    assert.deepEqual([roomAt(pathOf(5_000)), roomAt(healthy)], [0, 64])
    assert.ok(all.listFailingRoutes('h', 1_000).map(describeRoute).includes(name))
    assert.deepEqual(all.openHosts(200_000), [], 'a route without tasks is forgotten')
    assert.equal(all.suspectsOf('h'), undefined)
  })
}

test('failures of unrelated routes hold back the host (LIMIT-30)', () => {
  const { sentCount, roomAt } = throttle((at) => `/${toWord(at)}`)
  assert.deepEqual([sentCount, roomAt('/mail')], [4, 0])
})

test('a host has a bounded number of suspect routes', () => {
  const suspects = throttle(() => '/a').all.suspectsOf('h') ?? assert.fail()
  for (let at = 0; at < 1_000; at += 1) {
    suspects.blame(toRoutes(`/${toWord(at >> 2)}/${at >> 1}`, `t${at}`), 'FAILED', 0)
  }
  assert.equal(suspects.size, routeLimits.routesMax)
})

test('each kind of broker has routes', () => {
  const list = (destination: Partial<SpecMessage>): string => {
    const target = { queue: { connection: 'bus', headers: {}, ...destination } }
    const spec = encodeSpec({
      target,
      payload: new Uint8Array(0),
      contentType: '',
      labels: {},
      metadata: {},
    })
    const task = { key: 'n/t', definition: { ...anyDefinition, spec }, attempts: [] }
    return listTaskRoutes(task, (topic) => (topic === 'a' ? ['k:1'] : undefined)).names.join('; ')
  }
  assert.equal(
    list({ kafka: { topic: 'a', key: '' } }),
    'partition 0 of topic a (broker k:1); broker k:1',
  )
  assert.equal(list({ kafka: { topic: 'b', key: '' } }), 'topic b')
  assert.equal(list({ nats: { subject: 'a.7' } }), 'subject a.7; subject a.*; subject a.…')
  assert.equal(list({ redisStream: { key: 'a\nb', maxLength: 0 } }), 'stream a b')
  assert.equal(list({ sqs: { queueUrl: 'q', messageGroupId: '' } }), 'queue q')
  const rabbitmq = { exchange: 'e', routingKey: 'k', transient: false }
  assert.equal(list({ rabbitmq }), 'routing key k of exchange "e"; exchange "e"')
})

test("a key's partition is the one that the Kafka library computes", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 50 }), fc.integer({ min: 1 }), (bytes, count) => {
      const key = Buffer.from(bytes)
      assert.equal(choosePartition(key, count), (murmur2(key) & 0x7fff_ffff) % count)
    }),
    { numRuns: 2_000 },
  )
})
