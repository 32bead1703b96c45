// Tests a task's page, long lists, the causes of failures and the history in a browser. A failure
// means that a page hides what a handler did, takes its log for markup, loses rows or its place in
// a long list, or shows missing data as a quiet period.

import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Locator } from 'playwright-core'
import { application, job, NonRetryableError, RetryAfter, Snooze } from '#sdk'
import { startReceiver } from '#test-cluster/rig/receiver/receiver'
import { filterSteps } from './filter-steps.ts'
import { answerWhenEnded, awaitAlert, press } from './forms.ts'
import { checkLostRefusals, succeedTooLate } from './refusal-steps.ts'
import {
  assertAccessible,
  awaitRendered,
  checkPage,
  runShownCommand,
  runSteps,
  saveScreenshots,
  shareDashboard,
  type SharedDashboard,
} from './support.ts'
import { expectOutage } from './tab.ts'

const joinDashboard = shareDashboard()

test('a list, its download and its bulk actions have one filter', async (t) => {
  const shown = await joinDashboard(t, { receiver: { respond: () => ({ status: 400 }) } })
  if (shown !== undefined) await runSteps(t, shown, filterSteps)
})

test('a task shows a handler that overruns, and a success that came too late', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  const { client, page, namespace } = shown
  await client.createTask({ taskId: 'a', worker: {}, attemptTimeoutMs: 1_000 })
  const spans = { wait: { seconds: 30 }, leaseTtl: { seconds: 600 } }
  const poll = { namespace, workerId: 'w', queues: ['default'], reportsTimeouts: true, ...spans }
  const { assignments } = await client.call('LeaseTasks', poll)
  await page.goto(`/#/${namespace}/tasks/a`)
  await page.getByText('Attempt 1 has timed out, but its handler is still running').waitFor()
  await client.cancelTask('a')
  const report = { namespace, taskId: 'a', leaseToken: assignments[0]?.attempt?.leaseToken ?? '' }
  const late = client.call('CompleteTask', { report, completed: { acceptLate: true } })
  await assert.rejects(late, { code: 'STALE_LEASE' })
  await page.reload()
  await page.getByText('Attempt 1 did succeed').waitFor()
  await page.getByText('succeeded too late').waitFor()
})

test('an attempt shows what it was sent, and its schedule the last outcomes', async (t) => {
  const shown = await joinDashboard(t, {
    receiver: { respond: ({ head }) => (head.includes('/old') ? { status: 400 } : undefined) },
  })
  if (shown === undefined) return
  const { client, page, namespace, receiver } = shown
  const task = { webhook: `${receiver.url}old`, payload: 'first draft' }
  await client.createSchedule({ scheduleId: 's', cron: '0 0 29 2 *', task })
  const triggered = await client.call('TriggerSchedule', { namespace, scheduleId: 's' })
  const named = { namespace, taskId: triggered.task?.taskId ?? '' }
  await client.call('WaitTask', named)
  await client.call('RetryTask', {
    ...named,
    scheduleTime: { seconds: Math.round(Date.now() / 1_000) + 3_600 },
  })
  await client.updateTask(named.taskId, { webhook: `${receiver.url}new`, payload: 'corrected' })
  await client.call('RunTask', named)
  await client.call('WaitTask', named)
  const listed = await runShownCommand(
    shown,
    `schedctl -n ${namespace} task attempts ${named.taskId}`,
  )
  assert.match(listed, /\/new +present[^]*\/old +earlier/)

  await page.goto(`/#/${namespace}/tasks/${encodeURIComponent(named.taskId)}`)
  const first = page.locator('details', { hasText: 'Attempt 1' })
  await first.locator('summary').click()
  await first.getByText('It carried an earlier payload').waitFor()
  assert.match(await first.innerText(), /POST \S+\/old/)
  assert.doesNotMatch(await first.innerText(), /corrected/)
  await saveScreenshots(page, 'changed-attempts')
  for (const path of ['schedules', 'schedules/s']) {
    await page.goto(`/#/${namespace}/${path}`)
    await page.getByText(path === 'schedules' ? /^last failure/ : /^Last failure/).waitFor()
    await saveScreenshots(page, `outcomes-${path.replace('/', '-')}`)
  }
})

