// Tests the queue pages in a browser. A failure means that a queue cannot be run from the
// dashboard, one admin overwrites another's change, or a change whose answer was lost is reported
// as somebody else's.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { Page } from 'playwright-core'
import { awaitAlert, button, readShownCommand, dismissNotices, openForm, submit } from './forms.ts'
import { type Guarded, rootKey, signIn, startGuarded } from './guarded.ts'
import { assertAccessible, checkPage, runShownCommand, saveScreenshots } from './support.ts'

type Setting = Guarded & { readonly page: Page }

test('the queue pages', async (t) => {
  const guarded = await startGuarded(t, { nodes: 1, shards: 16 })
  if (guarded === undefined) return
  await guarded.client.queues.create({ queueId: 'mail' })
  const page = await guarded.newBrowser(t)
  await signIn(page, (await guarded.keyFor('ADMIN')).key, '/#/default/queues')
  const all = { ...guarded, page }
  await t.test('a new queue is paused, and shows its backlog', () => createAndPause(all))
  await t.test('a viewer sees the same, and no controls', (one) => viewer(one, all))
  await t.test("a second admin's change is noticed and kept", (one) => conflict(one, all))
  await t.test('a key is limited, paused and resumed', () => keys(all))
  await t.test('a change whose answer was lost is not a conflict', () => lostAnswer(all))
  await t.test('a queue is drained, purged and deleted', () => empty(all))
  await t.test('queues beyond the first page have their numbers', () => many(all))
})

const queueOf = async ({ client }: Guarded) =>
  (await client.call('GetQueue', { queueId: 'reports' })).queue

async function createAndPause(all: Setting): Promise<void> {
  const { page, client, receiver } = all
  const form = await openForm(page, 'New queue', {
    Name: 'reports',
    Description: 'Monthly PDFs',
    'Starts per second': '5',
    'First backoff': 'soon',
  })
  await button(form, 'Create').click()
  await awaitAlert(form, /^First backoff: /)
  await assertAccessible(page)
  await saveScreenshots(page, 'queue-new')
  await form.getByLabel('First backoff').fill('1m30s')
  await submit(page, 'Created queue reports.')
  assert.equal((await queueOf(all))?.retryPolicy?.minBackoff?.seconds, '90')
  await page.getByRole('link', { name: 'reports' }).click()
  // The page does not know yet of a pause without an end.
  await openForm(page, 'Pause queue reports', { Ends: '15m' })
  await page.route(
    /:pause$/,
    async (route) => {
      await client.call('PauseQueue', { queueId: 'reports' })
      await route.continue()
    },
    { times: 1 },
  )
  await submit(page, 'Paused queue reports.')
  assert.ok((await queueOf(all))?.pause?.until)
  await button(page, 'Resume queue reports').click()
  await openForm(page, 'Pause queue reports', { Reason: 'new template', Ends: '1h' })
  await submit(page, 'Paused queue reports.')
  await page.getByText(/No task starts.*new template.*ends in \d+ min/).waitFor()
  const task = { queue: 'reports', webhook: receiver.url, delayMs: 0 }
  await client.batchCreateTasks(
    Array.from({ length: 30 }, (_, i) => ({ ...task, concurrencyKey: `customer-${i % 3}` })),
  )
  await page.getByRole('img', { name: /Ready tasks went from 0 to 30/ }).waitFor()
  await page.getByRole('row', { name: /customer-2/ }).waitFor()
  await checkPage(page, 'queue')
}

async function viewer(t: TestContext, all: Setting): Promise<void> {
  await all.page.goto('/#/default/queues')
  await all.page
    .getByRole('row', { name: /reports.*paused.*30.*ago the queue is paused/ })
    .waitFor()
  await checkPage(all.page, 'queues')
  const page = await all.newBrowser(t)
  await signIn(page, (await all.keyFor('VIEWER')).key, '/#/default/queues')
  const controls = page.getByRole('main').getByRole('button', { name: /^(?!Copy)/ })
  await page.getByRole('row', { name: /reports.*5\/s/ }).waitFor()
  assert.deepEqual(await controls.allInnerTexts(), [])
  await page.getByRole('link', { name: 'reports' }).click()
  await page.getByRole('row', { name: /customer-2/ }).waitFor()
  assert.deepEqual(await controls.allInnerTexts(), [])
}

