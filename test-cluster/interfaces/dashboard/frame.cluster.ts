// Tests what all dashboard pages share (keyboard, search, forms and time zones), and
// checks that the overview, events and alerts are accurate.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Page } from 'playwright-core'
import { startReceiver } from '#test-cluster/rig/receiver/receiver'
import { reportSteps } from './report-steps.ts'
import {
  checkPage,
  type DashboardFixture,
  runShownCommand,
  runSteps,
  startDashboard,
} from './support.ts'

test('the frame, the overview, events and alerts', async (t) => {
  const shown = await startDashboard(t)
  if (shown === undefined) return
  await shown.client.call('CreateNamespace', { namespace: { namespace: 'cluster' } })
  await runSteps(t, shown, {
    'a first visit loads one script and one style sheet, from its node': firstVisit,
    'the keyboard reaches the page, and follows navigation': keyboard,
    'the search finds ids in every namespace': search,
    'a form keeps its input, and its command does the same as its button': pauseAll,
    'the overview offers the remedy for what is paused': remedies,
    'the audit log shows what changed, in the chosen time zone': audit,
    'events are filtered by kind and by task': events,
    'an alert that cannot be delivered is a problem': alerts,
    'a page says that its namespace or task does not exist': missing,
    ...reportSteps,
  })
})

/** The disk of a busy test machine may be slow, and the overview is right to say so. */
const allFine = (page: Page) =>
  page
    .getByRole('region', { name: 'What needs attention' })
    .filter({ hasText: /^Everything is fine\.|^1 problem needs attention.*Node 1.*disk/ })

const focused = (page: Page): Promise<string> =>
  page.evaluate(`document.activeElement.ariaLabel ?? document.activeElement.textContent`)
const navigation = (page: Page) => page.getByRole('navigation', { name: 'Main' })

async function firstVisit({ page, cluster }: DashboardFixture): Promise<void> {
  const urls: URL[] = []
  page.on('request', (request) => urls.push(new URL(request.url())))
  const script = page.waitForResponse('/ui/main.js')
  await page.goto('/')
  await allFine(page).waitFor()
  assert.equal((await script).headers()['content-encoding'], 'gzip')
  assert.deepEqual([...new Set(urls.map(({ host }) => host))], [cluster.nodes[0]?.admin])
  const files = new Set(urls.map(({ pathname }) => pathname).filter((at) => at.startsWith('/ui/')))
  assert.deepEqual([...files].sort(), ['/ui/icon.svg', '/ui/main.js', '/ui/style.css'])
  await checkPage(page, 'overview-empty')
}

async function keyboard({ page }: DashboardFixture): Promise<void> {
  await page.keyboard.press('Tab')
  assert.equal(await focused(page), 'Skip to content')
  await page.keyboard.press('Enter')
  assert.equal(await focused(page), 'Overview')
  await navigation(page).getByRole('link', { name: 'Events' }).press('Enter')
  await page.getByRole('heading', { name: 'Events', level: 1 }).waitFor()
  assert.equal(await page.evaluate('document.activeElement.localName'), 'main')
  assert.match(await page.title(), /^(\(1\) )?Events · schedd$/)
  // A filter is no new page: the focus stays where it is.
  await page.getByRole('button', { name: 'failed' }).press('Enter')
  await page.getByRole('button', { name: 'failed', pressed: true }).waitFor()
  assert.equal(await focused(page), 'failed')
  await page.setViewportSize({ width: 390, height: 800 })
  await page.getByRole('button', { name: 'Menu' }).press('Enter')
  await navigation(page).getByRole('link', { name: 'Queues' }).press('Enter')
  await page.getByRole('heading', { name: 'Queues', level: 1 }).waitFor()
  assert.equal(await page.evaluate('document.activeElement.localName'), 'main')
  await page.setViewportSize({ width: 1_280, height: 720 })
}

