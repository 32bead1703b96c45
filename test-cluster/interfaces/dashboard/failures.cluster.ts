// Tests the pages for tasks, failures and receivers in a browser. A failure means that an operator
// cannot find out what failed and why, or a retry, an edit or a bulk action changes other tasks
// than the page said.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Locator, Page } from 'playwright-core'
import { NonRetryableError, type SchedulerClient, type TaskFilterOptions, Worker } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { open } from './tab.ts'
import { headerOf, startReceiver } from '#test-cluster/rig/receiver/receiver'
import { type Sample, seed } from './sample-data.ts'
import { press } from './forms.ts'
import {
  checkPage,
  type DashboardFixture,
  runShownCommand,
  runSteps,
  saveScreenshots,
  startDashboard,
} from './support.ts'

type FailuresFixture = DashboardFixture & Sample & { readonly dialog: Locator }

test('the pages of tasks, failures and receivers', async (t) => {
  const shown = await startDashboard(t, {
    cluster: { shards: 16 },
    receiver: {
      respond({ taskId, head }) {
        const status = Number(/^status-(\d+)/.exec(taskId)?.[1] ?? 200)
        return { status, body: `you sent ${headerOf(head, 'content-type')}` }
      },
    },
  })
  if (shown === undefined) return
  const scene = { ...shown, ...(await seed(shown)), dialog: shown.page.getByRole('dialog') }
  await runSteps(t, scene, {
    'the list is newest first, and a task says why it did not run': whyNot,
    'a receiver that is down is named, limited, and its URL enabled again': receivers,
    'an edit is refused after a second user has retried the task': editAndRetry,
    'a group of failures is opened and retried, and no other task': retryGroup,
    'a new task, its command and its duplicate are the same task': newTask,
    'selected rows are labelled and cancelled': selectedRows,
    'an operation is watched and stopped, and a dry run is not one': operations,
    'payloads get their content type, and responses are shown': typed,
    'waiting tasks are sorted by due time': dueOrder,
    'every page of dead letters is live, and Back restores the position': deadLetterPages,
    'a worker is listed with its load': workers,
    'the failures of unnamed handlers are a group of their own': workerGroups,
    'open circuits and throttling are told apart': breakers,
  })
})

async function navigate(page: Page, name: string): Promise<void> {
  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name }).click()
  await page.getByRole('heading', { name, level: 1 }).waitFor()
}

const commandIn = (dialog: Locator): Promise<string> =>
  dialog.getByRole('group', { name: 'As a schedctl command' }).locator('code').innerText()

async function countOf(client: SchedulerClient, filter: TaskFilterOptions): Promise<number> {
  return (await client.countTasks(filter)).count
}

async function untilCount(client: SchedulerClient, filter: TaskFilterOptions, wanted: number) {
  await eventually(
    JSON.stringify(filter),
    async () => {
      const count = await countOf(client, filter)
      return count === wanted || `${count} of ${wanted}`
    },
    { timeoutMs: 60_000 },
  )
}

async function whyNot({ page, client, receiver }: FailuresFixture): Promise<void> {
  await client.call('CreateQueue', { queue: { queueId: 'exports' } })
  await client.queues.pause('exports', { reason: 'moving the bucket' })
  await client.createTask({
    taskId: 'export-1',
    queue: 'exports',
    webhook: receiver.url,
    delayMs: 0,
  })
  await page.goto('/#/default/tasks')
  await page.getByRole('button', { name: 'failed 12' }).waitFor()
  await page.getByRole('row').nth(1).getByText('export-1').waitFor()
  await saveScreenshots(page, 'tasks')
  await page.getByRole('link', { name: 'export-1' }).click()
  await page.getByText(/Queue exports is paused since .*moving the bucket/).waitFor()
  await page.getByRole('link', { name: 'Open the queue' }).waitFor()
  await saveScreenshots(page, 'task-waiting')
}