test('tasks are found by their payload, given a new policy, and run again', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  const { client, page, namespace } = shown
  for (const user of ['ann', 'bob'])
    await client.createTask({ taskId: user, worker: {}, payload: { user } })
  const filter = { payload: { contains: 'ann' } }
  const changed = await client.operations.updateTaskPolicy(filter, { retry: { maxAttempts: 7 } })
  await client.operations.wait(changed.operationId)
  for (const user of ['ann', 'bob']) await client.cancelTask(user)
  await page.goto(`/#/${namespace}/tasks?states=CANCELLED`)
  const other = page.getByRole('link', { name: 'bob', exact: true })
  await other.waitFor()
  await page.getByLabel('Payload field').fill('user=ann')
  await page.keyboard.press('Enter')
  await other.waitFor({ state: 'detached' })
  await page.getByText('Change all').click()
  await page.getByText('Rerun all matching').click()
  await page.getByLabel('Timeout of an attempt').fill('2m')
  await saveScreenshots(page, 'rerun-form')
  await page.getByRole('button', { name: 'Rerun 1 task' }).click()
  await page.getByText('1 of 1 copied').waitFor()
  await saveScreenshots(page, 'rerun-done')
  await page.getByRole('link', { name: 'Show the copies' }).click()
  await page.getByRole('link', { name: /^ann@rerun-/ }).click()
  await page.getByText('Copy of').waitFor()
  const copy = await client.getTask(decodeURIComponent(page.url().split('/').at(-1) ?? ''))
  assert.deepEqual([copy.attemptTimeoutMs, copy.retry?.maxAttempts], [120_000, 7])
})

test('the overview and the chips count snoozed tasks apart, and select them', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  const { client, page, namespace } = shown
  const jobs = [
    job('failing', { run: () => Promise.reject(new RetryAfter('2h')) }),
    job('polling', { run: () => Promise.reject(new Snooze('2h')) }),
    job('napping', { run: (_, { step }) => step.sleep('nap', '2h') }),
  ]
  const app = application({ name: 'shop', jobs, client })
  const worker = await app.start({ log() {}, onHandlerError() {} })
  for (const { name } of jobs) {
    await client.createTask({ taskId: `${name}-1`, worker: { handler: name } })
    await client.waitTask(`${name}-1`, { states: ['RETRYING'] })
  }
  await worker.stop()
  const awaitRows = async (...names: string[]): Promise<void> => {
    for (const { name } of jobs) {
      const link = page.getByRole('link', { name: new RegExp(`${name}-1`) })
      await link.waitFor({ state: names.includes(name) ? 'visible' : 'detached' })
    }
  }
  const toggle = (name: RegExp): Promise<void> => page.getByRole('button', { name }).click()
  await page.goto(`/#/${namespace}/overview`)
  await page.getByRole('link', { name: /retrying\s*1\s*and 2 snoozed or sleeping/i }).click()
  await awaitRows('failing')
  await toggle(/^snoozed or sleeping\s*2$/i)
  await awaitRows('failing', 'polling', 'napping')
  await toggle(/^retrying\s*1$/i)
  await awaitRows('polling', 'napping')
  await toggle(/^snoozed$/i)
  await awaitRows('napping')
  await saveScreenshots(page, 'snoozed-chips')
  await toggle(/^retrying\s*1$/i)
  await toggle(/^snoozed or sleeping\s*2$/i)
  await awaitRows('failing')
  await toggle(/^snoozed or sleeping\s*2$/i)
  await awaitRows('failing', 'polling', 'napping')
  await page.getByText('Change all').click()
  await page.getByText('Cancel all matching').click()
  await page.getByText('2 snoozed, sleeping or waiting, and not failed.').waitFor()
})

