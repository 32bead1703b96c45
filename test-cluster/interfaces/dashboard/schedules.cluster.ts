// Tests the forecast and schedule pages in a browser. A failure means that people cannot see what
// runs tonight, flatten a peak, or create, change and understand a schedule in the dashboard; or
// they overwrite each other's changes unawares.

import assert from 'node:assert/strict'
import { text as readText } from 'node:stream/consumers'
import test from 'node:test'
import type { Page } from 'playwright-core'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { actionSteps } from './action-steps.ts'
import { type FormScene, formSteps } from './form-steps.ts'
import { browserSettings, closeAfterTest, expectOutage, open, openTab } from './tab.ts'
import { press, saveDespiteWarnings } from './forms.ts'
import {
  assertAccessible,
  checkPage,
  type DashboardFixture,
  runShownCommand,
  runSteps,
  saveScreenshots,
  shareDashboard,
  type SharedDashboard,
} from './support.ts'

const hourMs = 3_600_000
const reportCount = 12

const joinDashboard = shareDashboard(2)

test('a peak is flattened, and schedules are created, explained, edited and deleted', async (t) => {
  const shown = await joinDashboard(t, {
    client: { namespace: 'default' },
    receiver: {
      respond: ({ head }) => {
        if (head.includes('/slow')) return { hang: 'all' }
        return head.includes('/broken') ? { status: 500 } : undefined
      },
    },
  })
  if (shown === undefined) return
  // Each step builds on those before it, so the first failure ends the test.
  for (const step of [flatten, listAndCalendar, create, runs, skipped, edit, remove])
    await step(shown)
})

const dialogOf = (page: Page) => page.getByRole('dialog')
const shownCommand = (page: Page) => dialogOf(page).locator('.command code').innerText()

/** A peak is found, tried with jitter, and flattened. */
async function flatten(shown: DashboardFixture): Promise<void> {
  const { page, client, receiver } = shown
  const queue = { queueId: 'reports', rateLimit: { maxDispatchesPerSecond: 0.05 } }
  await client.call('CreateQueue', { queue })
  // Half a day ahead, so that the schedules do not run during the test.
  const cron = [`0 ${new Date(Date.now() + 12 * hourMs).getUTCHours()} * * *`]
  const task = { webhook: receiver.url, queue: 'reports' }
  await Promise.all(
    Array.from({ length: reportCount }, (_, at) =>
      client.createSchedule({ scheduleId: `report-${at}`, cron, task }),
    ),
  )
  const later = { webhook: receiver.url, delayMs: 18 * hourMs }
  await client.batchCreateTasks([later, later, later])
  await page.goto('/')
  await page.getByRole('link', { name: 'Forecast', exact: true }).click()
  await page.getByText('12 tasks of queue reports will start up to 4 min 5 s late').waitFor()
  await page.getByText('Not measured yet', { exact: true }).waitFor()
  await checkPage(page, 'forecast')

  await page.getByRole('heading', { name: /^The worst delay, / }).waitFor()
  await whatRuns(page)
  await page.getByRole('slider', { name: 'Minute to look at in queue default' }).press('End')
  const chosen = page.locator('section', {
    has: page.getByRole('heading', { name: /^Due \w+ \d/ }),
  })
  await chosen.getByRole('row', { name: /Single tasks .* 3/ }).waitFor()

  await press(page, 'What if …')
  await page.getByLabel('Run at another time').fill('61 3 * * *')
  await dialogOf(page)
    .getByText(/^Run at another time: /)
    .waitFor()
  await page.getByLabel('Run at another time').fill('* * * * *')
  await page.getByLabel('Spread over').fill('2h')
  await page.getByText(/^Schedule report-\d+\. Jitter: .* skips occurrences/).waitFor()
  await saveScreenshots(page, 'what-if-warning')
  await page.getByLabel('Run at another time').fill('')
  // The result must not be 3, which would include the tasks of another queue.
  await dialogOf(page)
    .getByText(/^12 → [12]$/)
    .waitFor()
  await page.getByText('Nothing would be late in queue reports.').waitFor()
  await checkPage(page, 'what-if')
  assert.equal((await client.schedules.forecast()).latePeriods.length, 1)
  await dialogOf(page).getByText('As a schedctl command').click()
  const command = await shownCommand(page)
  await press(page, 'Apply to 12 schedules')
  await page.getByText('No known limit makes anything late.').waitFor()
  assert.equal((await client.getSchedule('report-11')).jitterMs, 2 * hourMs)
  // Run only one iteration of the displayed shell loop.
  await runShownCommand(shown, command.replace(/in [^;]+;/, 'in report-0;').replace('2h', '3h'))
  assert.equal((await client.getSchedule('report-0')).jitterMs, 3 * hourMs)
  // report-0 now has its own row, and is changed with the others only on request.
  await page.reload()
  await page
    .getByRole('button', { name: /^What if … report-1/ })
    .first()
    .click()
  await page.getByRole('button', { name: 'Apply to 11 schedules' }).waitFor()
  await page.getByLabel(/^Include 1 schedule with these times/).check()
  await page.getByRole('button', { name: 'Apply to 12 schedules' }).waitFor()
  await press(page, 'Cancel')
}