async function receivers({
  page,
  client,
  receiver,
  billingUrl,
  dialog,
}: FailuresFixture): Promise<void> {
  const goneUrl = `${receiver.url}gone`
  await client.createTask({ taskId: 'status-410', webhook: goneUrl, delayMs: 0 })
  await navigate(page, 'Receivers')
  const { host, origin } = new URL(billingUrl)
  await page.getByText(`${host} fails most attempts`).waitFor()
  const row = page.getByRole('row', { name: new RegExp(`^${origin} .* failing 100%`) })
  await press(row, `Limit ${origin}`)
  await dialog.getByLabel('Attempts per second').fill('-1')
  await press(dialog, 'Save')
  await dialog.getByRole('alert').getByText('Attempts per second:').waitFor()
  await dialog.getByLabel('Attempts per second').fill('50')
  for (const wrong of ['many', '5000']) {
    await dialog.getByLabel('Connections per node').fill(wrong)
    await press(dialog, 'Save')
    await dialog.getByRole('alert').getByText(wrong).waitFor()
  }
  await dialog.getByLabel('Connections per node').fill('auto:500')
  await press(dialog, 'Save')
  await row.getByText('50/s').waitFor()
  await row.getByText('connections per node: 64 (auto:500)').waitFor()
  await page.getByRole('heading', { name: 'Disabled URLs' }).waitFor()
  await checkPage(page, 'receivers')
  await press(page, `Enable again: ${goneUrl}`)
  await page.getByRole('heading', { name: 'Disabled URLs' }).waitFor({ state: 'detached' })
  const listed = []
  for await (const each of client.failures.receivers()) listed.push(each)
  const billing = listed.find((each) => each.host === origin)
  assert.deepEqual(
    [billing?.state, billing?.failureCount, billing?.limit?.perSecond],
    ['FAILING', 12, 50],
  )
  assert.ok(listed.every(({ disabledCount }) => disabledCount === 0))
}

async function editAndRetry(scene: FailuresFixture): Promise<void> {
  const { t, page, browser, cluster, client, receiver, dialog } = scene
  const other = await open(t, browser, cluster.nodes[0]?.admin ?? '')
  for (const tab of [other, page]) await tab.goto('/#/default/tasks/invoice-1001')
  await page
    .getByRole('group', { name: 'Response body' })
    .getByText('invoice-v2 not found')
    .waitFor()
  await press(page, 'Edit and retry')
  await dialog.getByLabel('URL').fill(receiver.url)
  await dialog.getByLabel('Payload').fill('{"id":12345678901234567890}')
  await press(other, 'Retry')
  await other.getByText('after 2 attempts').waitFor()
  await other.context().close()
  await press(dialog, 'Retry')
  await dialog.getByText('The task has changed since you opened this form').waitFor()
  assert.equal(receiver.of('invoice-1001').length, 0)
  await saveScreenshots(page, 'edit-and-retry')
  await page.keyboard.press('Escape')
  await page.getByText('after 2 attempts').waitFor()
  await press(page, 'Edit and retry')
  await press(dialog, 'Retry')
  await page.getByText(/^Succeeded .*, with attempt 3/).waitFor()
  const { payload } = await client.getTask('invoice-1001')
  assert.equal(Buffer.from(payload).toString(), '{"id":12345678901234567890}')
}

async function retryGroup(scene: FailuresFixture): Promise<void> {
  const { page, client, receiver, billingUrl, repair, dialog } = scene
  // The same host as the 410, so that only the status tells the two groups apart.
  await client.createTask({ taskId: 'status-422', webhook: receiver.url, delayMs: 0 })
  await client.waitTask('status-422')
  await navigate(page, 'Failures')
  const title = `HTTP 500 from ${billingUrl.replace('http://', '')}`
  await page.getByRole('listitem').filter({ hasText: title }).getByText('invoice-v2').waitFor()
  await page.getByRole('link', { name: '8 retrying' }).waitFor()
  // A URL typed for one cause must be visible when its dialog reopens, and must not carry over to
  // another cause.
  await press(page, /^Retry 1: HTTP 422/)
  await dialog.getByText('Change them first').click()
  await dialog.getByLabel('New URL').fill(`${receiver.url}elsewhere`)
  await page.keyboard.press('Escape')
  await press(page, `Retry 11: ${title}`)
  assert.equal(await dialog.getByLabel('New URL').inputValue(), '')
  await page.keyboard.press('Escape')
  await press(page, /^Retry 1: HTTP 422/)
  await dialog.getByLabel('New URL').waitFor()
  await press(dialog, 'Cancel')
  await page.getByRole('link', { name: /^HTTP 422/ }).click()
  await page.getByRole('row', { name: /status-422/ }).waitFor()
  assert.equal(await page.getByRole('row').count(), 2)
  await press(page.getByRole('main'), 'Retry all')
  const command = await commandIn(dialog)
  await press(dialog, 'Cancel')
  assert.match(await runShownCommand(scene, `${command} --dry-run -o json`), /"totalCount": *"1"/)
  await page.goBack()
  repair()
  await press(page, `Retry 11: ${title}`)
  await checkPage(page, 'retry-group')
  assert.equal(await dialog.getByLabel('Do nothing if matches exceed').inputValue(), '11')
  assert.match(await commandIn(dialog), / --ended-until .* --max 11/)
  await press(dialog, 'Retry 11 dead letters')
  await page.getByText('11 of 11 queued again').waitFor()
  await page.getByRole('link', { name: title }).waitFor({ state: 'detached' })
  await untilCount(client, { taskIdPrefix: 'invoice', states: ['COMPLETED'] }, 12)
  assert.equal(await countOf(client, { triggerSources: ['REDRIVE'] }), 12)
  // A group without an HTTP status.
  await press(page, 'Run 8 now')
  await press(dialog, 'Run 8 tasks')
  await untilCount(client, { taskIdPrefix: 'sync-', states: ['COMPLETED'] }, 8)
  await page.goto('/#/default/dead-letters')
  await page.getByLabel('Select status-410').check()
  await checkPage(page, 'dead-letters')
  await press(page, 'Delete 1')
  await press(dialog, 'Delete 1 dead letter')
  await page.getByRole('row', { name: /status-410/ }).waitFor({ state: 'detached' })
  assert.equal(await countOf(client, { states: ['FAILED'] }), 1)
}

