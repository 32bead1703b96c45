// Checks that every page works with a screen reader, in the dark theme and on a phone. Then it uses
// the dashboard without a mouse, also for the on-call questions of five-questions.cluster.ts.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { Locator, Page } from 'playwright-core'
import { button } from './forms.ts'
import { type Sample, seed, seedJobs } from './sample-data.ts'
import {
  assertAccessible,
  awaitRendered,
  checkPage,
  type DashboardFixture,
  runSteps,
  saveScreenshots,
  startDashboard,
} from './support.ts'

type KeyboardFixture = DashboardFixture & Sample

test('the dashboard is accessible', async (t) => {
  const shown = await startDashboard(t)
  if (shown === undefined) return
  const scene = { ...shown, ...(await seed(shown)) }
  await addLongNames(shown, scene.billingUrl)
  await seedJobs(shown)
  await t.test('every page passes axe and fits every screen', (one) => everyPage(one, shown.page))
  await runSteps(t, scene, {
    'dialogs are accessible, and take and return the focus': dialogs,
    'keys walk through a list and its pages, unless they are turned off': shortcuts,
    'a saved view outlives a reload, in its namespace': savedViews,
    'a frozen page stays as it is, and the frame does not': freeze,
    'the five questions need only Tab and Enter': fiveQuestions,
    'an empty namespace offers first steps': firstSteps,
  })
})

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

async function everyPage(t: TestContext, page: Page): Promise<void> {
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
      await checkPage(page, name)
    })
  }
}

const tabsMax = 80
const hasFocus = (target: Locator): Promise<boolean> =>
  target.and(target.page().locator(':focus')).isVisible()
const focusOn = (target: Locator): Promise<void> =>
  target.and(target.page().locator(':focus')).waitFor()
const heading = (page: Page, name: string | RegExp): Promise<void> =>
  page.getByRole('heading', { name, level: 1 }).waitFor()
const link = (page: Page, name: string): Locator => page.getByRole('link', { name, exact: true })

/** Presses Tab, or Shift+Tab, until the target has the focus, and then Enter. */
async function use(target: Locator, key = 'Tab'): Promise<void> {
  const { keyboard } = target.page()
  await target.waitFor()
  for (let presses = 0; !(await hasFocus(target)); presses += 1) {
    assert.ok(presses < tabsMax, 'Tab does not get there')
    await keyboard.press(key)
  }
  await keyboard.press('Enter')
}

async function visit(page: Page, place: string): Promise<void> {
  await page.goto(`/#/${place}`)
  await page.evaluate('new Promise(requestAnimationFrame)')
  await awaitRendered(page)
}

/** The buttons on each page that together open every type of dialog. */
const openers = {
  'tasks/invoice-1001': ['Edit and retry', 'Duplicate'],
  'schedules/nightly-backup': ['Edit'],
  'queues/mail': ['Edit queue mail', 'Limit a key'],
  failures: ['Retry all'],
  cluster: ['Drain node 1', 'Keyboard shortcuts'],
}

async function dialogs({ page }: KeyboardFixture): Promise<void> {
  const dialog = page.getByRole('dialog')
  for (const [place, names] of Object.entries(openers)) {
    await visit(page, `default/${place}`)
    for (const name of names) {
      await button(page, name).press('Enter')
      await dialog.locator(':focus:not(.symbol)').waitFor()
      await page.evaluate(
        `for (const one of document.querySelectorAll('dialog details')) one.open = true`,
      )
      await saveScreenshots(page, `dialog-${place} ${name}`.replace(/\W+/g, '-'))
      await assertAccessible(page)
      await page.keyboard.press('Escape')
      await dialog.waitFor({ state: 'detached' })
      await focusOn(button(page, name))
    }
  }
}

async function shortcuts({ page }: KeyboardFixture): Promise<void> {
  const { keyboard } = page
  await keyboard.type('gt')
  await heading(page, 'Tasks')
  await keyboard.press('/')
  // In an input field, g and t are typed instead of acting as shortcuts.
  await keyboard.type('gt')
  assert.equal(await page.getByLabel('Id begins with').inputValue(), 'gt')
  await page.getByLabel('Id begins with').fill('')
  await visit(page, 'default/dead-letters?queue=billing')
  await page.getByRole('link', { name: 'invoice-1012' }).waitFor()
  const [, second = '', third = ''] = await page.locator('td.first > a').allInnerTexts()
  await keyboard.type('jjjkx')
  await page.getByRole('checkbox', { name: `Select ${second}`, checked: true }).waitFor()
  await keyboard.press('Enter')
  await heading(page, second)
  await page.getByText('2 of 12').waitFor()
  await keyboard.press('j')
  await heading(page, third)
  await assertAccessible(page)
  await keyboard.press('u')
  await heading(page, 'Failures')
  assert.match(page.url(), /dead-letters\?queue=billing$/)
  // A click anywhere in the row opens it.
  await page.getByRole('row', { name: third }).getByRole('cell', { name: 'billing' }).click()
  await page.getByText('3 of 12').waitFor()
  await keyboard.press('?')
  await page.getByRole('checkbox', { name: 'Use single keys' }).press('Space')
  await keyboard.press('Escape')
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  await keyboard.type('gq')
  assert.ok((await page.evaluate<string>('location.hash')).endsWith(third))
}