async function search({ page, client, receiver }: DashboardFixture): Promise<void> {
  const task = { namespace: 'cluster', target: { webhook: { url: receiver.url } } }
  for (const taskId of ['order-7', 'order-70'])
    await client.call('CreateTask', { task: { ...task, taskId } })
  await client.call('CreateQueue', { queue: { queueId: 'order-7-mail' } })
  await page.keyboard.press('Control+k')
  await page.getByRole('dialog').waitFor()
  await page.keyboard.type('order-7')
  await page.getByText('3 results in 2 namespaces').waitFor()
  await page.getByRole('option', { name: /^order-7 .*task in cluster/, selected: true }).waitFor()
  await checkPage(page, 'search')
  await page.keyboard.press('ArrowUp')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: /^order-70/, level: 1 }).waitFor()
  assert.match(page.url(), /#\/cluster\/tasks\/order-70$/)
  await page.keyboard.press('Control+k')
  await page.getByRole('combobox', { name: 'Search' }).fill('<b> 100% ?')
  await page.getByText('0 results in 2 namespaces').waitFor()
  await page.keyboard.press('Escape')
}

async function pauseAll(shown: DashboardFixture): Promise<void> {
  const { page, client } = shown
  const form = page.getByRole('dialog')
  const reason = `it's "$HOME" & <b>more</b>`
  await page.goto('/#/default/cluster')
  await page.getByText('may fail').waitFor()
  const button = page.getByRole('button', { name: 'Pause cluster' })
  await button.click()
  await form.getByLabel('Reason').fill('x'.repeat(5_000))
  await form.getByRole('button', { name: 'Pause cluster' }).click()
  await form
    .getByRole('alert')
    .getByText(/^Reason: /)
    .waitFor()
  assert.equal(await form.getByLabel('Reason').getAttribute('aria-invalid'), 'true')
  await form.getByLabel('Reason').fill(reason)
  await checkPage(page, 'form')
  await page.keyboard.press('Escape')
  await form.waitFor({ state: 'detached' })
  assert.equal(await focused(page), 'Pause cluster')
  await button.click()
  assert.equal(await form.getByLabel('Reason').inputValue(), reason)
  await page.context().grantPermissions(['clipboard-read'])
  await form.getByRole('button', { name: 'Copy command' }).click()
  const command = await page.evaluate<string>('navigator.clipboard.readText()')
  await form.getByRole('button', { name: 'Pause cluster' }).click()
  await page.getByText('Cluster paused.').waitFor()
  await navigation(page).getByRole('link', { name: 'Queues' }).click()
  await page.getByText(`The cluster is paused: no task starts. Reason: ${reason}`).waitFor()
  await page.getByRole('link', { name: 'Cluster paused' }).waitFor()
  await page.getByRole('button', { name: 'Resume cluster' }).click()
  await page.getByRole('link', { name: 'Cluster ok' }).waitFor()
  assert.equal((await client.call('GetClusterStatus', {})).paused, false)
  await runShownCommand(shown, command)
  assert.equal((await client.call('GetClusterStatus', {})).pause?.reason, reason)
}

async function remedies(shown: DashboardFixture): Promise<void> {
  const { page, client, receiver } = shown
  await client.call('PauseQueue', { queueId: 'order-7-mail', reason: 'migration' })
  await client.createTask({
    taskId: 'held',
    queue: 'order-7-mail',
    webhook: receiver.url,
    delayMs: 0,
  })
  await runShownCommand(shown, 'schedctl ns update default --paused')
  await page.goto('/#/default/overview')
  await page.getByRole('heading', { name: /^\d problems need attention/ }).waitFor()
  await page.getByText('The cluster is paused', { exact: true }).waitFor()
  await page.getByText('Namespace default is paused', { exact: true }).waitFor()
  await page.getByRole('button', { name: 'Resume cluster' }).click()
  await page.getByRole('button', { name: 'Resume namespace' }).click()
  await page.getByText('schedctl ns update default --no-paused').waitFor()
  await page.getByText('1 due task waits. Reason: migration').waitFor()
  await page.getByRole('button', { name: 'Resume queue order-7-mail' }).click()
  assert.equal((await client.waitTask('held')).state, 'COMPLETED')
  await allFine(page).waitFor()
  // The other namespace has two completed tasks, which are not counted here.
  await page.getByRole('link', { name: /success rate 100 % 1 of 1 task /i }).waitFor()
}

