// Tests the live view of a task's log. A failure means that a running handler's log or progress
// does not reach the dashboard or a terminal, its text is taken for markup or escape codes, or it
// is gone when the attempt has ended.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertAccessible, runShownCommand, startDashboard } from './support.ts'

test('log and progress are live in the dashboard and in schedctl, and stay', async (t) => {
  const shown = await startDashboard(t)
  if (shown === undefined) return
  const { client, page } = shown
  const create = 'task create --id a --worker h --retry-waits 1d,3d --attempt-timeout 10m'
  await runShownCommand(shown, `schedctl ${create} --on-failure worker:told --if-exists replace`)
  const poll = {
    workerId: 'w',
    queues: ['default'],
    wait: { seconds: 30 },
    leaseTtl: { seconds: 600 },
  }
  const [{ attempt, task } = {}] = (await client.call('LeaseTasks', poll, { deadlineMs: 60_000 }))
    .assignments
  assert.equal(task?.callbacks[0]?.target?.worker?.handler, 'told')
  const report = { taskId: 'a', leaseToken: attempt?.leaseToken ?? '' }
  const following = runShownCommand(shown, 'schedctl task logs a --follow 2>&1')
  await page.goto('/#/default/tasks/a')
  await page.getByText('1d, 3d').waitFor()
  const log = [{ lineNumber: 3, message: '<b>read</b>\u001b[2J' }]
  await client.call('HeartbeatTask', {
    report,
    progress: { progress: 'orders', done: 1, total: 4, log },
  })
  await page.getByRole('group', { name: 'Log' }).getByText('<b>read</b>').waitFor()
  assert.equal(
    await page.getByRole('progressbar', { name: 'Progress' }).getAttribute('value'),
    '0.25',
  )
  await assertAccessible(page)
  const lastProgress = { log: [{ level: 'LOG_LEVEL_ERROR' as const, message: 'last' }] }
  await client.call('CompleteTask', { report: { ...report, lastProgress } })
  await page.getByText('Succeeded').first().waitFor()
  await page.getByRole('group', { name: 'Log' }).getByText('last').waitFor()
  await page.getByText('1 of 4, orders').waitFor()
  const lines =
    /2 lines of attempt 1 are not kept\)\n\S+Z {2}#1 {2}INFO +<b>read<\/b>\n[^]*ERROR +last\n/
  assert.match(await following, lines)
  assert.match(await following, /task a is COMPLETED\n$/)
  const all = JSON.parse(await runShownCommand(shown, 'schedctl task logs a -o json'))
  assert.deepEqual(
    all.map(({ lineNumber }: { lineNumber: number }) => lineNumber),
    [3, 4],
  )
})
