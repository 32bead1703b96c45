// Pins the numbers under which states and outcomes are stored. Changing them would misread stored
// tasks, events and log entries, and give two versions different state hashes.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { attemptOutcomes, liveStates, namesByCode, taskStates, terminalStates } from './states.ts'

const live = ['PENDING', 'CLAIMED', 'RUNNING', 'RETRYING']
const terminal = ['COMPLETED', 'FAILED', 'CANCELLED', 'EXPIRED', 'SKIPPED']

test('task states keep their stored numbers', () => {
  assert.deepEqual(namesByCode(taskStates, 'record'), [...live, ...terminal])
  assert.deepEqual([...namesByCode(taskStates, 'event')], [undefined, ...live, ...terminal])
  assert.deepEqual([...namesByCode(taskStates, 'stateHash')], [undefined, ...live, ...terminal])
  assert.deepEqual([liveStates, terminalStates], [live, terminal])
})

test('attempt outcomes keep their stored numbers', () => {
  const first = ['SUCCEEDED', 'FAILED_RETRYABLE', 'FAILED_PERMANENT', 'TIMED_OUT']
  const later = ['NOT_SENT', 'BROKEN_OFF', 'THROTTLED', 'TARGET_DISABLED', 'SNOOZED']
  const recorded = [...first, 'LEASE_EXPIRED', 'CANCELLED', ...later]
  assert.deepEqual(namesByCode(attemptOutcomes, 'record'), recorded)
  assert.deepEqual(namesByCode(attemptOutcomes, 'command'), [...first, ...later, 'ACCEPTED'])
  assert.deepEqual(namesByCode(attemptOutcomes, 'released'), ['NOT_SENT', 'SNOOZED'])
})
