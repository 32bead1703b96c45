// If this breaks, tasks are found under the target of another one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeSpec } from './codec/task-spec.ts'
import { searchedPart } from './spec-part.ts'

function specTo(url: string): Buffer {
  const webhook = { url, method: 0, headers: {} }
  const spec = { target: { webhook }, payload: new Uint8Array(3), contentType: '' }
  return Buffer.from(encodeSpec({ ...spec, labels: {}, metadata: {} }))
}

test('the target is that of the bytes as they are now, also where others lay before', () => {
  const [first, second] = [specTo('http://one.example/a'), specTo('http://two.example/a')]
  assert.equal(searchedPart(first).target, 'one.example')
  first.set(second)
  assert.equal(searchedPart(first).target, 'two.example')
  assert.equal(searchedPart(specTo('http://one.example/a')).target, 'one.example')
})
