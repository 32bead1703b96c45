// Tests how schedctl prints a dead letter. A failure means that whoever looks at a dead letter does
// not see where its handler failed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { deadLetterKind } from './task-kinds.ts'
import type { CellFormatter } from '../output/output.ts'
import { formatPairs } from '../output/table.ts'

test('a dead letter shows the stack of its last attempt', () => {
  const attempts = [
    { attemptNumber: 1, error: { stack: 'Error: old' } },
    { attemptNumber: 2, error: { stack: 'Error: new\n    at charge\n' } },
  ]
  const show = new Proxy({}, { get: () => () => '' }) as CellFormatter
  const lines = formatPairs(deadLetterKind.details?.({ attempts }, show) ?? [])
  assert.match(lines.join('\n'), /\nstack: +Error: new\n +at charge$/)
})

test('a dead letter shows its reason once', () => {
  const letter = {
    reason: 'DEAD_LETTER_REASON_MAX_ATTEMPTS',
    task: { endReason: 'END_REASON_MAX_ATTEMPTS' },
  }
  const show = new Proxy({}, { get: () => () => '' }) as CellFormatter
  const reasons = deadLetterKind.details?.(letter, show).filter(([name]) => name === 'reason')
  assert.deepEqual(reasons, [['reason', 'MAX_ATTEMPTS']])
})
