// The steps that check that a list has one state. A failure means that a download or a bulk action
// takes other tasks than the page shows. tasks.cluster.ts runs them.

import assert from 'node:assert/strict'
import { text as readText } from 'node:stream/consumers'
import type { Locator, Page } from 'playwright-core'
import { button, press, submit } from './forms.ts'
import { checkPage, saveScreenshots, type SharedDashboard } from './support.ts'
import { browserSettings, closeAfterTest, openTab } from './tab.ts'

export const filterSteps = {
  'a typed filter applies to the next click': (shown: SharedDashboard) =>
    typeAndPress(shown, 'mouse', (control) => control.click({ delay: 200 })),
  'a typed filter applies to the next tap': async (shown: SharedDashboard) => {
    const { t, browser, cluster } = shown
    const baseURL = `http://${cluster.nodes[0]?.admin}`
    const phone = { hasTouch: true, isMobile: true, viewport: { width: 390, height: 844 } }
    const context = await browser.newContext({ baseURL, ...browserSettings, ...phone })
    closeAfterTest(t, context)
    const page = await openTab(t, context)
    await typeAndPress({ ...shown, page }, 'touch', (control) => control.tap())
  },
  'a recent range of due times has no future task': recentDue,
  'a filter from a link is visible, and goes with its field': linkedFilters,
}

async function typeAndPress(
  { page, client, namespace, receiver }: SharedDashboard,
  queue: string,
  hit: (control: Locator) => Promise<void>,
): Promise<void> {
  await client.queues.create({ queueId: queue })
  const create = (team: string, length: number, delayMs = 3_600_000) =>
    client.batchCreateTasks(
      Array.from({ length }, () => ({ queue, worker: {}, delayMs, labels: { team } })),
    )
  await Promise.all([create('mail', 3), create('shop', 8)])
  const openAndType = async (place: string, total: Locator): Promise<void> => {
    await page.goto(`/#/${namespace}/${place}?queue=${queue}`)
    await total.waitFor()
    await typeLabel(page, hit)
  }
  await openAndType('tasks', button(page, 'pending 11'))
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    hit(button(page, 'Download as CSV')),
  ])
  assert.equal((await readText(await file.createReadStream())).trim().split('\n').length, 1 + 3)

  await openAndType('tasks', button(page, 'pending 11'))
  await hit(button(page, /^pending/))
  await page.waitForURL(/labels=team%3Dmail.*states=PENDING/)
  await hit(page.getByText('Change all'))
  await hit(button(page, 'Cancel all matching'))
  const dialog = page.getByRole('dialog')
  await dialog.getByText('3 tasks will be cancelled').waitFor()
  await dialog.getByText(`state pending; queue ${queue}; labels team=mail`).waitFor()
  await saveScreenshots(page, `cancel-all-${queue}`)
  // A matching task that arrives now is not cancelled, and does not make the operation fail.
  await create('mail', 1)
  await submit(page, '3 tasks cancelled.')
  assert.equal((await client.countTasks({ queues: [queue], states: ['PENDING'] })).count, 9)

  for (const team of ['mail', 'shop']) {
    const task = { queue, webhook: receiver.url }
    const { taskId } = await client.createTask({ ...task, delayMs: 0, labels: { team } })
    await client.waitTask(taskId)
  }
  await openAndType('failures', page.getByRole('link', { name: '2 failed' }))
  await hit(button(page, 'Retry all'))
  await dialog.getByText('1 dead letter will be retried').waitFor()
}

async function typeLabel(page: Page, hit: (control: Locator) => Promise<void>): Promise<void> {
  const field = page.getByLabel('Labels: team=mail')
  if (!(await field.isVisible())) await hit(button(page, 'Filters'))
  await hit(field)
  await page.keyboard.type('team=mail')
}

async function recentDue({ page, client, namespace }: SharedDashboard): Promise<void> {
  await client.createTask({ taskId: 'due-now', worker: {}, delayMs: 0 })
  await client.createTask({ taskId: 'due-later', worker: {}, delayMs: 3_600_000 })
  await page.goto(`/#/${namespace}/tasks?id=due-&by=due&range=15m`)
  await page.getByRole('link', { name: 'due-now' }).waitFor()
  assert.equal(await page.getByRole('link', { name: 'due-later' }).count(), 0)
  await page.getByText('Change all').click()
  await press(page, 'Cancel all matching')
  await submit(page, '1 task cancelled.')
  assert.equal((await client.getTask('due-later')).state, 'PENDING')
}

async function linkedFilters({ page, namespace }: SharedDashboard): Promise<void> {
  await page.goto(`/#/${namespace}/failures?target=resize&kind=worker&id=due-`)
  await page.getByRole('link', { name: 'Remove the filter: Kind of target: worker' }).waitFor()
  assert.equal(await page.getByLabel('Id begins with').inputValue(), 'due-')
  await checkPage(page, 'linked-filters')
  await page.getByLabel('Host or handler').fill('')
  await page.waitForURL(/failures\?id=due-$/)
  await page.getByLabel('Labels: team=mail').fill('a=b')
  await page.keyboard.press('Tab')
  // The browser sees no change if a field is emptied and gets its old text back.
  await page.getByLabel('Labels: team=mail').fill('')
  await page.keyboard.type('a=b')
  await page.keyboard.press('Tab')
  await page.waitForURL(/labels=a%3Db/)
}
