// The steps that check the path which runs every action. A failure means that a change is made
// twice, is forced unasked, or is reported although it did not happen. schedules.cluster.ts runs
// them.

import assert from 'node:assert/strict'
import type { Page, Request } from 'playwright-core'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { awaitAlert, button, openForm, press, submit } from './forms.ts'
import { saveScreenshots, type SharedDashboard } from './support.ts'

export const actionSteps = {
  'a draft keeps its request id until the outcome is known': lostResponse,
  'a draft keeps its request id while no answer has come': noAnswer,
  'a repeat sends the same times, also if they were typed as relative ones': relativeTimes,
  'a response that breaks off is no success': brokenResponse,
  'a warning comes before the change': warning,
  'pausing the selected schedules leaves an earlier pause alone': pauseSelected,
  'a backfill is forced only after a refusal, and is not reported twice': backfill,
  'a run in a paused queue waits, and a deletion names what it drops': runAndDelete,
  'a double click forces nothing': doubleClick,
  'holding Enter confirms no warning': heldEnter,
  'a large purge includes the buffered runs of a schedule that was just changed': largePurge,
}

/** Lets the changes to paths with this end reach the node, and withholds their responses. */
async function loseResponse(page: Page, end: string): Promise<void> {
  await page.route(
    (url) => url.pathname.endsWith(end),
    async (route) => {
      if (!route.request().postData()?.includes('requestId')) return await route.fallback()
      await route.fetch()
      await route.abort('connectionreset')
    },
  )
}

async function lostResponse({ page, client, namespace, receiver }: SharedDashboard): Promise<void> {
  const createUnanswered = async (): Promise<void> => {
    await page.goto(`/#/${namespace}/tasks`)
    await loseResponse(page, '/tasks')
    await press(await openForm(page, 'New task', { URL: receiver.url, When: '2h' }), 'Create')
    await awaitAlert(page, /may or may not have been made/)
    await page.unrouteAll()
    await page.keyboard.press('Escape')
  }
  await createUnanswered()
  await openForm(page, 'New task')
  await submit(page, /^Task .* created\./)
  assert.equal((await client.countTasks({})).count, 1)

  await createUnanswered()
  const edited = await openForm(page, 'New task', { When: '3h' })
  await press(edited, 'Create')
  await awaitAlert(page, /earlier attempt got no answer/)
  assert.equal((await client.countTasks({})).count, 2)
  await press(edited, 'Cancel')

  // By now, the cluster may have forgotten the request id.
  await createUnanswered()
  await page.evaluate('{ const { now } = Date; Date.now = () => now() + 3_600_000 }')
  await press(await openForm(page, 'New task'), 'Create')
  await awaitAlert(page, /earlier attempt got no answer/)
  await page.reload()
}

async function noAnswer({ page, client, namespace, receiver }: SharedDashboard): Promise<void> {
  const before = await client.countTasks({})
  const arrived = Promise.withResolvers<unknown>()
  await page.goto(`/#/${namespace}/tasks`)
  await page.route(/\/tasks$/, (route) =>
    route.request().postData()?.includes('requestId')
      ? arrived.resolve(route.fetch())
      : route.fallback(),
  )
  await press(await openForm(page, 'New task', { URL: receiver.url, When: '2h' }), 'Create')
  await arrived.promise
  // A later route comes first. Removing the earlier one would release its request.
  await page.route(/\/tasks$/, (route) => route.continue())
  await page.keyboard.press('Escape')
  await openForm(page, 'New task')
  await submit(page, /^Task .* created\./)
  assert.equal((await client.countTasks({})).count, before.count + 1)
  await page.reload()
  await page.unrouteAll({ behavior: 'ignoreErrors' })
}

async function relativeTimes(shown: SharedDashboard): Promise<void> {
  const { page, client, namespace, receiver } = shown
  const sendTwice = async (end: string, notice: RegExp): Promise<void> => {
    const sent: (string | null)[] = []
    await loseResponse(page, end)
    const record = (request: Request): void => {
      if (request.postData()?.includes('requestId')) sent.push(request.postData())
    }
    page.on('request', record)
    await page.getByRole('dialog').locator('button.main').click()
    await awaitAlert(page, /may or may not have been made/)
    await page.unrouteAll()
    await submit(page, notice)
    page.off('request', record)
    assert.deepEqual(sent, [sent[0], sent[0]])
  }
  await page.goto(`/#/${namespace}/tasks`)
  await openForm(page, 'New task', { URL: receiver.url, When: '5m ago' })
  await sendTwice('/tasks', /^Task .* created\./)

  await page.goto(`/#/${namespace}/schedules`)
  const entries = { When: '0 0 1 1 *', URL: receiver.url, 'Not before': 'in 2h' }
  await openForm(page, 'New schedule', entries)
  await sendTwice('/schedules', /^Schedule .* created\./)

  await client.queues.create({ queueId: 'timed' })
  await page.goto(`/#/${namespace}/queues/timed`)
  await openForm(page, 'Pause queue timed', { Ends: '1h' })
  await sendTwice(':pause', /^Paused queue timed\./)
}

