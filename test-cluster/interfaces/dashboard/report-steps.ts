// The steps that check that pages report what has happened. A failure means that a sentence or a
// chart is false, or that an outcome is hidden. frame.cluster.ts runs them, after it has paused and
// resumed the cluster.

import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { awaitAlert } from './forms.ts'
import { checkPage, type DashboardFixture, saveScreenshots } from './support.ts'
import { browserSettings, closeAfterTest, openTab } from './tab.ts'

/** An hour in Kolkata that does not come while the steps run. 09:00 there is 03:30 UTC. */
const quietHour = new Date().getUTCHours() < 12 ? '23' : '09'

export const reportSteps = {
  'pauses and backups are events, and the audit log has their outcomes': clusterEvents,
  'a location for backups that cannot be read is not called missing': unreadableBackups,
  'the search admits that more match, and obeys an early Enter': search,
  'an empty list or forecast says what it leaves out': emptyPages,
  'a schedule keeps the runs of its predecessor apart': predecessor,
  'a swipe zooms the history, and the week has local hours': phoneInKolkata,
}

async function clusterEvents({ page, client, cluster }: DashboardFixture): Promise<void> {
  const location = join(cluster.directory, 'backups')
  const awaitEnd = async (started: Promise<{ operation: { operationId: string } | null }>) => {
    await client.operations.wait((await started).operation?.operationId ?? '').catch(() => {})
  }
  await awaitEnd(client.call('CreateBackup', { location }))
  mkdirSync(location)
  const made = client.call('CreateBackup', { location })
  await awaitEnd(made)
  const backupId = (await made).backup?.backupId ?? ''
  await awaitEnd(client.call('VerifyBackup', { location, backupId }))

  await page.goto('/#/default/events')
  for (const name of [
    /^Backup completed/,
    /^Backup failed/,
    /^Cluster paused it's/,
    /^Cluster resumed/,
  ])
    await page.getByRole('row', { name }).first().waitFor()
  await checkPage(page, 'events-with-cluster')
  await page.getByRole('link', { name: 'Show all' }).click()
  await page.getByRole('row', { name: /^the cluster backup failed/ }).waitFor()
  assert.equal(await page.getByRole('row', { name: /backup completed/ }).count(), 1)
  await saveScreenshots(page, 'events-of-cluster')
  await page.getByRole('link', { name: 'Audit log' }).click()
  await page.getByRole('row', { name: /^Create backup failed/ }).waitFor()
  await page.getByRole('row', { name: /^Create backup succeeded/ }).waitFor()
  await saveScreenshots(page, 'audit-outcomes')
  await page.goto('/#/default/operations')
  await page.getByRole('row', { name: /^Verify a backup/ }).waitFor()
  await saveScreenshots(page, 'operations-verify')
  await page.goto('/#/default/cluster')
  await page.getByRole('row', { name: /^Backup completed/ }).waitFor()
  await saveScreenshots(page, 'cluster-events')
}

async function unreadableBackups({ page }: DashboardFixture): Promise<void> {
  // This makes the node answer as if its backup.location were a file.
  await page.route(/\/v1\/cluster\/backups(?:\?|$)/, (route) => {
    const url = new URL(route.request().url())
    url.searchParams.set('location', import.meta.filename)
    return route.continue({ url: url.href })
  })
  await page.goto('/#/default/settings/backups')
  await awaitAlert(page, 'can not be read by the node')
  await page.unrouteAll()
}

async function search({ page, client, receiver }: DashboardFixture): Promise<void> {
  for (let at = 0; at < 12; at += 1)
    await client.createTask({ taskId: `many-${at}`, webhook: receiver.url, delayMs: 7_200_000 })
  const field = page.getByRole('combobox', { name: 'Search' })
  await page.keyboard.press('Control+k')
  await field.fill('many-')
  await page.getByText('More match in 2 namespaces than are shown').waitFor()
  await saveScreenshots(page, 'search-more')
  await page.getByRole('option', { name: /^All tasks that begin/ }).click()
  await page.getByRole('row', { name: /^.*many-11/ }).waitFor()
  await page.keyboard.press('Control+k')
  await field.fill('many-1')
  await field.press('Enter')
  await page.waitForURL(/tasks\/many-1$/)
}