/** The list follows the zoom, finds a schedule that no row names, and opens a row. */
async function whatRuns(page: Page): Promise<void> {
  const list = page.locator('section', { has: page.getByRole('heading', { name: 'What runs' }) })
  const tasks = list.getByRole('row', { name: /Single tasks/ })
  await tasks.waitFor()
  await press(page, 'Zoom in')
  await list.getByText(/ to \w+ \d\d:\d\d/).waitFor()
  await list.getByText('and 10 more').click()
  await list
    .getByRole('listitem')
    .nth(reportCount - 1)
    .waitFor()
  assert.equal(await tasks.count(), 0)
  await press(page, 'Zoom out')
  await tasks.waitFor()
  await page.getByLabel('Search what runs').fill('rt-7')
  await tasks.waitFor({ state: 'detached' })
  await list.getByRole('button', { name: 'What if … report-7' }).waitFor()
  await page.getByLabel('Search what runs').fill('')
}

async function listAndCalendar({ page, client, receiver }: DashboardFixture): Promise<void> {
  const task = { webhook: `${receiver.url}broken`, retry: { maxAttempts: 1 } }
  await client.createSchedule({ scheduleId: 'export', cron: ['0 0 1 1 *'], task })
  for (const overrides of [{ webhook: receiver.url }, {}, {}]) {
    const { taskId } = await client.schedules.trigger('export', overrides)
    await client.waitTask(taskId)
  }
  await page.getByRole('link', { name: 'Schedules', exact: true }).click()
  const row = page.getByRole('row', { name: /export queue default failing/ })
  await row.getByRole('img', { name: 'Last runs: 1 completed, 2 failed' }).waitFor()
  await page.getByRole('row', { name: /report-3 .* active every day at \d\d:00, UTC/ }).waitFor()
  await checkPage(page, 'schedules')
  await page.getByRole('link', { name: 'Calendar' }).first().click()
  await page
    .getByRole('button', { name: /: \d+ runs$/ })
    .last()
    .click()
  await page
    .getByRole('link', { name: /^report-/ })
    .first()
    .waitFor()
  assert.ok((await page.locator('.week > [title]').count()) >= 7)
  const shades = `new Set([...document.querySelectorAll('.week > :is(.idle, button)')]
    .map((hour) => getComputedStyle(hour).backgroundColor)).size`
  await page.mouse.move(0, 0)
  assert.ok((await page.evaluate<number>(shades)) > 1, 'busy hours look like idle ones')
  await checkPage(page, 'calendar')
}

