// Checks that every dashboard page works with a screen reader, in the dark theme, and on a phone.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seed, seedJobs } from './sample-data.ts'
import {
  assertAccessible,
  assertFits,
  saveScreenshots,
  awaitRendered,
  type DashboardFixture,
  startDashboard,
} from './support.ts'

/** The pages that the navigation does not link to. */
const detailPages = [
  'jobs/thumbnail',
  'tasks/invoice-1001',
  'schedules/nightly-backup',
  'queues/mail',
  'nothing',
]

/** Adds resources with long names, which the layout must accommodate. */
async function addLongNames({ client }: DashboardFixture, url: string): Promise<void> {
  const queue = 'quarterly_revenue_recognition_exports_for_the_auditors'
  const task = {
    queue,
    webhook: `${url}/${'8f14e45fceea467f'.repeat(8)}`,
    retry: { maxAttempts: 1 },
  }
  const taskId = `renewal_${'a0e6d2b1c5f3a9b7'.repeat(4)}`
  await client.call('CreateQueue', { queue: { queueId: queue } })
  await client.createSchedule({ scheduleId: `${queue}_hourly`, cron: ['0 * * * *'], task })
  await client.createTask({ ...task, taskId, delayMs: 0 })
  await client.waitTask(taskId)
}

test('every page is accessible in both themes, and fits every screen', {
  timeout: 280_000,
}, async (t) => {
  const shown = await startDashboard(t)
  if (shown === undefined) return
  await addLongNames(shown, (await seed(shown)).billingUrl)
  await seedJobs(shown)
  const { page } = shown
  await page.goto('/')
  await awaitRendered(page)
  const linked = async (): Promise<string[]> =>
    await page.evaluate(`[...document.querySelectorAll('nav a')].map((link) => link.hash)`)
  // The set grows while it is walked: the tabs of a page are pages too.
  const places = new Set([...(await linked()), ...detailPages.map((each) => `#/default/${each}`)])
  assert.ok(places.size >= 10, [...places].join())
  for (const place of places) {
    const name = place.replace('#/default/', '').replace(/\W+/g, '-')
    await t.test(name, async () => {
      await page.goto(`/${place}`)
      await page.evaluate('new Promise(requestAnimationFrame)')
      await awaitRendered(page)
      // The tabs of the forecast and the history differ only in their numbers.
      for (const link of await linked()) if (!/horizon=|history\?/.test(link)) places.add(link)
      await saveScreenshots(page, name)
      await assertAccessible(page)
      await assertFits(page)
    })
  }
})