async function emptyPages({ page, client, receiver }: DashboardFixture): Promise<void> {
  await page.goto('/#/default/failures?view=list&range=2020-01-01T00:00:00Z..2020-01-02T00:00:00Z')
  await page.getByText('No dead letters in this time range and filter').waitFor()
  await saveScreenshots(page, 'dead-letters-elsewhere')
  await page.getByRole('link', { name: 'Show all' }).click()
  await page.getByRole('row', { name: /lost/ }).waitFor()

  const queue = { queueId: 'slow', rateLimit: { maxDispatchesPerSecond: 0.0003 } }
  await client.call('CreateQueue', { queue })
  const scheduleTime = { seconds: String(Math.floor(Date.now() / 1_000) - 300) }
  const task = { queue: 'slow', scheduleTime, target: { webhook: { url: receiver.url } } }
  for (let at = 0; at < 4; at += 1) await client.call('CreateTask', { task })
  await page.goto('/#/default/forecast?queue=slow')
  await page.getByText('0.0003 a second, by its rate limit').waitFor()
  await page.getByText(/tasks of queue slow will start up to/).waitFor()
  await page.getByText('Nothing more falls due').waitFor()
  await saveScreenshots(page, 'forecast-backlog')
  await page.goto('/#/default/queues')
  await page.getByText('0.0003/s').waitFor()
  await page.goto('/#/cluster/receivers')
  await page.getByText('0 of 2 attempts failed.').waitFor()
  await saveScreenshots(page, 'receivers-calm')
}

async function predecessor({ page, client, receiver }: DashboardFixture): Promise<void> {
  const scheduleId = 'morning'
  const timing = { cron: `0 ${Number(quietHour)} * * *`, timeZone: 'Asia/Kolkata' }
  const schedule = { scheduleId, ...timing, task: { webhook: receiver.url } }
  await client.createSchedule(schedule)
  const { task } = await client.call('TriggerSchedule', { scheduleId })
  await client.waitTask(task?.taskId ?? '')
  await client.call('DeleteSchedule', { scheduleId })
  await client.createSchedule(schedule)
  await page.goto('/#/default/schedules/morning')
  await page.getByText('These runs belong to a deleted schedule').waitFor()
  await page.getByText('No runs yet.').waitFor()
  await saveScreenshots(page, 'schedule-predecessor')
}

async function phoneInKolkata({ t, browser, cluster }: DashboardFixture): Promise<void> {
  const context = await browser.newContext({
    ...browserSettings,
    baseURL: `http://${cluster.nodes[0]?.admin}`,
    timezoneId: 'Asia/Kolkata',
    hasTouch: true,
    viewport: { width: 390, height: 844 },
  })
  closeAfterTest(t, context)
  const page = await openTab(t, context)
  await page.goto('/#/default/history?range=1h')
  const plot = page.locator('.u-over').first()
  await plot.scrollIntoViewIfNeeded()
  const { x = 0, y = 0, width = 0 } = (await plot.boundingBox()) ?? {}
  // Playwright itself can only tap.
  const screen = await context.newCDPSession(page)
  for (const [at, share] of [0.9, 0.95, 0.99].entries()) {
    const touchPoints = [{ x: x + share * width, y: y + 40 }]
    await screen.send('Input.dispatchTouchEvent', {
      type: at ? 'touchMove' : 'touchStart',
      touchPoints,
    })
  }
  await screen.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] })
  await page.waitForURL(/range=\d{4}.*\.\.\d{4}/)
  await saveScreenshots(page, 'history-zoomed')

  await page.goto('/#/default/schedules?view=calendar')
  await page
    .getByRole('button', { name: new RegExp(` ${quietHour}:00: 1 run$`) })
    .last()
    .tap()
  await page.getByRole('link', { name: 'morning' }).waitFor()
  await saveScreenshots(page, 'week-kolkata')
}
