// Tests how the dashboard masks secret headers. A failure means that a shared screen shows a token
// in a command or in JSON.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { schedctl } from './schedctl.ts'
import { maskCommand, formatMaskedJson } from './secret-headers.ts'

test('a command shows all but the values of secret headers', () => {
  const commandOf = (value: string): string =>
    schedctl('task create', [], { header: [`Authorization=${value}`, 'X-A=b c'], data: 'key=1' })
  for (const value of ['abc', 'Bearer abc', "it's so", 'a\tb']) {
    assert.equal(maskCommand(commandOf(value)), commandOf('•••'), value)
  }
})

test('JSON hides them wherever a target is', () => {
  const of = (token: string): object => ({
    callbacks: [{ target: { webhook: { headers: { 'X-Token': token, 'X-A': 'b' } } } }],
    labels: { headers: 'key' },
  })
  assert.deepEqual(JSON.parse(formatMaskedJson(of('abc'))), of('•••'))
})