async function newTask(scene: FailuresFixture): Promise<void> {
  const { page, client, receiver, dialog } = scene
  await navigate(page, 'Tasks')
  await press(page, 'New task')
  await dialog.waitFor()
  for (const section of await dialog.locator('summary').all()) await section.click()
  const typed = {
    URL: `${receiver.url}report`,
    Payload: "@it's $HOME",
    When: '2h',
    Queue: 'mail',
    Id: 'report-1',
    Headers: 'X-Tenant: shop',
    Labels: 'team=data',
    'Attempts at most': '3',
    'First backoff': 'soon',
    Priority: '7',
    'Fairness key': 'shop',
    'Fairness weight': '5',
    'Bytes kept of a response': '99',
    'Random part of a backoff': '0',
    'Longest Retry-After': '5m',
    'On failure, call': `${receiver.url}failed`,
  }
  for (const [label, text] of Object.entries(typed)) {
    await dialog.getByLabel(label, { exact: true }).fill(text)
  }
  for (const label of ['Send unsigned', 'Fill in', 'Ignore Retry-After'])
    await dialog.getByLabel(label).check()
  await press(dialog, 'Create')
  await dialog.getByRole('alert').getByText('First backoff:').waitFor()
  await dialog.getByLabel('First backoff').fill('1m30s')
  await checkPage(page, 'new-task')
  await runShownCommand(scene, (await commandIn(dialog)).replace('report-1', 'report-2'))
  await press(dialog, 'Create')
  await page.getByText('it is not due yet').waitFor()
  const { task: fair } = await client.call('GetTask', { taskId: 'report-1' })
  assert.deepEqual(fair?.fairness, { key: 'shop', weight: 5 })
  await press(page, 'Duplicate')
  await dialog.getByLabel('Id', { exact: true }).fill('report-3')
  await dialog.getByLabel('When').fill('2h')
  await press(dialog, 'Create')
  await page.getByRole('heading', { name: 'report-3 pending' }).waitFor()
  const definitionOf = async (taskId: string) => {
    const { task } = await client.call('GetTask', { taskId })
    const { target, payload, contentType, queue, labels, retryPolicy, priority, callbacks } =
      task ?? {}
    return { target, payload, contentType, queue, labels, retryPolicy, priority, callbacks }
  }
  const made = await definitionOf('report-1')
  assert.deepEqual([made.priority, made.retryPolicy?.minBackoff?.seconds], [7, '90'])
  assert.deepEqual(await definitionOf('report-2'), made)
  assert.deepEqual(await definitionOf('report-3'), made)
  await press(page, 'Edit')
  await dialog.getByLabel('URL').fill(`${receiver.url}moved`)
  await press(dialog, 'Save')
  await page
    .getByRole('group', { name: 'Request' })
    .getByText(/moved[^]*shop/)
    .waitFor()
}