async function conflict(t: TestContext, all: Setting): Promise<void> {
  const { page } = all
  await page.goto('/#/default/queues/reports')
  const form = await openForm(page, 'Edit queue reports', { 'Tasks at a time': '4' })
  assert.equal(
    await readShownCommand(form),
    'schedctl queue update reports --concurrency 4 --namespace default',
  )

  const other = await all.newBrowser(t)
  await signIn(other, rootKey, '/#/default/queues')
  await other.getByRole('button', { name: /change starts per second of queue reports/ }).click()
  await other.keyboard.type('20')
  await other.keyboard.press('Enter')
  await other.getByRole('button', { name: /^20\/s: change/ }).waitFor()

  await button(form, 'Save').click()
  await awaitAlert(form, /Somebody changed queue reports meanwhile: Starts per second is now 20/)
  await saveScreenshots(page, 'queue-conflict')
  assert.equal((await queueOf(all))?.rateLimit?.maxConcurrentDispatches, 0)
  await submit(page, 'Saved queue reports.')
  const { maxDispatchesPerSecond, maxConcurrentDispatches } = (await queueOf(all))?.rateLimit ?? {}
  assert.deepEqual([maxDispatchesPerSecond, maxConcurrentDispatches], [20, 4])

  // Repeat the check with the inline editor, where an empty field means no limit.
  await page.getByRole('button', { name: /^4: change tasks at a time of/ }).click()
  await all.client.call('UpdateQueue', { queue: { queueId: 'reports', description: 'PDFs' } })
  await page.getByLabel('Tasks at a time', { exact: true }).fill('')
  await page.keyboard.press('Enter')
  await awaitAlert(page, /Description is now PDFs/)
  await page.keyboard.press('Enter')
  await page.getByRole('button', { name: /^no limit: change tasks at a time of/ }).waitFor()
}

async function keys(all: Setting): Promise<void> {
  const { page, client } = all
  const form = await openForm(page, 'Edit key customer-1', { 'Tasks at a time': '2' })
  await client.call('SetKeyLimit', { queueId: 'reports', key: 'customer-1', weight: 7 })
  await button(form, 'Save').click()
  await awaitAlert(form, /Weight among keys is now 7/)
  await submit(page, 'Saved key customer-1.')
  await page.getByRole('row', { name: /customer-1.*2 at a time, weight 7/ }).waitFor()
  const pause = await openForm(page, 'Pause key customer-1', { Reason: "it's late", Ends: '1d' })
  await runShownCommand(all, await readShownCommand(pause), { SCHEDCTL_API_KEY: rootKey })
  await button(page, 'Resume key customer-1').click()
  await page.getByRole('row', { name: /customer-1 active/ }).waitFor()
}

async function lostAnswer(all: Setting): Promise<void> {
  const { page } = all
  const form = await openForm(page, 'Edit queue reports', { 'Most waiting tasks': '500' })
  await page.route(
    (url) => url.pathname.endsWith('/queues/reports'),
    async (route) => {
      // Reads and the dry run have no request id.
      if (!route.request().postData()?.includes('requestId')) return await route.fallback()
      await route.fetch()
      await route.abort()
    },
  )
  await button(form, 'Save').click()
  await awaitAlert(form, /may or may not have been made/)
  await page.unrouteAll()
  const written = await queueOf(all)
  assert.equal(written?.maxTasks, '500')
  await submit(page, 'Saved queue reports.')
  assert.equal((await queueOf(all))?.etag, written?.etag)
}

async function empty(all: Setting): Promise<void> {
  const { page, client, receiver } = all
  const fromMenu = async (name: string): Promise<void> => {
    await button(page, 'Resume queue reports').waitFor()
    // Dismiss the notices now, because that click would close the menu later.
    await dismissNotices(page)
    await page.keyboard.press('Escape')
    await page.getByText('More', { exact: true }).click()
    await button(page, name).waitFor()
  }
  await fromMenu('Purge queue reports')
  const asked = await openForm(page, 'Purge queue reports')
  await asked.getByText('30 tasks will be cancelled').waitFor()
  // Tasks keep arriving after the user has seen the count.
  const arrive = () => client.createTask({ queue: 'reports', webhook: receiver.url, delayMs: 0 })
  await arrive()
  await page.route(/:bulkCancel$/, (route) => arrive().then(() => route.continue()), { times: 1 })
  await saveScreenshots(page, 'queue-purge')
  await submit(page, '30 tasks cancelled.')
  const { stats } = await client.call('GetQueueStats', { queueId: 'reports' })
  assert.equal(stats?.readyCount, '2')
  await fromMenu('Drain')
  await openForm(page, 'Drain', { Reason: 'moves to reports-2' })
  await submit(page, 'reports refuses new tasks.')
  await button(page, 'Accept tasks again').waitFor()
  await fromMenu('Delete queue reports')
  await button(await openForm(page, 'Delete queue reports'), 'Delete queue reports').click()
  await asked.getByText(/holds 2 tasks/).waitFor()
  assert.match(await readShownCommand(asked), / --force$/)
  await saveScreenshots(page, 'queue-delete-refused')
  await submit(page, 'Deleted queue reports.')
  await page.getByRole('link', { name: 'mail' }).waitFor()
}

async function many({ page, client, receiver }: Setting): Promise<void> {
  const names = Array.from({ length: 100 }, (_, i) => `q-${i}`)
  await Promise.all(names.map((queueId) => client.call('CreateQueue', { queue: { queueId } })))
  const task = { queue: 'q-99', webhook: receiver.url, delayMs: 3_600_000 }
  await client.batchCreateTasks([task, task])
  await page.getByRole('link', { name: 'Next page' }).click()
  await page.getByRole('row', { name: 'q-99 running 2' }).waitFor()
}
