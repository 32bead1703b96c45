// Tests the cache for decoded bytes. A failure means that a task gets the target of another, or
// that targets are decoded again and again.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { cacheByBytes } from './bytes-cache.ts'

const toText = (bytes: Uint8Array) => Buffer.from(bytes).toString()

test('keys that alternate are decoded once each', () => {
  const decoded: string[] = []
  const read = cacheByBytes((bytes) => decoded.push(toText(bytes)))
  const urls = Array.from({ length: 8 }, (_, host) => `https://host-${host}.example/hook`)
  for (const url of [...urls, ...urls, ...urls]) read(Buffer.from(url))
  assert.deepEqual(decoded, urls)
})

test('keys that share a slot get their own values', () => {
  const read = cacheByBytes(toText)
  for (let key = 0; key < 2_000; key += 1) assert.equal(read(Buffer.from(`${key}`)), `${key}`)
})

test('a value does not change when the caller reuses its buffer', () => {
  const read = cacheByBytes((bytes) => bytes)
  const buffer = Buffer.from('first')
  const value = read(buffer)
  buffer.write('other')
  assert.equal(toText(value), 'first')
})
