// Tests how chains and inputs are shown. A failure means that a group passes for a chain, that
// steps are out of order, or that a list shows another input than the job gets.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toBase64 } from '#web/text/format'
import type { Task } from '#web/messages'
import { orderSteps } from './chain.ts'
import { chainedContentType, formatInputStart } from './parts/input-text.ts'

const buildStep = (at: number): Task => ({
  parent: { name: `#${at}`, ...(at > 0 && { after: [`#${at - 1}`] }) },
})
const buildLast = (totalCount: number): Task => ({ awaited: { totalCount, sealed: true } })

test('steps are ordered by number, and a deleted one keeps its place', () => {
  const steps = Array.from({ length: 12 }, (_, at) => buildStep(at))
  const last = buildLast(12)
  const started = { parent: { name: '#0', startedByParent: true } }
  const children = [...steps.slice(1).toReversed(), started]
  assert.deepEqual(orderSteps(last, children), [undefined, ...steps.slice(1), last])
})

test('a group is a chain only if each member waits for the one before', () => {
  const parallel = { parent: { name: '#2' } }
  assert.equal(orderSteps(buildLast(3), [buildStep(0), buildStep(1), parallel]), undefined)
  assert.equal(orderSteps(buildLast(1), [buildStep(0)]), undefined)
  const chained = { ...buildLast(1), contentType: chainedContentType }
  assert.equal(orderSteps(chained, [buildStep(0)])?.length, 2)
  // A step in the middle has a predecessor, which is not its child.
  assert.equal(orderSteps({ ...chained, ...buildStep(1) }, []), undefined)
})

test('an input is shown on one line, and cut between characters', () => {
  const show = (text: string): string => formatInputStart({ payload: toBase64(text) })
  assert.equal(show('{"to":"a  b","ids":[1]}'), '{ "to": "a  b", "ids": [ 1 ] }')
  assert.equal(show(`x${'😀'.repeat(200)}`), `x${'😀'.repeat(99)} …`)
  assert.equal(show('result-of:{"member":"#0"}'), 'result-of:{"member":"#0"}')
})

test("a step's input names the step that provides it", () => {
  const show = (json: string): string =>
    formatInputStart({ payload: toBase64(`result-of:${json}`), contentType: chainedContentType })
  assert.equal(show('{"member":"#0"}'), 'The result of step #0')
  assert.equal(show('{"member":"#1","into":"x","with":{}}'), 'The result of step #1 as x')
  assert.equal(
    show('{"member":"#1","into":"x","with":{"id":9007199254740993}}'),
    'The result of step #1 as x, with {"id":9007199254740993}',
  )
})
