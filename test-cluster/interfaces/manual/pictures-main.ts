// Takes the manual's pictures of the dashboard from a real cluster, and writes them to docs/images.
// It runs inside `test` because the fixtures use the test's context to stop what they have started.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Page } from 'playwright-core'
import { NonRetryableError, Worker, type WorkerTask } from '#sdk'
import { seed, seedJobs } from '../dashboard/sample-data.ts'
import { awaitRendered, type DashboardFixture, startDashboard } from '../dashboard/support.ts'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { root } from './page.ts'

const widthPx = 1_200

const pictures = [
  { name: 'failures', route: 'failures', heightPx: 640 },
  { name: 'task', route: 'tasks/invoice-1001', heightPx: 640 },
  { name: 'group', route: 'tasks/nightly-billing', heightPx: 700 },
  { name: 'forecast', route: 'forecast', heightPx: 700 },
  { name: 'history', route: 'history?range=1h', heightPx: 600 },
  { name: 'overview', route: '', heightPx: 600 },
]

void test('the pictures of the manual', async (t) => {
  const shown = await startDashboard(t, { cluster: { nodes: 3 } })
  assert.ok(shown !== undefined, 'the pictures need a browser')
  await seed(shown)
  await addNightlyPeak(shown)
  await addGroupWithFailure(shown)
  for (const picture of pictures) await savePicture(shown.page, picture)
  // The jobs come last, so that their failures do not crowd the other pictures.
  await seedJobs(shown)
  await savePicture(shown.page, { name: 'jobs', route: 'jobs', heightPx: 560 })
})

const shopSchedules = [
  ['charge-subscriptions', '0 6 * * *', 'America/New_York'],
  ['expire-carts', '*/15 * * * *', 'UTC'],
  ['monthly-invoices', '0 7 1 * *', 'Europe/London'],
  ['newsletter-japan', '0 8 * * TUE', 'Asia/Tokyo'],
  ['nightly-export', '30 3 * * *', 'UTC'],
  ['sales-report', '0 9 * * MON-FRI', 'Europe/Berlin'],
] as const

// The README and the home page show this picture, so it has a cluster without staged failures.
void test('the picture of a healthy shop', async (t) => {
  const shown = await startDashboard(t, { cluster: { nodes: 3 } })
  assert.ok(shown !== undefined, 'the pictures need a browser')
  const { client, receiver, page } = shown
  for (const [scheduleId, cron, timeZone] of shopSchedules) {
    await client.schedules.create({ scheduleId, cron, timeZone, task: { webhook: receiver.url } })
    for (let run = 0; run < 20; run++) {
      const { task } = await client.call('TriggerSchedule', { scheduleId })
      await client.waitTask(task?.taskId ?? '')
    }
  }
  await savePicture(page, { name: 'schedules', route: 'schedules', heightPx: 672 })
})

/** Adds more simultaneous runs than their queue can start on time, so that the forecast warns. */
async function addNightlyPeak({ client, receiver }: DashboardFixture): Promise<void> {
  const queue = { queueId: 'reports', rateLimit: { maxDispatchesPerSecond: 0.05 } }
  await client.call('CreateQueue', { queue })
  const task = { webhook: `${receiver.url}reports`, queue: 'reports' }
  const cron = `0 ${(new Date().getUTCHours() + 12) % 24} * * *`
  await client.schedules.batchCreate(
    Array.from({ length: 120 }, (_, shop) => ({ scheduleId: `shop-report-${shop}`, cron, task })),
  )
}

/** Adds a group in which one child has failed, three have completed and one is not due yet. */
async function addGroupWithFailure({ client }: DashboardFixture): Promise<void> {
  const charge = ({ payload }: WorkerTask<string>): void => {
    if (payload === 'eve') throw new NonRetryableError('card declined')
  }
  const worker = new Worker({ client, handlers: { charge }, onHandlerError() {} })
  await worker.start()
  try {
    await client.groups.create({
      task: { taskId: 'nightly-billing', worker: { handler: 'report' } },
      policy: { toleratedFailures: 1 },
      children: ['ada', 'bob', 'dan', 'eve', 'zoe'].map((name) => {
        const delayMs = name === 'zoe' ? 600_000 : 0
        return { name, task: { worker: { handler: 'charge' }, payload: name, delayMs } }
      }),
    })
    await eventually('the charges that are due', async () => {
      const { awaited } = await client.getTask('nightly-billing')
      return awaited?.unfinishedCount === 1 || 'some have not finished'
    })
  } finally {
    await worker.stop()
  }
}

async function savePicture(page: Page, picture: (typeof pictures)[number]): Promise<void> {
  await page.setViewportSize({ width: widthPx, height: picture.heightPx })
  // Leave the dashboard first, so that `awaitRendered` cannot see the heading of the previous page.
  await page.goto('about:blank')
  await page.goto(`/#/default/${picture.route}`, { waitUntil: 'networkidle' })
  await awaitRendered(page)
  const path = join(root, 'docs/images', `${picture.name}.png`)
  await page.screenshot({ path, animations: 'disabled' })
}
