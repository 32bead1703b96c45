// Tests task groups in the dashboard. A failure means that a group's page hides its failed children
// or loses them on its second page, calls a waiting task due, or ends a wait without saying so.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertAccessible, assertFits, saveScreenshots, startDashboard } from './support.ts'

const work = (handler: string) => ({ target: { worker: { handler } } })

test('a group shows its failed children first, and goes on when they are retried', async (t) => {
  const shown = await startDashboard(t)
  if (shown === undefined) return
  const { client, page } = shown
  const sees = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
  const follow = (name: string | RegExp) =>
    page.getByRole('link', { name, exact: true }).last().click()
  const lease = async (handler: string) => {
    const poll = { workerId: 'w', queues: ['default'], handlers: [handler], wait: { seconds: 9 } }
    const [one] = (await client.call('LeaseTasks', poll)).assignments
    return { taskId: one?.task?.taskId ?? '', leaseToken: one?.attempt?.leaseToken ?? '' }
  }
  await client.call('CreateGroup', {
    task: { ...work('report'), taskId: 'billing' },
    children: [
      ...Array.from({ length: 105 }, (_, at) => ({ name: `charge-${at}`, task: work('charge') })),
      { name: '<b>rates</b>', task: work('rates') },
      { name: 'convert', task: work('convert'), after: ['<b>rates</b>'] },
    ],
  })
  const failed = { message: 'the bank is closed', permanent: true }
  await client.call('FailTask', { report: await lease('rates'), failed })

  await page.goto('/#/default/failures')
  await sees('Awaited tasks failed or late, for handler convert')
  // The cause of this failure is a sibling, so the retry has to start at the parent.
  await page.getByRole('button', { name: /^Retry members/ }).click()
  await sees('--parent billing')
  await press('Go back')
  await page.goto('/#/default/tasks?states=PENDING')
  await follow('include them')
  await page.getByRole('row', { name: /waits for 105 of 107 children.*–/ }).waitFor()
  await follow('report billing')
  await sees('It waits for 105 of 107 children')
  await page.getByRole('row', { name: /^rates <b>rates.*the bank is closed/ }).waitFor()
  assert.doesNotMatch(await page.locator('.verdict').innerText(), /\bdue\b/)
  await assertAccessible(page)
  await assertFits(page)
  await saveScreenshots(page, 'group')

  await follow('convert convert')
  await sees('tasks that it waited for did not succeed')
  assert.match(await page.getByRole('main').innerText(), /Runs after\s+<b>rates<\/b>/)
  await follow('billing')
  await press('Retry 2 failed')
  await sees('--parent billing')
  await press('Retry 2 dead letters')
  await sees('It waits for 107 of 107 children')
  await follow('Next page')
  await sees('101 to 107')
  await page.getByRole('row', { name: /convert.*waits for 1 of 1 predecessor/ }).waitFor()

  await press('Run now')
  await sees('Of the 107 tasks that it waited for, 0 succeeded')
  await press('Run now')
  await sees('The task is due now.')
  const report = await lease('report')
  await client.call('AddChildren', { ...report, children: [{ name: 'mail', task: work('mail') }] })
  await client.call('CompleteTask', { report })
  await sees('Its own attempt succeeded. It waits for 1 of 1 child')
  await page.getByRole('button', { name: 'Complete now' }).waitFor()
  await saveScreenshots(page, 'group-started')
  await page.getByText('More', { exact: true }).click()
  await press('Cancel task')
  await sees('also cancels its 108 unfinished children')
  await press('Cancel task')
  await follow(/^Cancelled or expired\s*108/)
  await follow('Search')
  await page.getByRole('link', { name: 'Remove the filter: Children of billing' }).waitFor()
  await page.getByRole('row', { name: 'mail mail in billing' }).getByRole('link').click()
  await sees('Its parent, or a task above that, was cancelled.')
})
