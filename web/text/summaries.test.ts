// Tests the dashboard's one-line summaries. A failure means that a summary contradicts the
// underlying numbers.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeFilter } from './filter-words.ts'
import { groupSubject, groupTitle, runnableCount, waitText } from '../pages/failures/group-words.ts'
import type { Task } from '../messages.ts'
import { progressText, describeOperationState } from '../pages/operations/operation-words.ts'
import { plainMessage } from '../api/plain-message.ts'
import { receiverState } from './receiver-state.ts'
import { failuresText, runDurationMs, skippedText } from '../pages/schedules/run-figures.ts'

const at = (second: number): string => new Date(second * 1_000).toISOString()

test('a group is named by its path, its type of error or its queue', () => {
  const group = {
    target: 'shop',
    path: '/invoices/*',
    httpStatus: 500,
    lastResponse: btoa('locked'),
  }
  assert.equal(groupSubject(group), 'HTTP 500 from shop/invoices/*: locked')
  const handler = { target: 'send', targetKind: 'worker' }
  assert.equal(groupTitle({ ...handler, errorType: 'TypeError' }), 'TypeError at handler send')
  const expired = { ...handler, queue: 'mail', expiredCount: '39' }
  assert.equal(groupTitle(expired), 'Expired in queue mail, for handler send')
})

test('tasks that wait for their receiver are not offered to be run now', () => {
  const group = { retryingCount: '35', readyCount: '34' }
  assert.deepEqual(
    [runnableCount(group, true), waitText(group, true)],
    [0, '35 wait for the receiver'],
  )
  assert.deepEqual(
    [runnableCount(group, false), waitText(group, false)],
    [1, '34 are ready, but held back'],
  )
})

test('a retry claims no success of its tasks, and a stopped operation is stopping first', () => {
  const counts = { totalCount: '23', succeededCount: '23' }
  const redrive = { kind: 'OPERATION_KIND_REDRIVE', state: 'OPERATION_STATE_SUCCEEDED' } as const
  assert.deepEqual(describeOperationState(redrive), ['finished', ''])
  assert.equal(progressText({ ...redrive, ...counts }), '23 of 23 queued again')
  // The count includes tasks that needed the change, but were left out.
  assert.equal(
    progressText({ ...redrive, unchangedCount: '1' }),
    '0 queued again, 1 left unchanged',
  )
  assert.equal(
    describeOperationState({ state: 'OPERATION_STATE_RUNNING', stopping: true })[0],
    'stopping',
  )
})

test("a schedule's figures agree with its runs", () => {
  const recovered: Task = { state: 'TASK_STATE_COMPLETED', redriveCount: 1 }
  const runs: Task[] = [recovered, { state: 'TASK_STATE_FAILED' }, recovered]
  const failing = (consecutiveFailures: number) => ({ stats: { consecutiveFailures } })
  const text = 'The last 3 runs failed, and 2 of them succeeded when retried'
  assert.deepEqual([failuresText(failing(3), runs), failuresText(failing(1), runs)], [text, ''])
  const stats = {
    consecutiveFailures: 1,
    lastFailure: { taskId: 'a' },
    lastSuccess: { taskId: 'a' },
  }
  assert.equal(failuresText({ stats }, []), '')
  assert.equal(runDurationMs({ startTime: at(0), lastStartTime: at(200), endTime: at(201) }), 1_000)
  const skipped = [30, 20, 5].map(
    (second): Task => ({ skipReason: 'SKIP_REASON_PAUSED', nominalTime: at(second) }),
  )
  const paused = { pause: { pauseTime: at(10) }, stats: { skipped: [{ count: '1' }] } }
  assert.equal(skippedText(paused, skipped, true), '3')
  assert.equal(skippedText(paused, skipped.slice(0, 2), true), '3+')
})

test('a receiver that fails a third of its attempts is not ok', () => {
  const ok = { state: 'RECEIVER_STATE_OK', attemptCount: '100' } as const
  assert.equal(receiverState({ ...ok, failureCount: '35' }), 'flaky')
  assert.equal(receiverState({ ...ok, failureCount: '4' }), 'ok')
})

test('errors name no method and no character class', () => {
  assert.equal(
    plainMessage('task_id: must be 1 to 200 of [A-Za-z0-9_.:~-]'),
    'Task id: must be 1 to 200 characters: letters, digits or _ . : ~ -',
  )
  assert.equal(
    plainMessage('key/a may not call ClusterService/GetClusterStatus: it needs the role viewer'),
    'This needs the role viewer.',
  )
})

test("messages name no field of the API, and keep the user's own names", () => {
  const wordings = {
    'spec.cron[0]: skips February': 'Cron: skips February',
    'schedule.jitter: shorten it, or use ALLOW_ALL': 'Jitter: shorten it, or use allow all',
    '12 tasks match, more than max_affected': '12 tasks match, more than the bound',
    'check it, and set force (--force) to go on': 'check it, and force it to go on',
    'a redrive needs --force, or --new-key': 'a redrive needs force, or a new idempotency key',
    'end it with UndrainQueue': 'end it with "Accept tasks again"',
  }
  for (const [message, plain] of Object.entries(wordings))
    assert.equal(plainMessage(message), plain)
  const own = ['no queue send_mail', 'example.com: refused', '"max_age" is no label', 'a?task_id=1']
  for (const message of own) assert.equal(plainMessage(message), message)
})

test('a move shows its bytes and the time left', () => {
  const transfer = { doneBytes: '2048', totalBytes: '4096', timeLeft: '30s', installing: true }
  assert.match(progressText({ transfer }), /^0 done, 2.*B of about 4.*B installed, 30 ?s left$/)
})

test("a filter's states can wrap, and its other values stay as they were typed", () => {
  assert.equal(
    describeFilter('shop', { state: 'pending,ready', selector: 'a=b,c=d' }),
    'In namespace shop: state pending, ready; labels a=b,c=d.',
  )
})
