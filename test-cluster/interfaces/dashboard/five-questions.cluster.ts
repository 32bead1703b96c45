// Checks that the dashboard answers each of an on-call engineer's five main questions within two
// clicks. It must stay accurate when a node dies, including the node that serves the page.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Locator, Page } from 'playwright-core'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { expectOutage } from './tab.ts'
import { type Sample, seed } from './sample-data.ts'
import { press, saveDespiteWarnings } from './forms.ts'
import {
  assertAccessible,
  type DashboardFixture,
  saveScreenshots,
  startDashboard,
} from './support.ts'

type QuestionsFixture = DashboardFixture & Sample

test('five questions, each in two clicks, while nodes die', async (t) => {
  const shown = await startDashboard(t, { cluster: { nodes: 3 } })
  if (shown === undefined) return
  const scene = { ...shown, ...(await seed(shown)) }
  const { page, client, receiver } = scene
  await client.call('CreateQueue', { queue: { queueId: 'exports' } })
  await client.call('PauseQueue', { queueId: 'exports', reason: 'the disk is replaced' })
  await client.createTask({
    taskId: 'export-42',
    queue: 'exports',
    webhook: receiver.url,
    delayMs: 0,
  })
  await page.goto('/')
  const steps = {
    'is everything fine?': isAllFine,
    'which receiver is down?': whichReceiver,
    'a dead node is shown as one problem, and the charts keep their past': otherNodeDies,
    'why did it not run?': whyNot,
    'when the serving node dies, the page says so and leads to another': servingNodeDies,
    'what runs tonight?': tonight,
    'what failed in the last hour, and why?': whatFailed,
    'the failed tasks are retried from the overview': retry,
    'a bulk action ends although its node dies, and an open form is still saved': leaderDies,
  }
  for (const [name, step] of Object.entries(steps)) {
    await t.test(name, async () => {
      await link(page, 'Overview').click()
      await page.getByRole('heading', { name: 'Overview', level: 1 }).waitFor()
      await step(scene)
    })
  }
})

const link = (page: Page, name: string): Locator =>
  page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name, exact: true })
const problems = (page: Page): Locator =>
  page.getByRole('region', { name: 'What needs attention' }).getByRole('listitem')
const hostOf = (url: string): string => new URL(url).host

/** Answers "Is everything fine?" without a click. */
async function isAllFine({ page, billingUrl, crmUrl }: QuestionsFixture): Promise<void> {
  await page.getByRole('heading', { name: /^\d problems need attention\.$/ }).waitFor()
  const expected = [
    new RegExp(`12 dead letters in queue billing.*${hostOf(billingUrl)}.*invoice-v2 not found`),
    new RegExp(`${hostOf(crmUrl)} (is failing|does not answer).*8 tasks wait`),
    /Queue exports is paused.*the disk is replaced/,
  ]
  for (const hasText of expected) await problems(page).filter({ hasText }).waitFor()
}

/** Answers "Which receiver is failing?" with one click. */
async function whichReceiver({ page, crmUrl, receiver }: QuestionsFixture): Promise<void> {
  await link(page, 'Receivers').click()
  const row = (url: string): Locator => page.getByRole('row').filter({ hasText: hostOf(url) })
  await row(crmUrl)
    .getByText(/^(failing|down)$/)
    .waitFor()
  await row(receiver.url).getByText('ok', { exact: true }).waitFor()
}

async function otherNodeDies({ page, cluster }: QuestionsFixture): Promise<void> {
  /** The attempts of each step of the charts but the last, which is still being counted. */
  const started = async (): Promise<number[]> => {
    const answer = await fetch(`http://${cluster.nodes[0]?.admin}/v1/cluster/activity`)
    const { steps } = (await answer.json()) as { steps: { readonly startedCount?: string }[] }
    return steps.slice(0, -1).map(({ startedCount = '0' }) => Number(startedCount))
  }
  const total = (counts: readonly number[]): number => counts.reduce((sum, one) => sum + one, 0)
  const before = await eventually('a finished step with attempts', async () => {
    const counts = await started()
    return total(counts) > 0 ? counts : 'none'
  })
  expectOutage(page)
  await cluster.processes[2]?.kill()
  await page.getByRole('link', { name: 'See cluster: node 3 does not answer' }).click()
  await page.getByRole('row', { name: /^node 3( unreachable)+$/ }).waitFor()
  const causes = page
    .locator('.causes > .callout')
    .filter({ hasText: /does not answer|replica|leader/ })
  await causes.getByText('with fewer replicas: 2 shards and the metadata group').waitFor()
  assert.equal(await causes.count(), 1)
  await saveScreenshots(page, 'cluster-degraded')
  await assertAccessible(page)
  await page.getByRole('button', { name: 'Drain node 2' }).click()
  await page.getByText(/Stopping it now may take the cluster down: .*node 3/).waitFor()
  await saveScreenshots(page, 'drain-unsafe')
  await page.getByRole('button', { name: 'Go back' }).click()
  // Two of three replicas of each shard are left, and have counted the same.
  assert.deepEqual((await started()).slice(0, before.length), before)
}