test('an operator finds a job that waits for a signal, and answers it', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  const { client, page, namespace } = shown
  const review = job('review', {
    async run(name: string, { step }) {
      const answer = await step.waitFor(name, { timeout: name === 'late' ? 0 : '3d' })
      if (answer === undefined) throw new NonRetryableError('nobody has answered')
      return answer
    },
  })
  await using _worker = await application({ name: 'shop', jobs: [review], client }).start({
    log() {},
    onHandlerError() {},
  })
  for (const name of ['approval', 'callback']) {
    await review.enqueue(name, { id: `${name}-1` })
    await client.waitTask(`${name}-1`, { states: ['RETRYING'] })
  }
  await page.goto(`/#/${namespace}/tasks?signal=approval`)
  await page.getByRole('link', { name: /approval-1/ }).waitFor()
  assert.equal(await page.getByRole('link', { name: /callback-1/ }).count(), 0)
  await saveScreenshots(page, 'signal-filter')
  await page.getByRole('link', { name: /approval-1/ }).click()
  await page.getByText('Waits for the signal "approval", and gives up').waitFor()
  await page.getByRole('button', { name: 'Send signal' }).click()
  await page.getByLabel('Value as JSON').fill('{"by":"ada"}')
  await saveScreenshots(page, 'signal-form')
  await page.getByRole('button', { name: 'Send', exact: true }).click()
  await page.getByText('Signal delivered.').waitFor()
  assert.deepEqual(await review.handle('approval-1').result(), { by: 'ada' })

  const late = await review.enqueue('late', { id: 'late-1' })
  await client.waitTask(late.id)
  await page.goto(`/#/${namespace}/tasks/late-1`)
  await page.getByText('unless the signal is sent first').waitFor()
  await page.getByRole('button', { name: 'Send signal' }).click()
  await page.getByLabel('Value as JSON').fill('"yes"')
  await page.getByRole('button', { name: 'Send', exact: true }).click()
  await page.getByText('Signal stored. Retry the task').waitFor()
  await page.getByText('and a redrive delivers it').waitFor()
  await saveScreenshots(page, 'late-signal')
  await page.getByRole('button', { name: 'Retry', exact: true }).click()
  await page.getByText('Succeeded').first().waitFor()
  assert.equal(await late.result(), 'yes')
})

test('a dead letter that succeeded too late is marked, and a retry asks first', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  const { client, page, namespace } = shown
  await succeedTooLate(shown, 'a')
  await page.goto(`/#/${namespace}/tasks/a`)
  await page.getByRole('button', { name: 'Edit and retry' }).waitFor()
  await page.goto(`/#/${namespace}/dead-letters`)
  await page.getByRole('cell').getByText('succeeded too late').waitFor()
  await page.getByRole('button', { name: 'Retry a', exact: true }).click()
  await page.getByText(/^Refused: .*an attempt did succeed.*; force it to repeat/).waitFor()
  assert.equal((await client.getTask('a')).state, 'FAILED')
  await page.getByRole('dialog').getByRole('button', { name: 'Retry anyway' }).click()
  await page.getByRole('cell').getByText('succeeded too late').waitFor({ state: 'detached' })
  assert.equal((await client.getTask('a')).redriveCount, 1)
})

test('a refusal outlives the row from which its action was started', async (t) => {
  const shown = await joinDashboard(t)
  if (shown !== undefined) await checkLostRefusals(shown)
})

