// Tests how the dashboard shows a handler that outlives its attempt. A failure means that the
// dashboard hides that a handler is still running, or that it has succeeded.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startDashboard } from './support.ts'

test('a task shows a handler that overruns, and a success that came too late', async (t) => {
  const shown = await startDashboard(t)
  if (shown === undefined) return
  const { client, page } = shown
  await client.createTask({ taskId: 'a', worker: {}, attemptTimeoutMs: 1_000 })
  const spans = { wait: { seconds: 30 }, leaseTtl: { seconds: 600 } }
  const poll = { workerId: 'w', queues: ['default'], reportsTimeouts: true, ...spans }
  const { assignments } = await client.call('LeaseTasks', poll, { deadlineMs: 60_000 })
  await page.goto('/#/default/tasks/a')
  await page.getByText('Attempt 1 has timed out, but its handler is still running').waitFor()
  await client.cancelTask('a')
  const report = { taskId: 'a', leaseToken: assignments[0]?.attempt?.leaseToken ?? '' }
  const late = client.call('CompleteTask', { report, completed: { acceptLate: true } })
  await assert.rejects(late, { code: 'STALE_LEASE' })
  await page.reload()
  await page.getByText('Attempt 1 did succeed').waitFor()
  await page.getByText('succeeded too late').waitFor()
})

test('a dead letter that succeeded too late is marked, and a retry asks first', async (t) => {
  const shown = await startDashboard(t)
  if (shown === undefined) return
  const { client, page } = shown
  await client.createTask({
    taskId: 'a',
    worker: {},
    attemptTimeoutMs: 1_000,
    retry: { maxAttempts: 1 },
  })
  const poll = { workerId: 'w', queues: ['default'], wait: { seconds: 30 } }
  const { assignments } = await client.call('LeaseTasks', poll, { deadlineMs: 60_000 })
  await page.goto('/#/default/tasks/a')
  await page.getByRole('button', { name: 'Edit and retry' }).waitFor()
  const report = { taskId: 'a', leaseToken: assignments[0]?.attempt?.leaseToken ?? '' }
  const late = client.call('CompleteTask', { report, completed: { acceptLate: true } })
  await assert.rejects(late, { code: 'STALE_LEASE' })
  await page.goto('/#/default/dead-letters')
  await page.getByRole('cell').getByText('succeeded too late').waitFor()
  await page.getByRole('button', { name: 'Retry a', exact: true }).click()
  await page.getByText('A retry repeats its work.').waitFor()
  assert.equal((await client.getTask('a')).state, 'FAILED')
})