async function audit(shown: DashboardFixture): Promise<void> {
  const { page, client } = shown
  await runShownCommand(shown, 'schedctl queue update order-7-mail --rate 25')
  await page.goto('/#/default/events')
  await page.getByRole('link', { name: 'Audit log' }).click()
  await page.getByLabel('Resource').fill('queues/order')
  await page.getByLabel('Resource').press('Enter')
  await page
    .getByRole('row', { name: /Update namespace/ })
    .first()
    .waitFor({ state: 'detached' })
  const row = page.getByRole('row', { name: /^Update queue/ })
  await row.getByText('max dispatches per second: 25').waitFor()
  const { auditEvents } = await client.call('ListAuditEvents', { resource: 'queues/order' })
  const time = new Date(Number(auditEvents[0]?.time?.seconds) * 1_000)
  const inZone = (timeZone: string): string => time.toLocaleTimeString('en-GB', { timeZone })
  await row.getByText(inZone('Europe/Zurich')).waitFor()
  await page.getByLabel('Show times in').selectOption('UTC')
  await page.getByLabel('Theme').selectOption('Dark')
  await page.reload()
  await row.getByText(inZone('UTC')).waitFor()
  assert.equal(await page.evaluate('getComputedStyle(document.body).colorScheme'), 'dark')
  await page.getByLabel('Theme').selectOption('System theme')
  await page.getByLabel('Time range').selectOption('custom')
  const form = page.getByRole('dialog')
  await form.getByLabel('From').fill('2020-02-30')
  await form.getByLabel('Until').fill('2020-03-02')
  await page.keyboard.press('Enter')
  await form.getByText('does not exist').waitFor()
  await form.getByLabel('From').fill('2020-02-28 9:00')
  await page.keyboard.press('Enter')
  await page.getByText('No matching entries').waitFor()
  assert.match(decodeURIComponent(page.url()), /range=2020-02-28T09:00:00.000Z\.\./)
}

async function events({ page }: DashboardFixture): Promise<void> {
  // This namespace has the name of a page, whose cached answer must not be shown here.
  await page.goto('/#/cluster/cluster')
  await page.getByRole('heading', { name: 'Nodes' }).waitFor()
  await navigation(page).getByRole('link', { name: 'Events' }).click()
  await page.getByRole('row', { name: 'order-70 task created' }).waitFor()
  await page.getByRole('button', { name: 'completed' }).click()
  await page.getByRole('button', { name: 'completed', pressed: true }).waitFor()
  await page.getByLabel('Task id').fill('order-7')
  await page.keyboard.press('Enter')
  await page.getByRole('row', { name: 'order-70' }).waitFor({ state: 'detached' })
  await page.getByRole('row', { name: 'order-7 task completed' }).waitFor()
  assert.equal(await page.getByRole('row').count(), 2)
}

async function alerts({ t, page, client }: DashboardFixture): Promise<void> {
  const refusing = await startReceiver({ respond: () => ({ status: 404 }) })
  t.after(() => refusing.close())
  await client.call('CreateNotificationChannel', {
    channel: { channelId: 'team', slack: { url: refusing.url } },
  })
  const rule = { ruleId: 'all', channels: ['team'], deadLetters: {}, fireAfter: { seconds: '0' } }
  await client.createTask({
    taskId: 'lost',
    webhook: refusing.url,
    delayMs: 0,
    retry: { maxAttempts: 1 },
  })
  await client.waitTask('lost')
  await client.call('CreateNotificationRule', { rule })
  await page.goto('/#/default/alerts')
  await page
    .getByRole('row', { name: /^Dead letters.*team not delivered.*404/ })
    .waitFor({ timeout: 90_000 })
  await page.getByRole('button', { name: 'Test channel team' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Test channel team' }).click()
  await page.getByText(/The sample was not accepted: .*404/).waitFor()
  await checkPage(page, 'alerts-firing')
  await navigation(page).getByRole('link', { name: 'Overview' }).click()
  await page.getByRole('link', { name: 'See alerts: alert rule all cannot notify' }).waitFor()
  await navigation(page).getByTitle('1 firing').waitFor()
}

async function missing({ page }: DashboardFixture): Promise<void> {
  await page.goto('/#/nowhere/overview')
  await page.getByText('There is no namespace "nowhere"').waitFor()
  assert.equal(await page.getByRole('main').getByText('0').count(), 0)
  await page.goto('/#/default/tasks/100%')
  await page.getByRole('main', { name: 'Tasks' }).getByRole('alert').waitFor()
  assert.match(await page.title(), /^(\(\d\) )?100% · Tasks · schedd$/)
}