test('the dashboard and schedctl show the log and progress during and after an attempt', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  const { client, page, namespace } = shown
  const schedctl = (words: string) => runShownCommand(shown, `schedctl -n ${namespace} ${words}`)
  const create = 'task create --id a --worker h --retry-waits 1d,3d --attempt-timeout 10m'
  await schedctl(`${create} --on-failure worker:told --if-exists replace`)
  const poll = {
    namespace,
    workerId: 'w',
    queues: ['default'],
    wait: { seconds: 30 },
    leaseTtl: { seconds: 600 },
  }
  const [{ attempt, task } = {}] = (await client.call('LeaseTasks', poll)).assignments
  assert.equal(task?.callbacks[0]?.target?.worker?.handler, 'told')
  const report = { namespace, taskId: 'a', leaseToken: attempt?.leaseToken ?? '' }
  const following = schedctl('task logs a --follow 2>&1')
  await page.goto(`/#/${namespace}/tasks/a`)
  await page.getByText('1d, 3d').waitFor()
  const log = [{ lineNumber: 3, message: '<b>read</b>\u001b[2J' }]
  await client.call('HeartbeatTask', {
    report,
    progress: { progress: 'orders', done: 1, total: 4, log },
  })
  await page.getByRole('group', { name: 'Log' }).getByText('<b>read</b>').waitFor()
  assert.equal(
    await page.getByRole('progressbar', { name: 'Progress' }).getAttribute('value'),
    '0.25',
  )
  await assertAccessible(page)
  const lastProgress = { log: [{ level: 'LOG_LEVEL_ERROR' as const, message: 'last' }] }
  await client.call('CompleteTask', { report: { ...report, lastProgress } })
  await page.getByText('Succeeded').first().waitFor()
  await page.getByRole('group', { name: 'Log' }).getByText('last').waitFor()
  await page.locator('ol').getByText('1 of 4, orders').waitFor()
  const lines =
    /2 lines of attempt 1 are not kept\)\n\S+Z {2}#1 {2}INFO +<b>read<\/b>\n[^]*ERROR +last\n/
  assert.match(await following, lines)
  assert.match(await following, /task a is COMPLETED\n$/)
  const all = JSON.parse(await schedctl('task logs a -o json'))
  assert.deepEqual(
    all.map(({ lineNumber }: { lineNumber: number }) => lineNumber),
    [3, 4],
  )
})

test('each cause of failures has its card, and a retry on a new host keeps each path', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  const { page, client, receiver, namespace } = shown
  const broken = await startReceiver({
    respond: ({ taskId }) => ({
      status: 422,
      body: taskId.startsWith('invoice')
        ? `template invoice-v2 not found for ${taskId}`
        : 'ledger is locked',
    }),
  })
  t.after(() => broken.close())
  const paths = {
    'invoice-1': 'invoices/1/render',
    'invoice-2': 'invoices/2/render',
    refund: 'refunds',
  }
  for (const [taskId, path] of Object.entries(paths)) {
    await client.createTask({ taskId, webhook: broken.url + path, delayMs: 0 })
    await client.waitTask(taskId)
  }
  await client.createTask({
    taskId: 'late',
    worker: { handler: 'resize' },
    startDeadlineMs: 1_000,
    delayMs: 0,
  })
  await client.waitTask('late')
  await page.goto(`/#/${namespace}/failures`)
  const card = (title: string): Locator => page.getByRole('listitem').filter({ hasText: title })
  await card('/invoices/*/render').getByRole('link', { name: '2 failed' }).waitFor()
  await card('/refunds').getByText('ledger is locked').waitFor()
  await checkPage(page, 'causes')
  await card('Expired in queue default').getByRole('link', { name: '1 expired' }).click()
  await page.getByRole('row', { name: /^Select late/ }).waitFor()
  assert.equal(await page.getByLabel('Which time').inputValue(), 'ended')
  await saveScreenshots(page, 'expired')

  await page.goto(`/#/${namespace}/dead-letters?error=invoice-v2`)
  await page.getByRole('link', { name: 'invoice-2' }).waitFor()
  await page.keyboard.type('jxa')
  await page.locator('.selection button:focus').getByText('Retry 1').waitFor()
  assert.equal(await page.getByRole('link', { name: 'refund' }).count(), 0)

  await page.goto(`/#/${namespace}/failures`)
  await card('/refunds').waitFor()
  await press(page, 'Retry all')
  const dialog = page.getByRole('dialog')
  await dialog.getByText('Change them first').click()
  await dialog.getByLabel('New URL').fill(`${receiver.url}invoices/render`)
  await press(dialog, 'Retry 3 dead letters')
  await dialog.getByText('different endpoints (/invoices/*/render, /refunds)').waitFor()
  await dialog.getByLabel('Overwrite even what differs').waitFor()
  await saveScreenshots(page, 'differences')
  await dialog.getByLabel('New URL').fill('')
  await dialog.getByLabel('New host').fill(new URL(receiver.url).host)
  await press(dialog, 'Retry 3 dead letters')
  await page.getByText('3 of 3 queued again').waitFor()
  for (const [taskId, path] of Object.entries(paths)) {
    const { task } = await client.call('WaitTask', { namespace, taskId })
    assert.deepEqual(
      [task?.state, task?.target?.webhook?.url],
      ['TASK_STATE_COMPLETED', receiver.url + path],
    )
  }
})

