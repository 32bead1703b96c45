// Tests how a payload's content type is inferred. A failure means that receivers and workers get
// JSON labelled as bytes, or the reverse.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Violations } from '#engine/kernel/violations'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import { apiCodec } from '#proto'
import { parseTaskDefinition } from './task-input.ts'

test('a payload without a type is JSON if it reads as JSON', () => {
  const typeOf = (payload: string | Buffer): string => {
    const target = { webhook: { url: 'https://example.com/hook' } }
    const codec = apiCodec('Task')
    const task = codec.decode(codec.encode({ payload: Buffer.from(payload), target }))
    const v = new Violations()
    const definition = parseTaskDefinition(task, { violations: v, path: 'task.', nowMs: 0 })
    v.check()
    return decodeSpec(definition.spec).contentType
  }
  for (const json of ['{"a":1}', ' [1]', '"text"', 'null', '-1']) {
    assert.equal(typeOf(json), 'application/json', json)
  }
  for (const other of ['', 'nightly', '{a:1}', 'a=1&b=2', Buffer.from([0x22, 0xff, 0x22])]) {
    assert.equal(typeOf(other), '', String(other))
  }
})