async function brokenResponse({ page, client, namespace }: SharedDashboard): Promise<void> {
  await client.queues.create({ queueId: 'cut' })
  await page.goto(`/#/${namespace}/queues/cut`)
  await page.route(/:pause$/, (route) => route.fulfill({ body: '{"queue":' }), { times: 1 })
  await press(await openForm(page, 'Pause queue cut'), 'Pause')
  await awaitAlert(page, /may or may not have been made/)
  await press(page, 'Cancel')
}

async function warning({ page, client, namespace, receiver }: SharedDashboard): Promise<void> {
  const task = { webhook: receiver.url }
  await client.createSchedule({ scheduleId: 'often', cron: '* * * * *', task })
  await client.call('PauseSchedule', { namespace, scheduleId: 'often' })
  await page.goto(`/#/${namespace}/schedules/often`)
  await button(page, 'Edit').click()
  const form = page.getByRole('dialog')
  await form.getByLabel('When').fill('0 9 31 * *')
  await press(form, 'Save')
  await awaitAlert(form, /31[^]*Press the button again/)
  await saveScreenshots(page, 'warning-before-saving')
  const read = async () =>
    (await client.call('GetSchedule', { namespace, scheduleId: 'often' })).schedule?.spec?.cron
  assert.deepEqual(await read(), ['* * * * *'])
  await submit(page, 'Schedule often saved.')
  assert.deepEqual(await read(), ['0 9 31 * *'])
}

async function pauseSelected(shown: SharedDashboard): Promise<void> {
  const { page, client, namespace, receiver } = shown
  for (const scheduleId of ['pair-a', 'pair-b'])
    await client.createSchedule({ scheduleId, cron: '0 0 1 1 *', task: { webhook: receiver.url } })
  const until = { seconds: Math.round(Date.now() / 1_000) + 86_400 }
  const named = { namespace, scheduleId: 'pair-a' }
  const before = await client.call('PauseSchedule', { ...named, reason: 'audit', until })
  await page.goto(`/#/${namespace}/schedules?id=pair-`)
  await page.getByLabel('Select all rows').check()
  await button(page, 'Resume 1').waitFor()
  await saveScreenshots(page, 'schedules-selected')
  await press(page, 'Pause 1')
  await page.getByText('1 schedule paused.').waitFor()
  assert.deepEqual(
    (await client.call('GetSchedule', named)).schedule?.pause,
    before.schedule?.pause,
  )
  assert.equal((await client.getSchedule('pair-b')).state, 'PAUSED')
}

async function backfill({ page, client, namespace, receiver }: SharedDashboard): Promise<void> {
  const task = { webhook: receiver.url }
  await client.createSchedule({ scheduleId: 'bill', cron: '0 0 1 * *', task })
  await page.goto(`/#/${namespace}/schedules/bill`)
  const send = async (From: string, Until: string): Promise<void> => {
    // After a success the menu closes by itself, but only with the next frame.
    await page.keyboard.press('Escape')
    await page.getByText('More', { exact: true }).click()
    await press(page, 'Backfill …')
    await form.getByLabel('From').fill(From)
    await form.getByLabel('Until').fill(Until)
    assert.equal(await force.count(), 0)
    await press(form, 'Backfill')
  }
  const form = page.getByRole('dialog')
  const force = form.getByLabel('Also run times without a record')
  await send('2024-03-01', '2024-03-20')
  await page.getByText('1 run backfilled.').waitFor()
  await form.waitFor({ state: 'detached' })
  await eventually('the run', async () => {
    return (
      (await client.countTasks({ scheduleId: 'bill', states: ['COMPLETED'] })).count === 1 || 'none'
    )
  })
  await send('2024-03-01', '2024-03-20')
  await awaitAlert(form, /^Nothing is left to run\. 1 /)
  await press(form, 'Cancel')

  // The schedule cannot tell whether a past month was billed on another day.
  await client.call('UpdateSchedule', {
    schedule: { namespace, scheduleId: 'bill', spec: { cron: ['0 0 15 * *'] } },
    updateMask: { paths: ['spec.cron'] },
  })
  await send('2024-03-01', '2024-03-20')
  await awaitAlert(form, /cannot tell whether it has run/)
  await force.check()
  await saveScreenshots(page, 'backfill-refused')
  // The override was for that period, and goes when the period changes.
  await form.getByLabel('Until').fill('2024-03-21')
  await force.waitFor({ state: 'detached' })
  await press(form, 'Backfill')
  await force.check()
  await submit(page, '1 run backfilled.')
}