/** The form and the command that it shows create the same schedule. */
async function create(shown: DashboardFixture): Promise<void> {
  const { page, receiver } = shown
  const form = dialogOf(page)
  await press(page, 'New schedule')
  assert.equal(await form.getByLabel('Time zone').inputValue(), 'Europe/Zurich')
  let previewCount = 0
  page.on('request', (request) => (previewCount += Number(request.url().endsWith(':explain'))))
  await form.getByLabel('When').pressSequentially('every 1h30m')
  await form.getByText('every 1 hour 30 minutes').waitFor()
  assert.ok(previewCount < 'every 1h30m'.length / 2, `${previewCount} previews`)
  for (const section of await form.locator('details.section > summary').all()) await section.click()
  assert.equal(await form.getByText('In Zurich time.').count(), 4)
  const typed = {
    Id: 'by-form',
    URL: receiver.url,
    Payload: `{"name": "O'Brien"}`,
    Headers: 'x-team=billing',
    'Not after': '2199-01-31 15:00',
    'Except by cron': '* * 25 12 *',
    Jitter: '90s',
    'Attempts at most': '3',
    'Call after failures in a row': `${receiver.url}alarm`,
    Labels: 'team=billing\ntier=1',
    'End after this many runs': '-5',
  }
  for (const [label, text] of Object.entries(typed)) {
    await form.getByLabel(label, { exact: true }).fill(text)
  }
  await form.getByLabel('If the last run is not over').selectOption('Let all wait')
  await press(page, 'Create')
  await form
    .getByRole('alert')
    .getByText(/^End after this many runs: /)
    .waitFor()
  await checkPage(page, 'new-schedule')
  await form.getByLabel('End after this many runs').fill('500')
  await runShownCommand(shown, (await shownCommand(page)).replace('by-form', 'by-command'))
  await press(page, 'Create')
  await page.getByRole('heading', { name: 'by-form active' }).waitFor()
  const [made, same] = await Promise.all(
    ['by-form', 'by-command'].map((id) => definitionOf(shown, id)),
  )
  assert.deepEqual(made, same)
  assert.match(JSON.stringify(made), /"contentType":"application\/json".*"maxRuns":"500"/)
}

/** What the form sets, without the defaults that only the form or the command spells out. */
async function definitionOf({ client }: DashboardFixture, scheduleId: string): Promise<object> {
  const { schedule } = await client.call('GetSchedule', { scheduleId })
  assert.ok(schedule !== null)
  const { spec, taskTemplate, jitter, labels, callbacks, overlapPolicy, maxRuns } = schedule
  const all = {
    spec,
    taskTemplate,
    jitter: jitter?.max ?? null,
    labels,
    callbacks,
    overlapPolicy,
    maxRuns,
  }
  return JSON.parse(
    JSON.stringify(all).replaceAll(
      /_(?:METHOD_POST|ANCHOR_EPOCH|(?:METHOD|ANCHOR)_UNSPECIFIED)/g,
      '',
    ),
  ) as object
}

/** Runs are explained and backfilled. */
async function runs({ page, client }: DashboardFixture): Promise<void> {
  await page.goto('/#/default/schedules/export')
  await page.getByText(/^The last 2 runs failed/).waitFor()
  await page.getByRole('img', { name: /^Durations of the last 3 runs/ }).waitFor()
  await page.getByLabel(/^Expected at/).fill('2001-02-03 04:05')
  await press(page, 'Explain')
  await page.getByText(/^It is not one of its times/).waitFor()
  const [oldest] = (
    await client.call('ListOccurrences', { scheduleId: 'export' })
  ).tasks.toReversed()
  await client.call('DeleteTask', { taskId: oldest?.taskId ?? '' })
  await page.getByText(/remembered outcome$/).waitFor()
  await page.getByLabel(/^Expected at/).fill('2001-02')
  await press(page, 'Explain')
  await page.getByText(/^The schedule was made later/).waitFor()
  await checkPage(page, 'schedule')

  await page.goto('/#/default/schedules/by-form')
  await page.getByText('More', { exact: true }).click()
  await press(page, 'Backfill …')
  await dialogOf(page).getByLabel('From').fill('2024-03-01 01:00')
  await dialogOf(page).getByLabel('Until').fill('2024-03-01 05:30')
  await page.getByText(/^3 times would run\./).waitFor()
  await assertAccessible(page)
  await press(page, 'Backfill')
  await eventually('the backfill', async () => {
    const { schedule } = await client.call('GetSchedule', { scheduleId: 'by-form' })
    const { runCount = '0', bufferedCount = 0 } = schedule?.stats ?? {}
    return Number(runCount) + bufferedCount >= 3 || 'not yet'
  })
  await page
    .getByRole('row', { name: /backfill/ })
    .first()
    .waitFor()
}