async function selectedRows({ page, client, dialog }: FailuresFixture): Promise<void> {
  await page.goto('/#/default/tasks?id=report-&range=1h')
  await page.getByRole('button', { name: 'pending 3' }).waitFor()
  await page.getByLabel('Select all rows').check()
  await press(page, 'Label 3')
  await dialog.getByLabel('Set labels').fill('batch=7')
  await dialog.getByLabel('Remove labels').fill('team')
  await press(dialog, 'Label 3 tasks')
  await page.getByText('3 tasks labelled.').waitFor()
  assert.deepEqual((await client.getTask('report-2')).labels, { batch: '7' })
  await page.getByLabel('Select all rows').check()
  await press(page, 'Cancel 3')
  await client.deleteTask('report-3', { force: true })
  await press(dialog, 'Cancel 3 tasks')
  await page.getByText('2 tasks cancelled. 1 had changed meanwhile').waitFor()
}

async function operations({ page, client, dialog }: FailuresFixture): Promise<void> {
  await page.goto('/#/default/tasks?id=cart-')
  await page.getByText('Change all').click()
  await press(page, 'Cancel all matching')
  await dialog.getByText('30 tasks will be cancelled').waitFor()
  await dialog.getByLabel('Do nothing if matches exceed').fill('0')
  await press(dialog, 'Cancel 30 tasks')
  await dialog.getByText('Write at least 1').waitFor()
  await dialog.getByLabel('Do nothing if matches exceed').fill('30')
  await dialog.getByLabel('Per second').fill('0.1')
  await press(dialog, 'Cancel 30 tasks')
  await page.getByText(/of 30 done/).waitFor()
  await saveScreenshots(page, 'tasks-operation')
  const options = { dryRun: true }
  await client.call('BulkDeleteTasks', { filter: { taskIdPrefix: 'sync-' }, options })
  await navigate(page, 'Operations')
  await page.getByRole('row', { name: /Cancel tasks.* running/ }).waitFor()
  await checkPage(page, 'operations')
  await press(page, 'Stop: Cancel tasks')
  await page.getByRole('row', { name: /Cancel tasks.* cancelled/ }).waitFor()
  assert.ok((await countOf(client, { taskIdPrefix: 'cart-', states: ['PENDING'] })) > 0)
  assert.equal(await page.getByRole('row', { name: /Delete tasks/ }).count(), 0)
  await page.getByRole('link', { name: /^Dry runs/ }).click()
  await page.getByRole('row', { name: /Delete tasks.* dry run 8 would change/ }).waitFor()
  const listed = await client.call('ListOperations', {})
  // The shown command and the confirmations of retries and cancels have made dry runs too.
  const kinds = listed.operations
    .filter(({ kind, dryRun }) => !dryRun || kind === 'OPERATION_KIND_DELETE_TASKS')
    .map(({ kind }) => kind.replace('OPERATION_KIND_', ''))
  assert.deepEqual(
    kinds,
    ['DELETE_TASKS', 'CANCEL_TASKS', 'RUN_TASKS', 'REDRIVE'],
    'the newest first',
  )
}

async function typed({ page, receiver, dialog }: FailuresFixture): Promise<void> {
  const types = [
    ['status-400-json', '{"name":"Zoë"}', 'application/json', '"name": "Zoë"'],
    ['text', 'a: 1', 'text/plain; charset=utf-8', 'a: 1'],
  ] as const
  for (const [id, payload, type, shownAs] of types) {
    await navigate(page, 'Tasks')
    await press(page, 'New task')
    await dialog.getByLabel('Id', { exact: true }).fill(id)
    await dialog.getByLabel('URL').fill(receiver.url)
    await dialog.getByLabel('Payload').fill(payload)
    await dialog.getByLabel('When').fill('some day')
    await press(dialog, 'Create')
    await dialog.getByText('"some day" is not a time').waitFor()
    await dialog.getByLabel('When').fill('')
    await press(dialog, 'Create')
    await page.getByRole('group', { name: 'Response body' }).getByText(`you sent ${type}`).waitFor()
    await page.getByRole('group', { name: 'Request' }).getByText(shownAs).waitFor()
    assert.equal(receiver.of(id).length, 1)
  }
}

