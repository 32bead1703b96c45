// Tests the dashboard with many tasks on three nodes. A failure means that the task list loses rows
// or its place when it is long, or a bulk action that was started on the dashboard stops halfway
// when a node dies.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Page } from 'playwright-core'
import { eventually } from '../rig/cluster-fixture.ts'
import { awaitRendered, type DashboardFixture, startDashboard } from './support.ts'

test('many tasks on three nodes', async (t) => {
  const started = await startDashboard(t, { cluster: { nodes: 3, shards: 3 } })
  if (started === undefined) return
  const { browser, cluster, client } = started
  await client.call('CreateQueue', { queue: { queueId: 'old' } })
  await createTasks(started, 0, 5_000)
  await started.page.close()
  // The metadata leader runs the operations; the page is served by another node.
  const leader = (await client.call('GetClusterStatus', {})).directory?.leaderNodeId ?? 0
  // The `open` helper is too strict here, because a poll may legitimately get a 503 during a
  // failover.
  const page = await browser.newPage({ baseURL: `http://${cluster.nodes[leader % 3]?.admin}` })
  const errors: Error[] = []
  page.on('pageerror', (error) => errors.push(error))
  page.setDefaultTimeout(90_000)
  const shown = { ...started, page }
  await t.test('pages add up, newest first', () => newestFirst(shown))
  await t.test('5,000 rows are drawn as needed, and Back keeps the place', () => longList(page))
  await t.test('a bulk action ends although its node dies', () => bulkAction(shown, leader))
  assert.deepEqual(errors, [])
})

async function createTasks(
  { client, receiver }: DashboardFixture,
  from: number,
  until: number,
): Promise<void> {
  for (let at = from; at < until; at += 1_000) {
    const inputs = Array.from({ length: 1_000 }, (_, i) => {
      const queue = i % 10 === 0 ? 'old' : 'default'
      return { taskId: `t-${at + i}`, queue, webhook: receiver.url, delayMs: 3_600_000 }
    })
    const results = await client.batchCreateTasks(inputs, { deadlineMs: 60_000 })
    assert.equal(
      results.find(({ error }) => error !== undefined),
      undefined,
    )
  }
}

async function newestFirst({ page, client }: DashboardFixture): Promise<void> {
  const tasks = []
  const options = { orderBy: 'create_time desc', queues: ['old'], pageSize: 70 } as const
  for await (const task of client.tasks(options)) tasks.push(task)
  assert.equal(new Set(tasks.map(({ taskId }) => taskId)).size, 500)
  const thousands = tasks.map(({ taskId }) => Math.floor(Number(taskId.slice(2)) / 1_000))
  assert.deepEqual(
    thousands,
    [4, 3, 2, 1, 0].flatMap((each) => Array<number>(100).fill(each)),
  )
  // The range moves on, and the token of the next page has to stay valid.
  await page.goto('/#/default/tasks?range=1h')
  await page.getByRole('link', { name: 'Next page' }).click()
  await page.getByText('101 to 200').waitFor()
}

async function longList(page: Page): Promise<void> {
  await page.goto('/#/default/tasks?rows=5000')
  await page.locator('table[aria-rowcount="5001"]').waitFor()
  assert.ok((await page.locator('tbody tr:not(.gap)').count()) < 500, 'only the rows in sight')
  await page.locator('tbody').nth(120).scrollIntoViewIfNeeded()
  const link = page.locator('tr[aria-rowindex="3010"] a')
  await link.scrollIntoViewIfNeeded()
  const id = await link.innerText()
  await link.click()
  await page.getByRole('heading', { name: `${id} pending` }).waitFor()
  await page.goBack()
  await link.getByText(id).waitFor()
  await awaitRendered(page)
  const top = (await link.boundingBox())?.y ?? -1
  assert.ok(top >= 0 && top < (page.viewportSize()?.height ?? 0), `the row is at ${top} px`)
}

async function bulkAction(
  { page, client, cluster }: DashboardFixture,
  leader: number,
): Promise<void> {
  const countOf = async (state: 'CANCELLED' | 'PENDING'): Promise<number> =>
    (await client.countTasks({ states: [state], deadlineMs: 60_000 })).count
  await page.goto('/#/default/tasks?queue=old')
  await page.getByText('Change all').click()
  await page.getByRole('button', { name: 'Cancel all matching' }).click()
  await page.getByLabel('Per second').fill('60')
  await page.getByRole('button', { name: 'Cancel 500 tasks' }).click()
  await eventually('the first changes', async () => (await countOf('CANCELLED')) > 0 || 'none')
  await cluster.processes[leader - 1]?.kill()
  await page.getByRole('list', { name: 'Bulk operations' }).getByText('succeeded').waitFor()
  await page.getByRole('button', { name: 'cancelled 500' }).waitFor()
  assert.equal(await countOf('PENDING'), 4_500)

  // A task that comes after the count must not be started before its time.
  await page.goto('/#/default/tasks?queue=default')
  await page.getByText('Change all').click()
  await page.getByRole('button', { name: 'Run all matching' }).click()
  const run = page.getByRole('button', { name: 'Run 4,500 tasks' })
  await run.waitFor()
  await client.createTask({ webhook: 'http://127.0.0.1:1/', delayMs: 86_400_000 })
  await run.click()
  await page.getByText('4501 would be changed').waitFor()
  assert.equal(await countOf('PENDING'), 4_501)
}
