// Tests the code against the lint rules that need types. A failure means that some code drops a
// promise or misses a case of a switch; `npm run check` shows it.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { typeAwareLint } from './static-checks.ts'

test('the lint rules that need types hold', { timeout: 300_000 }, async () => {
  const result = await typeAwareLint().run()
  assert.ok(result.ok, result.ok ? '' : result.output)
})
