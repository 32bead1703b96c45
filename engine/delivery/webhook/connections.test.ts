// Tests the limit on connections to a host. A failure means that a receiver gets more concurrent
// requests than its limit says, or a changed limit does not reach the attempts that wait.

import assert from 'node:assert/strict'
import type { ServerResponse } from 'node:http'
import { test } from 'node:test'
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
  await answer(send(5, 5))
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
