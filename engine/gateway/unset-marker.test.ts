// A failure means that a worker refuses a job from Python, or gets a damaged payload.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chainedContentType } from '#engine/kernel/input-form'
import { readsUnsetMarker, removeUnsetMarker } from './unset-marker.ts'

const marker = ',"$schedd:unset":[["a","é"]]'
const remove = (text: string, type = 'application/json'): string =>
  Buffer.from(removeUnsetMarker(Buffer.from(text), type)).toString()

test('the marker is removed from the arguments, and from nowhere else', () => {
  assert.equal(remove(`{"é":9007199254740993${marker}}`), '{"é":9007199254740993}')
  const step = 'result-of:{"member":"1","into":"b","with":{"a":{}'
  assert.equal(remove(`${step}${marker}}}`, chainedContentType), `${step}}}`)
  const nested = `{"a":{"b":1${marker}}`
  for (const text of ['', '{}', '{"a":[[]]}', `${nested}}`, `${nested},"c":[[]]}`])
    assert.equal(remove(text), text)
  assert.equal(remove(`{"a":1${marker}}`, 'text/plain'), `{"a":1${marker}}`)
})

test('only workers that may understand the marker get it', () => {
  const readers = ['schedd-python/0.8.0', 'schedd-python/0.10.0', 'a proxy']
  const all = [...readers, 'schedd-python/0.7.0', 'schedd-go/0.8.0', '@schedd/client 0.8.0']
  const labels = { 'schedd/application': 'shop' }
  const found = all.filter((clientVersion) => readsUnsetMarker({ clientVersion, labels }))
  assert.deepEqual(found, readers)
  assert.equal(readsUnsetMarker({ clientVersion: 'okhttp', labels: {} }), false)
})
