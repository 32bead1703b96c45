// Tests the history page in a browser. A failure means that users cannot see activity by queue and
// receiver, or mistake missing data for a quiet period.

import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import { assertAccessible, assertFits, runShownCommand, startDashboard } from './support.ts'
import { expectOutage } from './tab.ts'

test('the history, by hand', { timeout: 240_000 }, async (t) => {
  const shown = await startDashboard(t, {
    client: { deadlineMs: 60_000 },
    receiver: { respond: ({ head }) => (head.includes('/broken') ? { status: 500 } : undefined) },
  })
  if (shown === undefined) return
  const { page, cluster, client, receiver } = shown
  await client.call('CreateQueue', { queue: { queueId: 'mail' } })
  await client.call('CreateQueue', { queue: { queueId: 'idle' } })
  const good = { webhook: receiver.url }
  const bad = { webhook: `${receiver.url}broken`, queue: 'mail', retry: { maxAttempts: 1 } }
  const unclaimed = { worker: { handler: 'nobody' }, queue: 'idle', startDeadlineMs: 1_000 }
  const tasks = await Promise.all([good, good, bad, unclaimed].map((one) => client.createTask(one)))
  await Promise.all(tasks.map(({ taskId }) => client.waitTask(taskId)))
  const tile = (text: RegExp) => page.locator('.tile', { hasText: text }).waitFor()

  await page.goto('/')
  await tile(/^expired1$/i)
  await page.getByRole('link', { name: 'The last day and week' }).click()
  await tile(/^created4$/i)
  await page.getByRole('row', { name: /^idle 1 0 0 0 1 0/ }).waitFor()
  await page.getByRole('link', { name: 'Week' }).click()
  await page.getByText('per 1 h').first().waitFor()
  await page.getByRole('link', { name: 'mail', exact: true }).click()
  await tile(/^created1$/i)
  await tile(/^dead letters1$/i)
  await page.getByLabel('Queue or receiver').selectOption(new URL(receiver.url).origin)
  await page.getByRole('img', { name: 'Duration of an attempt' }).waitFor()
  await tile(/^succeeded2$/i)
  const command = await page.locator('.command code').innerText()
  assert.match(await runShownCommand(shown, command), /^succeeded +2 /m)

  const plot = await page.getByRole('img', { name: 'Attempts', exact: true }).boundingBox()
  assert.ok(plot !== null)
  await page.mouse.move(plot.x + plot.width / 3, plot.y + 80)
  await page.mouse.down()
  await page.mouse.move(plot.x + plot.width / 2, plot.y + 80, { steps: 3 })
  await page.mouse.up()
  await page.waitForURL(/range=\d{4}.*\.\.\d{4}/)
  await tile(/^succeeded0$/i)

  await page.goto('/#/default/failures')
  await page
    .getByRole('img', { name: /^Failed attempts and expired tasks: .* last hour/ })
    .waitFor()
  await page.goto('/#/default/tasks')
  const histogram = page.getByRole('img', { name: 'Tasks created: all queues, last 7 days' })
  await histogram.click({ position: { x: 200, y: 20 } })
  await page.getByText('No matching tasks').waitFor()
  await histogram.locator('i').last().click()
  await page
    .getByRole('row', { name: /completed|failed|expired/ })
    .first()
    .waitFor()
  await assertAccessible(page)
  await assertFits(page)

  expectOutage(page)
  await cluster.process(1).stop()
  rmSync(join(cluster.process(1).directory, 'data', 'history'))
  await cluster.restart(1)
  await page.goto('/#/default/history?range=1h')
  await page.getByText(/^Hatched times were not counted/).waitFor()
  await tile(/^created–$/i)
  await assertAccessible(page)
  await assertFits(page)
})