test('the history counts by queue and receiver, and marks the times that it missed', async (t) => {
  const shown = await joinDashboard(t, {
    receiver: { respond: ({ head }) => (head.includes('/broken') ? { status: 500 } : undefined) },
  })
  if (shown === undefined) return
  const { page, cluster, client, receiver, namespace } = shown
  await client.queues.create({ queueId: 'mail' })
  await client.queues.create({ queueId: 'idle' })
  const good = { webhook: receiver.url }
  const bad = { webhook: `${receiver.url}broken`, queue: 'mail', retry: { maxAttempts: 1 } }
  const unclaimed = { worker: { handler: 'nobody' }, queue: 'idle', startDeadlineMs: 1_000 }
  const tasks = await Promise.all([good, good, bad, unclaimed].map((one) => client.createTask(one)))
  await Promise.all(tasks.map(({ taskId }) => client.waitTask(taskId)))
  const tile = (text: RegExp) => page.locator('.tile', { hasText: text }).waitFor()

  await page.goto(`/#/${namespace}/overview`)
  await tile(/^expired1$/i)
  await page.getByRole('link', { name: 'The last day and week' }).click()
  await tile(/^created4$/i)
  await page.getByRole('row', { name: /^idle 1 0 0 0 1 0/ }).waitFor()
  await page.getByRole('link', { name: 'Week' }).click()
  await page.getByText('per 1 h').first().waitFor()
  await page.getByRole('link', { name: 'mail', exact: true }).click()
  await tile(/^created1$/i)
  await tile(/^dead letters1$/i)
  await page.getByLabel('Queue or receiver').selectOption(new URL(receiver.url).origin)
  await page.getByRole('img', { name: 'Duration of an attempt' }).waitFor()
  await tile(/^succeeded2$/i)
  const command = await page.locator('.command code').innerText()
  assert.match(await runShownCommand(shown, command), /^succeeded +2 /m)

  const plot = await page.getByRole('img', { name: 'Attempts', exact: true }).boundingBox()
  assert.ok(plot !== null)
  await page.mouse.move(plot.x + plot.width / 3, plot.y + 80)
  await page.mouse.down()
  await page.mouse.move(plot.x + plot.width / 2, plot.y + 80, { steps: 3 })
  await page.mouse.up()
  await page.waitForURL(/range=\d{4}.*\.\.\d{4}/)
  await tile(/^succeeded0$/i)

  await page.goto(`/#/${namespace}/failures`)
  await page
    .getByRole('img', { name: /^Failed attempts and expired tasks: .* last hour/ })
    .waitFor()
  await page.goto(`/#/${namespace}/tasks`)
  const histogram = page.getByRole('img', { name: 'Tasks created: all queues, last 7 days' })
  await histogram.click({ position: { x: 200, y: 20 } })
  await page.getByText('No matching tasks').waitFor()
  await histogram.locator('i').last().click()
  await page
    .getByRole('row', { name: /completed|failed|expired/ })
    .first()
    .waitFor()
  await checkPage(page, 'tasks-histogram')

  expectOutage(page)
  await cluster.process(1).stop()
  rmSync(join(cluster.process(1).directory, 'data', 'history'))
  await cluster.restart(1)
  await page.goto(`/#/${namespace}/history?range=1h`)
  await page.getByText(/^Hatched times were not counted/).waitFor()
  await tile(/^created–$/i)
  await checkPage(page, 'history-gap')
})

