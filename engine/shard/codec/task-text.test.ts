// Tests the printer of stored task records. A failure means that the manual's layout of a task
// record is not the one on disk.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import type { TaskRecord } from '#machine'
import { defaultRetryPolicy } from './definition-codec.ts'
import { encodeTask } from './record-codec.ts'
import { formatStoredTask } from './task-text.ts'

const page = new URL('../../../docs/internals/storage-layout.md', import.meta.url)

const task: TaskRecord = {
  key: 'shop/order-7',
  number: 42,
  state: 'CANCELLED',
  version: 3,
  definition: {
    fireAtMs: 1_800_000_060_000,
    queue: 'mail',
    priority: 5,
    retry: { ...defaultRetryPolicy, maxAttempts: 4 },
    attemptTimeoutMs: 30_000,
    startDeadlineMs: 90_000,
    guarantee: 'AT_MOST_ONCE',
    retentionMs: 86_400_000,
    spec: Buffer.of(0x2a, 0x02, 0x68, 0x69),
  },
  createdAtMs: 1_800_000_000_000,
  updatedAtMs: 1_800_000_002_000,
  nextAttemptAtMs: 0,
  attemptCount: 0,
  lease: undefined,
  attempts: [],
  endedAtMs: 1_800_000_002_001,
  endReason: 'CANCELLED_BY_CLIENT',
  requests: [{ hash: 977, version: 1, attempt: 0 }],
  origin: undefined,
}

test('the example in the storage layout is what the printer shows of a packed task', () => {
  const text = formatStoredTask(encodeTask(task, 2))
  assert.ok(readFileSync(page, 'utf8').includes(`\`\`\`text\n${text}\n\`\`\``), text)
})

test('a record of format 1 is printed too, and no control character is', () => {
  const text = formatStoredTask(encodeTask({ ...task, key: 'shop/\u001b[2J' }))
  assert.match(text, /^format 1, \d+ bytes\n.*state: 'CANCELLED'/)
  assert.ok(!text.includes('\u001b'))
})
