// Tests the SDK's adapters for web frameworks. A failure means that a framework's module needs its
// secrets at build time, stays broken after one failure, or hands a handler the context of another
// request. test-cluster/operations/packages/frameworks.cluster.ts runs the modules in the real
// frameworks.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '../receiver/index.ts'
import * as hono from './hono.ts'
import * as nestjs from './nestjs.ts'
import * as next from './next.ts'

const unsigned = () => ({ secrets: 'UNSIGNED', store: memoryStore() }) as const

const webhook = (id: string): Request =>
  new Request('http://127.0.0.1/', { method: 'POST', headers: { 'webhook-id': id }, body: '{}' })

test('an options factory runs once at the first request, and again if it failed', async () => {
  let callCount = 0
  const route = next.webhookHandler(async () => {
    callCount += 1
    if (callCount === 1) throw new Error('the database is down')
    return { ...unsigned(), handle: ({ id }) => ({ body: id }) }
  })
  assert.equal(callCount, 0)
  await assert.rejects(route(webhook('a')), /the database is down/)
  const responses = await Promise.all([route(webhook('a')), route(webhook('b'))])
  assert.deepEqual(await Promise.all(responses.map((each) => each.text())), ['a', 'b'])
  assert.equal(callCount, 2)
})

test('options that are passed directly are checked at once', () => {
  const options = { secrets: [], store: memoryStore(), handle: () => {} }
  assert.throws(() => hono.webhookHandler(options), /secrets: give at least one/)
  assert.throws(() => nestjs.webhookHandler(options), /secrets: give at least one/)
  assert.throws(() => next.webhookHandler(options), /secrets: give at least one/)
})

test('concurrent requests each get their own Hono context', async () => {
  const contextOf = (user: string) => {
    const raw = webhook(user)
    return { user, req: { raw, arrayBuffer: () => raw.arrayBuffer() } }
  }
  const route = hono.webhookHandler({
    ...unsigned(),
    handle: ({ id }, _, { user }: ReturnType<typeof contextOf>) => ({ body: `${id} ${user}` }),
  })
  const responses = await Promise.all([route(contextOf('a')), route(contextOf('b'))])
  assert.deepEqual(await Promise.all(responses.map((each) => each.text())), ['a a', 'b b'])
})