/** Answers "Why has this task not run?" with two clicks and the start of its id. */
async function whyNot({ page }: QuestionsFixture): Promise<void> {
  await page.getByRole('button', { name: 'Search' }).click()
  await page.getByRole('combobox', { name: 'Search' }).fill('export-4')
  await page.getByRole('option', { name: /^export-42/ }).click()
  await page
    .getByText(/queue .*exports.* is paused/i)
    .first()
    .waitFor()
  await page.getByText('Node 3 does not answer.').waitFor()
}

async function servingNodeDies({ page, cluster }: QuestionsFixture): Promise<void> {
  await cluster.restart(3)
  await page.getByRole('link', { name: 'Cluster ok' }).waitFor()
  await link(page, 'Schedules').click()
  // The overview links to the same schedule.
  await page.getByRole('heading', { name: 'Schedules', level: 1 }).waitFor()
  await page.getByRole('link', { name: 'nightly-backup' }).waitFor()
  await cluster.processes[0]?.kill()
  await page.getByText('This node does not answer.').waitFor()
  await page.getByRole('banner').getByText('offline').waitFor()
  // The data that was already loaded stays visible, under a single banner.
  await page.getByRole('link', { name: 'nightly-backup' }).waitFor()
  assert.equal(await page.getByRole('alert').count(), 0)
  await saveScreenshots(page, 'offline')
  await page.getByRole('link', { name: 'Open on node 2' }).click()
  await page.getByText('Node 1 does not answer.').waitFor()
  assert.equal(page.url(), `http://${cluster.nodes[1]?.admin}/#/default/schedules`)
}

/** Answers "What runs tonight?" with one click. */
async function tonight({ page }: QuestionsFixture): Promise<void> {
  await page.getByRole('link', { name: 'See what runs' }).click()
  await page.getByRole('heading', { name: 'Forecast', level: 1 }).waitFor()
  await page
    .getByRole('row', { name: /expire-sessions/ })
    .first()
    .waitFor()
}

/** Answers "What failed?" with one click. */
async function whatFailed({ page, billingUrl }: QuestionsFixture): Promise<void> {
  await page.getByRole('link', { name: /^success rate/i }).click()
  await page
    .getByText(`500 from ${hostOf(billingUrl)}/invoices/render`)
    .first()
    .waitFor()
  await page.getByText('template invoice-v2 not found').first().waitFor()
  assert.equal(await page.getByLabel('Time range').inputValue(), '1h')
}

/** Retries the failed tasks with two clicks. */
async function retry({ page, client, repair }: QuestionsFixture): Promise<void> {
  repair()
  const problem = problems(page).filter({ hasText: 'dead letters in queue' })
  await problem.getByRole('button', { name: /^Retry 12/ }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Retry 12 dead letters' }).click()
  await page.getByRole('link', { name: /^dead letters 0/i }).waitFor()
  await problem.waitFor({ state: 'detached' })
  assert.equal((await client.waitTask('invoice-1012', { timeoutMs: 90_000 })).state, 'COMPLETED')
}

async function leaderDies({ page, client, cluster, receiver }: QuestionsFixture): Promise<void> {
  await cluster.restart(1)
  await page.getByRole('link', { name: 'Cluster ok' }).waitFor()
  const task = { queue: 'old', webhook: receiver.url, delayMs: 3_600_000 }
  await client.queues.create({ queueId: 'old' })
  await client.batchCreateTasks(Array.from({ length: 100 }, () => task))
  // The metadata leader runs the operation, and another node serves the page.
  const leader = (await client.call('GetClusterStatus', {})).directory?.leaderNodeId ?? 0
  const visit = (place: string) =>
    page.goto(`http://${cluster.nodes[leader % 3]?.admin}/#/default/${place}`)
  await visit('tasks?queue=old')
  await page.getByText('Change all').click()
  await press(page, 'Cancel all matching')
  await page.getByLabel('Per second').fill('10')
  await press(page, 'Cancel 100 tasks')
  await page.getByText(/of 100 done/).waitFor()
  await visit('schedules/nightly-backup')
  await press(page, 'Edit')
  await page.getByLabel('When').fill('0 0 1 7 *')

  await cluster.process(leader).kill()
  await saveDespiteWarnings(page)
  await page.getByText('Schedule nightly-backup saved.').waitFor()
  assert.deepEqual((await client.getSchedule('nightly-backup')).cron, ['0 0 1 7 *'])
  await visit('operations')
  await page.getByRole('row', { name: /Cancel tasks.* succeeded/ }).waitFor()
  assert.equal((await client.countTasks({ states: ['CANCELLED'] })).count, 100)
  await visit('forecast?queue=mail')
  await page.getByText(/^0 schedule runs and 30 tasks$/).waitFor()
}
