// If this breaks: the dashboard misreports the state of the cluster.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Page } from 'playwright-core'
import type { SchedulerClient } from '#sdk'
import { startFixture } from './cluster-fixture.ts'
import { browserFor, open } from './dashboard-tab.ts'
import { headerOf, type Receiver } from './receiver.ts'

interface Shown {
  readonly page: Page
  readonly client: SchedulerClient
  readonly receiver: Receiver
}

test('the dashboard shows the true state', async (t) => {
  const browser = await browserFor(t)
  if (browser === undefined) return
  const { cluster, client, receiver } = await startFixture(t, {
    cluster: { nodes: 1 },
    receiver: {
      respond: (request) => {
        const { taskId } = request
        if (taskId.startsWith('slow')) return { hang: 'all' }
        const status = taskId.startsWith('refused') ? 400 : 200
        return { status, body: `you sent ${headerOf(request.head, 'content-type')}` }
      },
    },
  })
  const page = await open(t, browser, cluster.nodes[0]?.admin ?? '')
  const shown: Shown = { page, client, receiver }
  const check = async (name: string, look: (shown: Shown) => Promise<void>): Promise<void> => {
    await t.test(name, async () => await look(shown))
  }
  await check('payloads get their content type, and responses are shown', typed)
  await check('queues have their numbers, all of them', queues)
  await check('a run that is skipped says so, and why', skipped)
  await check('every page of dead letters is live, and Back restores the position', pages)
  await check('waiting tasks are sorted by due time', order)
  await check('a missing namespace or task is reported', missing)
  await check('the events page does not show the cached response of another view', events)
})

async function typed({ page, receiver }: Shown): Promise<void> {
  const form = page.getByRole('dialog')
  const types = [
    ['refused-json', '{"a":1}', 'you sent application/json'],
    ['text', 'a: 1', 'you sent text/plain; charset=utf-8'],
  ] as const
  for (const [id, payload, answer] of types) {
    await page.goto('/#/default/tasks')
    await page.getByRole('button', { name: 'New task' }).click()
    await form.getByLabel('Id').fill(id)
    await form.getByLabel('URL').fill(receiver.url)
    await form.getByLabel('Payload').fill(payload)
    await form.getByRole('button', { name: 'Create' }).click()
    await page.getByRole('cell', { name: answer }).waitFor()
  }
  await page.goto('/#/default/schedules')
  await page.getByRole('button', { name: 'New schedule' }).click()
  await form.getByLabel('Id').fill('typed')
  await form.getByLabel('When').fill('every 1s')
  await form.getByLabel('URL').fill(receiver.url)
  await form.getByLabel('Payload').fill('{"a":1}')
  await form.getByRole('button', { name: 'Create' }).click()
  await page
    .getByRole('link', { name: /^typed@/ })
    .last()
    .click()
  await page.getByRole('cell', { name: 'you sent application/json' }).waitFor()
}

async function queues({ page, client, receiver }: Shown): Promise<void> {
  const names = Array.from({ length: 100 }, (_, i) => `q-${i}`)
  await Promise.all(names.map((queueId) => client.call('CreateQueue', { queue: { queueId } })))
  for (const id of ['one', 'two']) {
    await client.createTask({
      taskId: id,
      queue: 'q-99',
      webhook: receiver.url,
      delayMs: 3_600_000,
    })
  }
  await page.goto('/#/default/queues')
  await page.getByRole('link', { name: 'Next page' }).click()
  await page.getByRole('row', { name: 'q-99 running 2' }).waitFor()
}

async function skipped({ page, client, receiver }: Shown): Promise<void> {
  await client.createSchedule({
    scheduleId: 'slow',
    cron: ['0 0 1 1 *'],
    task: { webhook: receiver.url },
  })
  await page.goto('/#/default/schedules/slow')
  const run = page.getByRole('button', { name: 'Run now' })
  await run.click()
  await page.getByText('Extra run started.').waitFor()
  await run.click()
  await page.getByText('Run skipped: the previous run had not finished.').waitFor()
  const row = page.getByRole('row', { name: /skipped/ })
  await row.getByText('the previous run had not finished').waitFor()
  assert.equal(await row.getByRole('link').count(), 0)
}

async function pages({ page, client, receiver }: Shown): Promise<void> {
  const ids = Array.from({ length: 120 }, (_, i) => `refused-${i}`)
  await client.batchCreateTasks(
    ids.map((taskId) => ({ taskId, webhook: receiver.url, delayMs: 0 })),
  )
  await page.goto('/#/default/overview')
  await page.getByRole('link', { name: /dead letters 121/ }).click({ timeout: 60_000 })
  await page.getByRole('link', { name: 'Next page' }).click()
  await page.getByText('101 to 121').waitFor()
  // Somebody else removes one that stands on the second page.
  const row = page.getByRole('row', { name: /refused-json/ })
  await row.waitFor()
  await client.call('DeleteTask', { taskId: 'refused-json' })
  await row.waitFor({ state: 'detached' })
  const place = await page.evaluate('scrollTo(0, 10_000), scrollY')
  assert.notEqual(place, 0)
  await page
    .getByRole('link', { name: /^refused-/ })
    .last()
    .click()
  await page.getByText('Attempts').first().waitFor()
  await page.goBack()
  await page.getByText('101 to 120').waitFor()
  assert.equal(await page.evaluate('scrollY'), place)
}

async function order({ page, client, receiver }: Shown): Promise<void> {
  for (const [i, hours] of [5, 3, 8, 4].entries()) {
    const task = { taskId: `order-${i}`, webhook: receiver.url, delayMs: hours * 3_600_000 }
    await client.createTask(task)
  }
  // More than a page: what comes first of all is on the first one.
  const ids = Array.from({ length: 100 }, (_, i) => `much-later-${i}`)
  await client.batchCreateTasks(
    ids.map((taskId) => ({ taskId, webhook: receiver.url, delayMs: 9 * 3_600_000 })),
  )
  await page.goto('/#/default/tasks')
  await page.getByRole('link', { name: 'upcoming tasks' }).click()
  await page.getByText('Sorted by due time.').waitFor()
  const shown = await page.getByRole('link', { name: /^order-/ }).allTextContents()
  assert.deepEqual(shown, ['order-1', 'order-3', 'order-0', 'order-2'])
}

async function missing({ page }: Shown): Promise<void> {
  await page.goto('/#/nowhere/overview')
  await page.getByText('There is no namespace "nowhere"').waitFor()
  assert.equal(await page.getByRole('main').getByText('0').count(), 0)
  await page.goto('/#/default/tasks/100%')
  await page.getByRole('alert').waitFor()
}

async function events({ page, client }: Shown): Promise<void> {
  // This name is also the cache key of the cluster page.
  await client.call('CreateNamespace', { namespace: { namespace: 'cluster' } })
  await page.goto('/#/cluster/cluster')
  await page.getByRole('heading', { name: 'Nodes' }).waitFor()
  await page.getByRole('link', { name: 'Events' }).click()
  await page.getByRole('heading', { name: 'Audit log' }).waitFor()
}