/** A skipped run says why, and links to no task. The schedule is paused and resumed. */
async function skipped({ page, client, receiver }: DashboardFixture): Promise<void> {
  const task = { webhook: `${receiver.url}slow`, attemptTimeoutMs: 600_000 }
  await client.createSchedule({ scheduleId: 'slow', cron: ['0 0 1 1 *'], task })
  await page.goto('/#/default/schedules/slow')
  await press(page, 'Run now')
  await page.getByRole('link', { name: /^slow@/ }).waitFor()
  await press(page, 'Run now')
  await page.getByText('slow skipped the run: the previous run had not finished.').waitFor()
  const row = page.getByRole('row', { name: /skipped/ })
  await row.getByText('the previous run had not finished').waitFor()
  assert.equal(await row.getByRole('link').count(), 0)
  await press(page, 'Pause')
  await page.getByRole('heading', { name: 'slow paused' }).waitFor()
  assert.equal((await client.getSchedule('slow')).state, 'PAUSED')
  await press(page, 'Resume')
  await page.getByRole('heading', { name: 'slow active' }).waitFor()
}

/** An edit notices a second user's, and keeps both changes. */
async function edit(shown: DashboardFixture): Promise<void> {
  const { t, page, browser, cluster, client } = shown
  const other = await open(t, browser, cluster.nodes[0]?.admin ?? '')
  for (const tab of [page, other]) {
    await tab.goto('/#/default/schedules/export')
    await press(tab, 'Edit')
  }
  await page.getByLabel('When').fill('0 0 1 7 *')
  await dialogOf(page).locator('ins', { hasText: '1 Jul' }).first().waitFor()
  await dialogOf(page).locator('del', { hasText: '1 Jan' }).first().waitFor()
  await other.getByLabel('Queue', { exact: true }).fill('reports')
  await press(other, 'Save')
  await other.getByText('Schedule export saved.').waitFor()
  await other.close()
  await page.getByText('changed this schedule meanwhile: Queue is now "reports"').waitFor()
  await checkPage(page, 'edit-schedule')
  await press(page, 'Save')
  await page.getByText(/^Not saved\. Someone else/).waitFor()
  assert.deepEqual((await client.getSchedule('export')).cron, ['0 0 1 1 *'])

  await press(page, 'Save')
  await page.getByText('Schedule export saved.').waitFor()
  const { schedule: saved } = await client.call('GetSchedule', { scheduleId: 'export' })
  assert.deepEqual([saved?.spec?.cron, saved?.taskTemplate?.queue], [['0 0 1 7 *'], 'reports'])

  await page.goto('/#/default/schedules/by-form')
  await press(page, 'Edit')
  await dialogOf(page).waitFor()
  for (const section of await page.locator('details.section > summary').all()) await section.click()
  const typed = {
    When: '5 4 * * *',
    Jitter: '',
    Labels: 'tier=2',
    'Attempts at most': '',
    Payload: '',
    Headers: '',
  }
  for (const [label, text] of Object.entries(typed)) {
    await dialogOf(page).getByLabel(label, { exact: true }).fill(text)
  }
  await runShownCommand(shown, (await shownCommand(page)).replace('by-form', 'by-command'))
  await saveDespiteWarnings(page)
  await page.getByText('every day at 04:05').first().waitFor()
  await page.getByText('Schedule by-form saved.').waitFor()
  assert.deepEqual(await definitionOf(shown, 'by-form'), await definitionOf(shown, 'by-command'))
}

