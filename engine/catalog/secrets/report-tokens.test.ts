// Tests the tokens with which receivers report an attempt's result. A failure means that anyone
// could report a task as done.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { Keyring } from './keyring.ts'
import { ReportTokens } from './report-tokens.ts'

const tokensOf = (keyFile: string | undefined, ...oldKeyFiles: string[]): ReportTokens => {
  const read = (path: string): string => Buffer.alloc(32, path).toString('base64')
  return new ReportTokens(new Keyring({ keyFile, oldKeyFiles }, read, createPrng(1).range))
}

const attempt = { key: 'default/order.5@2026-01-01T00:00:00Z', token: 77 }

test('a token names its attempt, at every node that has the key, and no other attempt (EGRESS-6)', () => {
  const text = tokensOf('a').create(attempt) ?? ''
  assert.match(text, /^[\x21-\x7e]+$/, 'it fits into a header')
  assert.deepEqual(tokensOf('a').verify(text), attempt)
  assert.deepEqual(tokensOf('b', 'a').verify(text), attempt, 'the key was changed since')
  const forged = [
    text.replace('/77/', '/78/'),
    text.replace('order.5', 'order.6'),
    text.replace('default/', 'other/'),
    text.slice(0, -1),
    `${text}A`,
    '',
    'x',
  ]
  for (const one of forged) assert.equal(tokensOf('a').verify(one), undefined, one)
  assert.equal(tokensOf('b').verify(text), undefined)
})

test('without a key there are no tokens', () => {
  assert.equal(tokensOf(undefined).create(attempt), undefined)
})
