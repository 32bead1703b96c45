// Tests reading and writing resource files in the dashboard. A failure means that a file changes on
// its way through the dashboard, or cannot be applied again.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { formatResourceFile, placeOf, resourcesIn } from './resource-file.ts'

const meant = { 'queue.labels.*': 'text', payloadJson: 'json' } as const
const valuesIn = (text: string): unknown[] => resourcesIn(text, meant).map(({ value }) => value)

test('the slices of a queue become one entry', () => {
  const slice = (queueId: string, key: string) => ({ queue: { queueId }, keys: [{ key }] })
  const file = formatResourceFile(
    [slice('a', '1'), slice('a', '2'), { queue: { queueId: 'b' }, keys: [] }],
    'yaml',
  )
  assert.deepEqual(valuesIn(file), [
    { queue: { queueId: 'a' }, keys: [{ key: '1' }, { key: '2' }] },
    { queue: { queueId: 'b' } },
  ])
})

test('text stays as it was typed, and a field is found by its line', () => {
  const text = '- queue:\n    queueId: mail\n    max_tasks: 5\n    labels: { version: 1.10 }'
  const queue = { queueId: 'mail', max_tasks: 5, labels: { version: '1.10' } }
  assert.deepEqual(valuesIn(text), [{ queue }])
  const place = placeOf('resources[0].queue.maxTasks', resourcesIn(text, meant))
  assert.equal(place, 'Line 3, queue mail: max_tasks')
})

test('a long number keeps its digits', () => {
  const text = '[{"payloadJson":{"order":12345678901234567891}}]'
  assert.equal(JSON.stringify(valuesIn(text)), text)
})

test('any text is a list of resources, or is refused in our own words', async () => {
  const any = fc.property(fc.oneof(fc.string(), fc.json()), (text) => {
    let resources: unknown
    try {
      resources = valuesIn(text)
    } catch (error) {
      assert.match((error as Error).message, /^Line \d+: |^There is no resource/)
      return
    }
    assert.ok(Array.isArray(resources))
  })
  await fc.assert(any, { numRuns: 500 })
})
