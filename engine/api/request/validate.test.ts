// If this breaks, nodes of two versions take the repetition of a request for another one, and
// refuse it as REQUEST_REUSED.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { contentBits } from '#engine/kernel/hash'

test('the same content has the same bits in every version', () => {
  const webhook = { url: 'http://127.0.0.1:1234/hook', method: 0, headers: {} }
  const time = { seconds: '1766390000', nanos: 0 }
  const payload = new Uint8Array(100).fill(7)
  assert.equal(contentBits(payload, { webhook }, '', 0, {}, {}, time, null), 1_149_910)
  assert.equal(contentBits('a', 1, null), 541_879)
  assert.equal(contentBits({ on: true, list: ['é', 2.5], '': undefined }, [], 7n), 1_901_563)
})

test('the order of keys does not count, and times by name are left out', () => {
  assert.equal(contentBits({ a: 1, b: 2 }), contentBits({ b: 2, a: 1 }))
  assert.equal(contentBits({ a: 1, atTime: 5 }), contentBits({ a: 1 }))
  assert.notEqual(contentBits({ a: 1 }), contentBits({ a: 2 }))
})