async function savedViews({ page }: KeyboardFixture): Promise<void> {
  const name = '<b>CRM</b> & retries'
  await visit(page, 'default/tasks?states=RETRYING&queue=crm')
  await button(page, 'Save this view').press('Enter')
  await page.getByRole('dialog').getByLabel('Name').fill(name)
  await page.keyboard.press('Enter')
  await link(page, name).and(page.locator('[aria-current]')).waitFor()
  await visit(page, 'staging/queues')
  await link(page, name).waitFor({ state: 'detached' })
  await visit(page, 'default/queues')
  await page.reload()
  await button(page, 'Search').press('Enter')
  await page.getByRole('combobox', { name: 'Search' }).fill('& retr')
  await page.getByRole('option', { name: `${name} saved view`, selected: true }).waitFor()
  await page.keyboard.press('Enter')
  await link(page, 'sync-contact-1001').waitFor()
  assert.equal(await page.getByLabel('Queue', { exact: true }).inputValue(), 'crm')
  await assertAccessible(page)
  await button(page, `Remove the view ${name}`).press('Enter')
  await link(page, name).waitFor({ state: 'detached' })
}

async function freeze({ page, client, receiver }: KeyboardFixture): Promise<void> {
  const create = (taskId: string) =>
    client.createTask({ taskId, webhook: receiver.url, delayMs: 9e7 })
  await create('new-1')
  await visit(page, 'default/tasks?id=new-')
  await link(page, 'new-1').waitFor()
  await button(page, 'Freeze page').press('Enter')
  await page.locator('[aria-live]').getByText('This page is frozen').waitFor()
  await create('new-2')
  await client.call('PauseCluster', { reason: 'a drill' })
  await Promise.all([
    link(page, 'Cluster paused').waitFor(),
    page.waitForResponse(
      async (one) => /\/tasks\?/.test(one.url()) && (await one.text()).includes('new-2'),
    ),
  ])
  await awaitRendered(page)
  assert.equal(await link(page, 'new-2').count(), 0)
  // A user's action unfreezes the page, so that its result is visible.
  await button(page, 'Resume cluster').press('Enter')
  await link(page, 'new-2').waitFor()
}

async function fiveQuestions({ page, billingUrl, crmUrl, repair }: KeyboardFixture): Promise<void> {
  const navigate = (name: string) =>
    use(page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name }), 'Shift+Tab')
  await visit(page, 'default/overview')
  await page.getByRole('heading', { name: /^\d problems need attention\.$/ }).waitFor()
  await page
    .getByRole('status')
    .getByText(/^\d problems to look at$/)
    .waitFor()

  await use(link(page, 'See what runs'))
  await page
    .getByRole('row', { name: /expire-sessions/ })
    .first()
    .waitFor()

  await navigate('Receivers')
  await page
    .getByRole('row', { name: new RegExp(`${new URL(crmUrl).host}.*(failing|down)`) })
    .waitFor()

  await use(button(page, 'Search'), 'Shift+Tab')
  await focusOn(page.getByRole('combobox', { name: 'Search' }))
  await page.keyboard.type('cart-reminder-1030')
  await page.getByRole('option', { name: /^cart-reminder-1030/, selected: true }).waitFor()
  await page.keyboard.press('Enter')
  await page.getByText('it is not due yet').waitFor()

  await navigate('Failures')
  await page
    .getByRole('heading', { name: `500 from ${new URL(billingUrl).host}` })
    .first()
    .waitFor()
  repair()
  await use(page.getByRole('button', { name: /^Retry 12/ }))
  await use(button(page, 'Retry 12 dead letters'))
  await page
    .getByRole('button', { name: /^Retry 12/ })
    .first()
    .waitFor({ state: 'detached' })
}

async function firstSteps({ page, receiver }: KeyboardFixture): Promise<void> {
  await visit(page, 'staging/overview')
  await use(button(page, 'Create a task'))
  await page.getByRole('dialog').getByLabel('URL', { exact: true }).fill(receiver.url)
  await page.keyboard.press('Enter')
  await page.getByText(/^Succeeded /).waitFor()
  await visit(page, 'staging/overview')
  await page.getByRole('heading', { name: 'Get started' }).waitFor({ state: 'detached' })
}
