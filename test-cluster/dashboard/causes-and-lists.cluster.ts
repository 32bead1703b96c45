// Tests failure causes and lists in a browser. A failure means that grouping hides a cause or
// redirects tasks to the wrong endpoint, or that tasks and schedules cannot be searched, counted,
// changed or exported.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { text } from 'node:stream/consumers'
import type { Locator, Page } from 'playwright-core'
import { startReceiver } from '../receiver/receiver.ts'
import {
  assertAccessible,
  assertFits,
  runShownCommand,
  saveScreenshots,
  type DashboardFixture,
  startDashboard,
} from './support.ts'

test('causes of failures, and lists in numbers', async (t) => {
  const shown = await startDashboard(t)
  if (shown === undefined) return
  shown.page.setDefaultTimeout(40_000)
  const steps = {
    'each cause has its card, and a new host keeps each path': causes,
    'schedules are searched, counted, downloaded and paused together': schedules,
    'a schedule shows its request, its JSON and its paused queue': schedule,
  }
  for (const [name, step] of Object.entries(steps)) {
    await t.test(name, async () => {
      await shown.page.keyboard.press('Escape')
      await step(shown)
    })
  }
})

const press = (within: Page | Locator, name: string | RegExp): Promise<void> =>
  within.getByRole('button', { name, exact: true }).click()

async function look(page: Page, name: string): Promise<void> {
  await saveScreenshots(page, name)
  await assertAccessible(page)
  await assertFits(page)
}

async function causes({ t, page, client, receiver }: DashboardFixture): Promise<void> {
  const broken = await startReceiver({
    respond: ({ taskId }) => ({
      status: 422,
      body: taskId.startsWith('invoice')
        ? `template invoice-v2 not found for ${taskId}`
        : 'ledger is locked',
    }),
  })
  t.after(() => broken.close())
  const paths = {
    'invoice-1': 'invoices/1/render',
    'invoice-2': 'invoices/2/render',
    refund: 'refunds',
  }
  for (const [taskId, path] of Object.entries(paths)) {
    await client.createTask({ taskId, webhook: broken.url + path, delayMs: 0 })
    await client.waitTask(taskId)
  }
  await client.createTask({
    taskId: 'late',
    worker: { handler: 'resize' },
    startDeadlineMs: 1_000,
    delayMs: 0,
  })
  await client.waitTask('late')
  await page.goto('/#/default/failures')
  const card = (title: string): Locator => page.getByRole('listitem').filter({ hasText: title })
  await card('/invoices/*/render').getByRole('link', { name: '2 failed' }).waitFor()
  await card('/refunds').getByText('ledger is locked').waitFor()
  await look(page, 'causes')
  await card('Expired in queue default').getByRole('link', { name: '1 expired' }).click()
  await page.getByRole('row', { name: /^Select late/ }).waitFor()
  assert.equal(await page.getByLabel('Which time').inputValue(), 'ended')
  await saveScreenshots(page, 'expired')

  await page.goto('/#/default/dead-letters?error=invoice-v2')
  await page.getByRole('link', { name: 'invoice-2' }).waitFor()
  await page.keyboard.type('jxa')
  await page.locator('.selection button:focus').getByText('Retry 1').waitFor()
  assert.equal(await page.getByRole('link', { name: 'refund' }).count(), 0)

  await page.goto('/#/default/failures')
  await card('/refunds').waitFor()
  await press(page, 'Retry all')
  const dialog = page.getByRole('dialog')
  await dialog.getByText('Change them first').click()
  await dialog.getByLabel('New URL').fill(`${receiver.url}invoices/render`)
  await press(dialog, 'Retry 3 dead letters')
  await dialog.getByText('different endpoints (/invoices/*/render, /refunds)').waitFor()
  await saveScreenshots(page, 'differences')
  await dialog.getByLabel('New URL').fill('')
  await dialog.getByLabel('New host').fill(new URL(receiver.url).host)
  await press(dialog, 'Retry 3 dead letters')
  await page.getByText('3 of 3 queued again').waitFor()
  for (const [taskId, path] of Object.entries(paths)) {
    const { task } = await client.call('WaitTask', { taskId })
    assert.deepEqual(
      [task?.state, task?.target?.webhook?.url],
      ['TASK_STATE_COMPLETED', receiver.url + path],
    )
  }
}

async function schedules(shown: DashboardFixture): Promise<void> {
  const { page, client, receiver } = shown
  await client.call('CreateQueue', { queue: { queueId: 'night' } })
  const webhook = { url: `${receiver.url}jobs`, headers: { authorization: 'Bearer hunter' } }
  const task = { webhook, queue: 'night', payload: { database: 'orders' } }
  for (const scheduleId of ['audit', 'backup-db', 'nightly-backup']) {
    await client.createSchedule({ scheduleId, cron: ['0 2 1 1 *'], task, description: '=1+1' })
  }
  await page.goto('/#/default/schedules')
  await page.getByRole('button', { name: 'Active 3' }).waitFor()
  await page.getByLabel('Name contains').fill('backup')
  await page.keyboard.press('Enter')
  await page.getByText('2 schedules', { exact: true }).waitFor()
  const [file] = await Promise.all([page.waitForEvent('download'), press(page, 'Download as CSV')])
  assert.match(
    await text(await file.createReadStream()),
    /\n"backup-db",.*"'=1\+1"\r\n"nightly-backup",[^\n]*\n$/,
  )
  await page.getByText('Change all').click()
  await press(page, 'Pause all matching')
  const command = await page.getByRole('dialog').locator('code').innerText()
  assert.match(await runShownCommand(shown, `${command} --dry-run -o json`), /"totalCount": *"2"/)
  await press(page, 'Pause 2 schedules')
  await page.getByRole('button', { name: 'Paused 2' }).waitFor()
  assert.equal((await client.getSchedule('audit')).state, 'ACTIVE')
  await look(page, 'schedule-list')
}

async function schedule({ page, client }: DashboardFixture): Promise<void> {
  await client.queues.pause('night', { reason: 'moving the bucket' })
  await page.goto('/#/default/schedules/audit')
  await page.getByText(/is paused, so no run starts: moving the bucket/).waitFor()
  await page
    .getByRole('group', { name: 'Request' })
    .getByText(/authorization: •••[^]*"orders"/)
    .waitFor()
  await look(page, 'schedule-paused-queue')
  await press(page, 'JSON')
  await page.getByRole('group', { name: 'JSON' }).getByText('"scheduleId": "audit"').waitFor()
  assert.equal(await page.getByText('hunter').count(), 0)
  await page.keyboard.press('Escape')
  await press(page, 'Resume queue night')
  await page.getByText('no run starts').waitFor({ state: 'detached' })
}