test('a list of 5,000 tasks', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  await shown.client.queues.create({ queueId: 'old' })
  await createTasks(shown)
  await t.test('has each task on one page, newest first', () => newestFirst(shown))
  await t.test('draws only the rows in sight, and Back keeps the place', () => longList(shown))
  await t.test('refuses a bulk action if more tasks match than it said', () => lateTask(shown))
  await t.test('counts a large cancel without a dry run', () => largeCancel(shown))
})

async function createTasks({ client, receiver }: SharedDashboard): Promise<void> {
  for (let at = 0; at < 5_000; at += 1_000) {
    const inputs = Array.from({ length: 1_000 }, (_, i) => {
      const queue = i % 10 === 0 ? 'old' : 'default'
      return { taskId: `t-${at + i}`, queue, webhook: receiver.url, delayMs: 3_600_000 }
    })
    const results = await client.batchCreateTasks(inputs)
    assert.equal(
      results.find(({ error }) => error !== undefined),
      undefined,
    )
  }
}

async function newestFirst({ page, client, namespace }: SharedDashboard): Promise<void> {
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
  await page.goto(`/#/${namespace}/tasks?range=1h`)
  await page.getByRole('link', { name: 'Next page' }).click()
  await page.getByText('101 to 200').waitFor()
}

async function longList({ page, namespace }: SharedDashboard): Promise<void> {
  await page.goto(`/#/${namespace}/tasks`)
  await page.getByLabel('Rows a page').selectOption('5,000 rows')
  await page.locator('table[aria-rowcount="5001"]').waitFor()
  await awaitRendered(page)
  const rowCounts = await page.evaluate<number[]>(`(async () => {
    const counts = []
    for (let frame = 0; frame < 20; frame += 1) {
      scrollBy(0, 450)
      await new Promise(requestAnimationFrame)
      counts.push(document.querySelectorAll('tr[aria-rowindex]').length)
    }
    return counts
  })()`)
  assert.ok(Math.max(...rowCounts) <= 300, rowCounts.join())
  await page.evaluate('scrollTo(0, document.documentElement.scrollHeight)')
  await page.locator('tr[aria-rowindex="5001"]').getByRole('link', { name: /^t-/ }).waitFor()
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

async function lateTask({ page, client, namespace }: SharedDashboard): Promise<void> {
  await page.goto(`/#/${namespace}/tasks?queue=default`)
  await page.getByText('Change all').click()
  await page.getByRole('button', { name: 'Run all matching', exact: true }).click()
  const run = page.getByRole('button', { name: 'Run 4,500 tasks' })
  await run.waitFor()
  // A new task would be left alone, so let an old one enter the filter.
  await client.updateTask('t-0', { queue: 'default' })
  await answerWhenEnded(page)
  await run.click()
  const refusal = '4501 would be changed, more than the bound (4500)'
  await awaitAlert(page, refusal)
  await press(page, 'Cancel')
  // The list behind the form has not repeated the refusal.
  await page.getByRole('list', { name: 'Bulk operations' }).waitFor({ state: 'detached' })
  assert.equal((await client.countTasks({ states: ['PENDING'] })).count, 5_000)
}

async function largeCancel({ page, client, namespace }: SharedDashboard): Promise<void> {
  await page.goto(`/#/${namespace}/tasks?queue=default`)
  await page.reload()
  await page.getByText('Change all').click()
  await press(page, 'Cancel all matching')
  await page.getByRole('button', { name: 'Cancel 4,501 tasks' }).waitFor()
  const { operations } = await client.call('ListOperations', { namespace })
  assert.equal(operations.filter(({ dryRun }) => dryRun).length, 0)
  await page.goto(`/#/${namespace}/operations`)
  await page.getByText('more than the bound (4500)').waitFor()
}