async function dueOrder({ page, client, receiver }: FailuresFixture): Promise<void> {
  const task = (taskId: string, hours: number) => ({
    taskId,
    webhook: receiver.url,
    delayMs: hours * 3_600_000,
  })
  await client.batchCreateTasks([5, 3, 8, 4].map((hours, i) => task(`order-${i}`, hours)))
  // Add more than a page of newer tasks.
  await client.batchCreateTasks(Array.from({ length: 100 }, (_, i) => task(`later-${i}`, 9)))
  await navigate(page, 'Tasks')
  await page.getByRole('link', { name: 'upcoming tasks' }).click()
  await page.getByText('Sorted by due time.').waitFor()
  await page.getByRole('link', { name: 'order-2' }).waitFor()
  const shown = await page.getByRole('link', { name: /^order-/ }).allTextContents()
  assert.deepEqual(shown, ['order-1', 'order-3', 'order-0', 'order-2'])
}

async function deadLetterPages({ page, client, receiver }: FailuresFixture): Promise<void> {
  const ids = Array.from({ length: 120 }, (_, i) => `status-400-${i}`)
  await client.batchCreateTasks(
    ids.map((taskId) => ({ taskId, webhook: receiver.url, delayMs: 0 })),
  )
  await untilCount(client, { states: ['FAILED'], httpStatuses: [400] }, 121)
  await page.goto('/#/default/dead-letters?error=400')
  await page.getByRole('link', { name: 'Next page' }).click()
  await page.getByText('101 to 121').waitFor()
  // Another user deletes a task that is on the second page.
  const row = page.getByRole('row', { name: /status-400-json/ })
  await row.waitFor()
  await client.deleteTask('status-400-json')
  await row.waitFor({ state: 'detached' })
  const last = page.getByRole('link', { name: /^status-400-/ }).last()
  await last.scrollIntoViewIfNeeded()
  const place = await page.evaluate('scrollY')
  assert.notEqual(place, 0)
  await last.click()
  await page.getByRole('heading', { name: 'Timeline' }).waitFor()
  await page.goBack()
  await page.getByText('101 to 120').waitFor()
  assert.equal(await page.evaluate('scrollY'), place)
}

async function workers({ page, client, cluster }: FailuresFixture): Promise<void> {
  const finished = Promise.withResolvers<void>()
  const worker = new Worker({
    endpoints: cluster.endpoints,
    queues: ['default'],
    workerId: 'resizer',
    concurrency: 4,
    handlers: { resize: () => finished.promise },
  })
  await worker.start()
  try {
    await client.createTask({ taskId: 'resize-1', worker: {}, delayMs: 0 })
    await navigate(page, 'Workers')
    await page.getByRole('row', { name: /^resizer.* working 1 of 4/ }).waitFor()
  } finally {
    finished.resolve()
    await worker.stop()
  }
}

async function workerGroups({ client, cluster }: FailuresFixture): Promise<void> {
  const fail = (): never => {
    throw new NonRetryableError('no such picture')
  }
  await using worker = new Worker({ endpoints: cluster.endpoints, handlers: { '*': fail } })
  await worker.start()
  for (const [taskId, handler] of [
    ['crop-1', 'crop'],
    ['plain-1', ''],
  ] as const) {
    await client.createTask({ taskId, worker: { handler }, delayMs: 0 })
    await client.waitTask(taskId)
  }
  const { groups } = await client.failures.groups({ targetKinds: ['worker'] })
  const found = []
  for (const { target, deadLetterFilter } of groups) {
    for await (const { task } of client.deadLetters(deadLetterFilter))
      found.push(`${target} ${task.taskId}`)
  }
  assert.deepEqual(found.sort(), ['(unnamed) plain-1', 'crop crop-1'])
}

async function breakers({ t, page, client }: FailuresFixture): Promise<void> {
  const answers = { down: { reset: 'all' }, throttled: { status: 429 } } as const
  await navigate(page, 'Receivers')
  for (const [state, answer] of Object.entries(answers)) {
    const server = await startReceiver({ respond: () => answer })
    t.after(() => server.close())
    await client.batchCreateTasks(
      Array.from({ length: 40 }, () => ({ webhook: server.url, delayMs: 0 })),
    )
    const since = state === 'down' ? 'circuit opened' : 'slowed down'
    const name = new RegExp(`^${new URL(server.url).origin} .* ${state} ${since} .* ready`)
    await page.getByRole('row', { name }).waitFor()
  }
  await saveScreenshots(page, 'receivers-down')
}
