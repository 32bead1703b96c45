// Tests the demo's output, which is the first thing that a newcomer sees. A failure means that its
// lines wrap, or that it shows downtime as dispatch delay.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stripVTControlCharacters } from 'node:util'
import { createDeliveryPrinter, suggestNextSteps } from './dev-demo.ts'

test('deliveries fit a terminal, and the address of the dashboard stays in sight', () => {
  const said: string[] = []
  let nowMs = Date.parse('2026-12-23T08:00:00Z')
  const dashboard = 'http://127.0.0.1:7402/'
  const show = createDeliveryPrinter(
    { say: (text) => said.push(stripVTControlCharacters(text)), dashboard },
    () => nowMs,
  )
  const taskId = 'demo-every-5s@20261223T075500.000Z'
  show({ by: 'webhook', taskId, attempt: 3, dueMs: nowMs - 300_000 })
  nowMs += 999_999
  for (let i = 0; i < 40; i += 1)
    show({ by: 'webhook', taskId, attempt: 12, dueMs: nowMs - 999_999 })
  assert.match(said[3] ?? '', /due while stopped$/)
  assert.match(said[4] ?? '', /12 +999999 ms$/)
  for (const text of said) assert.ok(text.length <= 80, `${text.length} columns: ${text}`)
  for (let from = 0; from + 20 <= said.length; from += 1) {
    assert.ok(said.slice(from, from + 20).some((text) => text.includes(dashboard)))
  }
})

test('the demo suggests killing a node only if a majority remains', () => {
  const suggestsKill = (endpoints: string[]): boolean =>
    suggestNextSteps('', '', { pid: 7, endpoints, dashboard: '' }).join().includes('kill -9 7')
  assert.deepEqual([['a'], ['a', 'b'], ['a', 'b', 'c']].map(suggestsKill), [false, false, true])
})
