// Tests how a host's attempts get their connections. A failure means that a receiver gets more
// concurrent requests than its limit says, or that attempts wait although there is room for them.

import assert from 'node:assert/strict'
import type { ServerResponse } from 'node:http'
import { test } from 'node:test'
import { systemClock } from '#base/clock'
import { type Resolve, resolverLimits } from '../names/resolver.ts'
import { buildAttempt, httpServer, report, testExecutor, until } from '../testing/test-servers.ts'

test("a host's own limit follows its newest attempt, and binds no other namespace (DELIVERY-3)", async (t) => {
  const held: ServerResponse[] = []
  const { url } = await httpServer(t, (_, response) => held.push(response))
  const executor = testExecutor(t, { connectionsPerOrigin: 3 })
  const send = (count: number, connectionsMax?: number, namespace = 'shop') =>
    Array.from({ length: count }, () =>
      report(executor, buildAttempt(url, { namespace, connectionsMax })),
    )
  const answer = async (reports: Promise<unknown>[]): Promise<void> => {
    await until(() => held.length >= reports.length)
    for (const response of held.splice(0)) response.end()
    await Promise.all(reports)
  }
  // From its second response on, a connection takes the next attempt without becoming idle.
  const opening = send(5, 5)
  assert.equal(executor.connections.count, 5, "the host's limit replaces the node's")
  await answer(opening)
  const first = send(10, 5)
  assert.equal(executor.connections.count, 5)
  const second = send(2, 10)
  assert.equal(executor.connections.count, 10, 'those that waited go first')
  const third = send(2, 4)
  await answer(first)
  await answer([...second, ...third])
  assert.equal(executor.connections.count, 4)
  void send(5, 1)
  assert.equal(executor.connections.count, 1, 'idle ones close at once')
  void send(5, undefined, 'other')
  assert.equal(executor.connections.count, 1 + 3)
})

test('a retry that needs a new connection holds up no other attempt while lookups queue', async (t) => {
  const { port } = await httpServer(t, (_, response) => response.end())
  let nowMs = 0
  let turn: Promise<void> | undefined
  // An answer with a lifetime of zero never serves after it has expired.
  const resolve: Resolve = (_, resolved) =>
    void Promise.resolve(turn).then(() => resolved(null, [{ address: '127.0.0.1', family: 4 }], 0))
  const executor = testExecutor(t, {
    clock: { ...systemClock, monotonicMs: () => nowMs },
    resolve: Object.assign(resolve, { awaitTurn: () => turn }),
  })
  const send = (needsNewConnection = false) =>
    report(executor, buildAttempt(`http://shop.test:${port}/`, { needsNewConnection }))
  await Promise.all([send(), send(), send()])
  nowMs += resolverLimits.ttlMsMin
  const lookups = Promise.withResolvers<void>()
  turn = lookups.promise
  const retry = send(true)
  assert.equal(executor.connections.count, 3, 'it replaces only one idle connection')
  assert.equal((await send()).outcome, 'SUCCEEDED')
  turn = undefined
  lookups.resolve()
  assert.equal((await retry).outcome, 'SUCCEEDED')
})