async function remove({ page, client }: DashboardFixture): Promise<void> {
  await page.goto('/#/default/schedules?id=report-')
  await page.getByLabel('Select all rows').check()
  await press(page, 'Delete 12')
  await page.getByText('12 schedules will create no more runs.').waitFor()
  await dialogOf(page).getByRole('button', { name: 'Delete' }).click()
  await page.getByText('No matching schedules.').waitFor()
  await page.goto('/#/default/schedules/by-form')
  await page.getByText('More', { exact: true }).click()
  await press(page, 'Delete schedule')
  await dialogOf(page).getByRole('button', { name: 'Delete schedule' }).click()
  await page.getByText('Schedule deleted.').waitFor()
  assert.equal((await client.call('CountSchedules', {})).count, '3')
}

test('an action is made once, and reported as it ended', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  expectOutage(shown.page)
  await runSteps(t, shown, actionSteps)
})

test('forms send what they show, with a mouse', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  await runSteps<FormScene>(t, { ...shown, activate: (target) => target.click() }, formSteps)
})

test('forms send what they show, by touch', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  const baseURL = `http://${shown.cluster.nodes[0]?.admin}`
  const phone = { hasTouch: true, isMobile: true, viewport: { width: 390, height: 844 } }
  const context = await shown.browser.newContext({ baseURL, ...browserSettings, ...phone })
  closeAfterTest(t, context)
  const page = await openTab(t, context)
  await runSteps<FormScene>(t, { ...shown, page, activate: (target) => target.tap() }, formSteps)
})

test('the list of schedules', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  await t.test('is searched, counted, downloaded and paused as a whole', () => searchList(shown))
  await t.test("leads to a schedule's request, JSON and paused queue", () => showDetails(shown))
})

async function searchList(shown: SharedDashboard): Promise<void> {
  const { page, client, receiver, namespace } = shown
  await client.queues.create({ queueId: 'night' })
  const webhook = { url: `${receiver.url}jobs`, headers: { authorization: 'Bearer hunter' } }
  const task = { webhook, queue: 'night', payload: { database: 'orders' } }
  for (const scheduleId of ['audit', 'backup-db', 'nightly-backup']) {
    await client.createSchedule({ scheduleId, cron: ['0 2 1 1 *'], task, description: '=1+1' })
  }
  await page.goto(`/#/${namespace}/schedules`)
  await page.getByRole('button', { name: 'Active 3' }).waitFor()
  await page.getByLabel('Name contains').fill('backup')
  await page.keyboard.press('Enter')
  await page.getByText('2 schedules', { exact: true }).waitFor()
  const [file] = await Promise.all([page.waitForEvent('download'), press(page, 'Download as CSV')])
  assert.match(
    await readText(await file.createReadStream()),
    /\n"backup-db",.*"'=1\+1",,\r\n"nightly-backup",[^\n]*\n$/,
  )
  await page.getByText('Change all').click()
  await press(page, 'Pause all matching')
  const command = await page.getByRole('dialog').locator('code').innerText()
  assert.match(await runShownCommand(shown, `${command} --dry-run -o json`), /"totalCount": *"2"/)
  await press(page, 'Pause 2 schedules')
  await page.getByRole('button', { name: 'Paused 2' }).waitFor()
  assert.equal((await client.getSchedule('audit')).state, 'ACTIVE')
  await checkPage(page, 'schedule-list')
}

async function showDetails({ page, client, namespace }: SharedDashboard): Promise<void> {
  await client.queues.pause('night', { reason: 'moving the bucket' })
  await page.goto(`/#/${namespace}/schedules/audit`)
  await page.getByText(/is paused, so no run starts: moving the bucket/).waitFor()
  await page
    .getByRole('group', { name: 'Request' })
    .getByText(/authorization: •••[^]*"orders"/)
    .waitFor()
  await checkPage(page, 'schedule-paused-queue')
  await press(page, 'JSON')
  await page.getByRole('group', { name: 'JSON' }).getByText('"scheduleId": "audit"').waitFor()
  assert.equal(await page.getByText('hunter').count(), 0)
  await page.keyboard.press('Escape')
  await press(page, 'Resume queue night')
  await page.getByText('no run starts').waitFor({ state: 'detached' })
}