async function runAndDelete({ page, client, namespace, receiver }: SharedDashboard): Promise<void> {
  await client.queues.create({ queueId: 'held' })
  await client.queues.pause('held')
  const task = { webhook: receiver.url, queue: 'held' }
  await client.createSchedule({ scheduleId: 'busy', cron: '0 0 1 * *', task })
  await page.goto(`/#/${namespace}/schedules/busy`)
  await press(page, 'Run now')
  await page.getByText('Extra run created. It waits until queue held is resumed.').waitFor()
  const buffered = { overlapPolicy: 'OVERLAP_POLICY_BUFFER_ALL' } as const
  await client.call('TriggerSchedule', { namespace, scheduleId: 'busy', ...buffered })
  await page.getByText('More', { exact: true }).click()
  await press(page, 'Delete schedule')
  await page.getByText('1 buffered run will be dropped. 1 run not yet over will go on.').waitFor()
  await saveScreenshots(page, 'schedule-delete')
  await submit(page, 'Schedule deleted.')
  await page.goBack()
  await page.getByRole('heading', { name: 'Not found' }).waitFor()
}

async function doubleClick({ page, client, namespace }: SharedDashboard): Promise<void> {
  await client.queues.create({ queueId: 'full' })
  const { taskId } = await client.createTask({ queue: 'full', worker: {}, delayMs: 3_600_000 })
  await page.goto(`/#/${namespace}/queues/full`)
  await page.getByText('More', { exact: true }).click()
  await press(page, 'Delete queue full')
  const dialog = page.getByRole('dialog')
  await press(dialog, 'Delete queue full')
  // The refusal comes so soon that the second half of a double click can land on its button.
  await button(dialog, 'Delete anyway').hover()
  await page.mouse.down({ clickCount: 2 })
  await page.mouse.up({ clickCount: 2 })
  await press(dialog, 'Go back')
  assert.equal((await client.getTask(taskId)).state, 'PENDING')
}

async function heldEnter({ page, namespace, receiver }: SharedDashboard): Promise<void> {
  await page.goto(`/#/${namespace}/schedules`)
  const entries = { When: '0 9 31 * *', URL: receiver.url, Id: 'held' }
  const form = await openForm(page, 'New schedule', entries)
  await page.keyboard.down('Enter')
  await awaitAlert(form, 'Press the button again')
  await page.keyboard.down('Enter')
  await page.keyboard.up('Enter')
  // A second submission would have cleared the warning.
  assert.equal(await form.getByText('Press the button again').count(), 1)
  await submit(page, 'Schedule held created.')
}

async function largePurge({ page, client, namespace }: SharedDashboard): Promise<void> {
  await client.queues.create({ queueId: 'backlog' })
  const task = { queue: 'backlog', worker: {} }
  const named = { namespace, scheduleId: 'behind' }
  await client.createSchedule({ scheduleId: 'behind', cron: '0 0 1 1 *', task })
  for (let i = 0; i < 3; i += 1)
    await client.call('TriggerSchedule', { ...named, overlapPolicy: 'OVERLAP_POLICY_BUFFER_ALL' })
  await client.batchCreateTasks(Array.from({ length: 1_000 }, () => task))
  const schedule = { ...named, description: 'changed after the newest task' }
  await client.call('UpdateSchedule', { schedule, updateMask: { paths: ['description'] } })
  await page.goto(`/#/${namespace}/queues/backlog`)
  await page.getByText('More', { exact: true }).click()
  await press(page, 'Purge queue backlog')
  await submit(page, /^1,00\d tasks cancelled/)
  const { count } = await client.countTasks({ queues: ['backlog'], states: ['CANCELLED'] })
  assert.equal(count, 1_003)
}
