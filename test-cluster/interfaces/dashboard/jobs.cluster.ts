// Tests jobs in the dashboard. A failure means that a job's figures are wrong, that a job which
// nobody can run looks fine, or that a failed chain, a stalled group or a waiting deploy hides its
// cause.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { application, chain, job, NonRetryableError } from '#sdk'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { seedJobs } from './sample-data.ts'
import {
  checkPage,
  type DashboardFixture,
  runShownCommand,
  saveScreenshots,
  shareDashboard,
} from './support.ts'

const joinDashboard = shareDashboard()

test('jobs in the dashboard', async (t) => {
  const shown = await joinDashboard(t, { client: { namespace: 'default' } })
  if (shown === undefined) return
  await seedJobs(shown)
  await t.test('one list shows how each job is doing', () => list(shown))
  await t.test("a job's page has its failures and its policy, and runs it", () => run(shown))
  await t.test('a failed group names its real counts and first error', () => failedGroup(shown))
  await t.test('a stalled group says why', () => stalledGroups(shown))
  await t.test('a sleeping job shows its steps', () => sleepingJob(shown))
  await t.test('a retry leaves out the jobs that have compensated, until it is forced', () =>
    compensatedJob(shown),
  )
  await t.test('a page that cannot be loaded offers a reload', () => missingScript(shown))
})

async function list(shown: DashboardFixture): Promise<void> {
  const { page } = shown
  const row = (name: RegExp) => page.getByRole('row', { name })
  await page.goto('/#/default/queues')
  assert.doesNotMatch(await row(/^media .*1 at a time/).innerText(), /no limit/)
  await page.getByRole('link', { name: 'Jobs', exact: true }).click()
  await row(/^thumbnail photos, queue media 1 worker 0 0 2 25% [\d.]+ m?s –$/).waitFor()
  await row(/^export-album .* no worker 3 0 0 – – –$/).waitFor()
  await row(/^scan-library .* 1 worker 0 0 0 – – in \d/).waitFor()

  await row(/^thumbnail/)
    .getByRole('link', { name: '2' })
    .click()
  // The two errors differ only in their file names, so they share a card.
  await page.getByRole('link', { name: '2 failed' }).waitFor()

  await page.keyboard.press('Control+k')
  await page.getByRole('combobox', { name: 'Search' }).fill('nail')
  await page.getByRole('option', { name: /^thumbnail.*job of photos/ }).click()
  await page.getByRole('heading', { name: /^thumbnail/, level: 1 }).waitFor()
  await page.goto('/#/default/jobs/export-album')
  await page.getByText('No worker takes this job from the queue default').waitFor()
  await page.getByRole('link', { name: /^Waiting\s*3/ }).click()
  await page.getByRole('heading', { level: 1, name: 'Tasks' }).waitFor()
  await page
    .getByRole('link', { name: /^export-album \S+$/ })
    .nth(2)
    .waitFor()
  await page.goto('/#/default/jobs/unheard-of')
  await page.getByText('No application declares this job').waitFor()
}

async function sleepingJob({ page, client }: DashboardFixture): Promise<void> {
  const trial = job('trial', {
    retry: { after: ['100ms'] },
    async run(_: void, { step, log }) {
      await step.run('<b>open</b>', ({ attemptNumber }) => {
        log.info('opening the account')
        if (attemptNumber === 1) throw new Error('the service is busy')
        return { plan: 'gold' }
      })
      await Promise.race([step.sleep('brief', 0), step.sleep('patience', '1h')])
      await step.sleep('fortnight', '14d')
    },
  })
  const app = application({ name: 'trials', jobs: [trial], client })
  const worker = await app.start({ log() {}, onHandlerError() {} })
  try {
    await page.goto(`/#/default/tasks/${(await trial.enqueue()).id}`)
    await page.locator('.verdict', { hasText: /"fortnight", which ends in 1[34] d/ }).waitFor()
    assert.equal(await page.locator('.task-timeline details[open] .stack-trace').count(), 0)
    await page.locator('summary', { hasText: /<b>open<\/b>.*2 attempts/ }).click()
    await page
      .locator('details[open]', { hasText: /is busy.*gold.*opening the account/s })
      .waitFor()
    await checkPage(page, 'steps')
  } finally {
    await worker.stop()
  }
}

async function compensatedJob({ page, client }: DashboardFixture): Promise<void> {
  const order = job('order', {
    async run(refunds: boolean, { step }) {
      try {
        await step.run('ship', () => Promise.reject(new NonRetryableError('out of stock')))
      } finally {
        if (refunds) await step.run('refund', () => {})
      }
    },
  })
  const app = application({ name: 'orders', jobs: [order], client })
  await using _ = await app.start({ log() {}, onHandlerError() {} })
  for (const id of ['refunded', 'paid']) {
    await order.enqueue(id === 'refunded', { id })
    await client.waitTask(id)
  }
  await page.goto('/#/default/dead-letters?target=order')
  await page.getByRole('row', { name: /refunded.*may have compensated/ }).waitFor()
  await page.getByRole('button', { name: 'Retry all' }).click()
  const form = page.getByRole('dialog')
  await form.getByText(/1 left out, because .* may have compensated.*\(refunded\)/).waitFor()
  await form.getByLabel('Force the retry').waitFor()
  await form.getByRole('button', { name: /^Retry/ }).click()
  await eventually('the redrive has retried the paid order, and has ended', async () => {
    const { redriveCount } = await client.getTask('paid')
    const { operations } = await client.call('ListOperations', {})
    const hasEnded = operations.every(({ endTime }) => endTime)
    return (redriveCount === 1 && hasEnded) || `${redriveCount} redrives`
  })
  assert.equal((await client.getTask('refunded')).redriveCount, 0)
  await page
    .getByRole('row', { name: /refunded/ })
    .getByRole('checkbox')
    .check()
  await page.getByRole('button', { name: 'Retry 1' }).click()
  await form.getByRole('button', { name: /^Retry/ }).click()
  await form.getByText(/refunded is not run again/).waitFor()
  await form.getByLabel('Force the retry').check()
  await form.getByRole('button', { name: /^Retry/ }).click()
  await form.waitFor({ state: 'hidden' })
  assert.equal((await client.getTask('refunded')).redriveCount, 1)
  await client.waitTask('refunded')
  // A list that was read while the job ran may still be on its way, and would remove the row.
  await page.reload()
  await page.getByRole('button', { name: 'Retry refunded' }).click()
  await form.getByText(/^Refused: .*refunded is not run again/).waitFor()
  assert.equal((await client.getTask('refunded')).redriveCount, 1)
  await saveScreenshots(page, 'retry-refused')
  await form.getByRole('button', { name: 'Retry anyway' }).click()
  await page.getByText('Retrying refunded.').waitFor()
}

async function run(shown: DashboardFixture): Promise<void> {
  const { page, client } = shown
  await page.goto('/#/default/jobs/thumbnail')
  await page.getByRole('row', { name: /"party.heic" .* format in \/photos\/party.heic/ }).waitFor()
  await page.getByRole('row', { name: '{ "file": "5.jpg" } completed' }).waitFor()
  await page.getByText('The charts show the 8 ended tasks of this job').waitFor()
  await page.getByRole('img', { name: 'Ended tasks' }).locator('canvas').waitFor()
  await saveScreenshots(page, 'job')
  assert.match(await page.getByRole('main').innerText(), /Attempts\s+2\s+Timeout\s+10 min/)

  await page.getByRole('button', { name: 'Run' }).click()
  const form = page.getByRole('dialog')
  assert.equal(await form.getByLabel('Input').inputValue(), '{\n  "file": <string>\n}')
  await form.getByRole('button', { name: 'Run' }).click()
  await form.getByText('This is not JSON').waitFor()
  await checkPage(page, 'job-run')
  await form.getByLabel('Input').fill('{"file": 7}')
  await form.getByRole('button', { name: 'Run' }).click()
  await form.getByText('This does not fit the job: file: expected string').waitFor()
  await form.getByLabel('Input').fill('{"file": "by-hand.heic"}')
  await runShownCommand(shown, await form.locator('.command code').innerText())
  await form.getByRole('button', { name: 'Run' }).click()
  await page.getByRole('heading', { level: 1, name: /^thumbnail \S+ failed$/ }).waitFor()
  await page.getByRole('group', { name: 'Stack trace' }).getByText('by-hand.heic').waitFor()
  assert.match(await page.getByRole('main').innerText(), /Attempts\s+1 of 2/)
  await checkPage(page, 'job-task')
  await eventually('the task of the command', async () => {
    const { count } = await client.countTasks({ errorContains: 'by-hand.heic' })
    return Number(count) === 2 || `${count} of 2`
  })
}

const work = (handler: string) => ({ target: { worker: { handler } } })

const buildThumbnail = (file: string) => ({
  name: file,
  task: {
    ...work('thumbnail'),
    payload: Buffer.from(JSON.stringify({ file })),
    contentType: 'application/json',
  },
})

async function failedGroup(shown: DashboardFixture): Promise<void> {
  const { page, client } = shown
  const task = work('scan-library')
  const { childIds } = await client.call('CreateGroup', {
    task: { ...task, taskId: 'import' },
    children: [{ name: 'album', task, group: { toleratedFailures: 1 } }],
  })
  const children = ['a.heic', 'b.heic', 'c.jpg', 'd.jpg', 'e.jpg'].map(buildThumbnail)
  await client.call('AddChildren', { taskId: childIds[0] ?? '', children, seal: true })
  await page.goto('/#/default/tasks/import')
  await page
    .locator('.verdict')
    .getByText(/2 of 5 .* unsupported format/)
    .waitFor()
  await checkPage(page, 'group-failed')
  assert.match(await page.title(), /^(\(\d\) )?scan-library import · Tasks/)
  await page.getByRole('link', { name: 'scan-library album' }).waitFor()
  await page.keyboard.press('Control+k')
  await page.getByRole('combobox', { name: 'Search' }).fill('import')
  await page.getByRole('option', { name: /^scan-library import/, selected: true }).waitFor()
  await page.keyboard.press('Escape')

  const awaitRetries = (count: number) =>
    eventually(`the members have failed after ${count} retries`, async () => {
      const { tasks } = await client.call('ListTasks', { filter: { parentId: childIds[0] ?? '' } })
      const retried = tasks.filter(({ redriveCount }) => redriveCount === count)
      const { state } = await client.getTask('import')
      return (retried.length === 2 && state === 'FAILED') || `${retried.length}, and ${state}`
    })
  const confirm = () =>
    page
      .getByRole('dialog')
      .getByRole('button', { name: /^Retry/ })
      .click()
  // Retrying the group's own task would do nothing, so each page offers to retry the members.
  await page.goto('/#/default/')
  await page.getByRole('button', { name: 'Retry members for queue default' }).waitFor()
  await page.goto('/#/default/failures?target=scan-library')
  await page.getByText('Their own target is not at fault').first().waitFor()
  assert.equal(await page.getByRole('button', { name: /^Retry \d/ }).count(), 0)
  assert.doesNotMatch(await page.title(), /import/)
  await page.getByRole('button', { name: /^Retry members/ }).click()
  await page.getByText('The failed members of 1 group will be retried').waitFor()
  await checkPage(page, 'retry-members')
  await confirm()
  await awaitRetries(1)
  await page.goto('/#/default/dead-letters?target=scan-library')
  await page.getByRole('button', { name: 'Retry members of import', exact: true }).click()
  await page
    .getByRole('dialog')
    .getByText('dlq redrive --namespace default --parent import')
    .waitFor()
  await confirm()
  await awaitRetries(2)
  await page.goto('/#/default/tasks/import')
  await page.getByRole('button', { name: /^Retry \d+ failed/ }).click()
  await confirm()
  await awaitRetries(3)
}

async function stalledGroups(shown: DashboardFixture): Promise<void> {
  const { page, client } = shown
  const group = { task: { ...work('scan-library'), taskId: 'abandoned' }, leaveOpen: true }
  await client.call('CreateGroup', { ...group, children: [buildThumbnail('f.jpg')] })
  await page.goto('/#/default/tasks/abandoned')
  await page.locator('.callout.warn').getByText('run it again with the same id').waitFor()
  assert.equal(await page.getByRole('progressbar', { name: 'Before its run' }).count(), 0)
  await saveScreenshots(page, 'group-abandoned')

  await client.call('PauseQueue', { queueId: 'media', reason: 'maintenance' })
  const task = { ...work('scan-library'), taskId: 'held' }
  await client.call('CreateGroup', { task, children: [buildThumbnail('g.jpg')] })
  await page.goto('/#/default/tasks/held')
  await page
    .locator('.callout.warn')
    .getByText(/g\.jpg.*paused/i)
    .waitFor()
  await saveScreenshots(page, 'group-held')
  await page.getByRole('link', { name: 'See the queues' }).click()
  await page.getByRole('row', { name: /^media paused/ }).waitFor()
}

/** An upgraded node no longer has the scripts that an open tab asks for. */
async function missingScript({ page }: DashboardFixture): Promise<void> {
  await page.route('**/ui/settings-*.js', (route) => route.fulfill({ status: 404 }), { times: 1 })
  await page.getByRole('link', { name: 'Settings' }).click()
  await page.getByRole('button', { name: 'Reload' }).click()
  await page.getByRole('heading', { level: 1, name: 'Settings' }).waitFor()
}

test('an application shows its inputs, its chains, its processes and its deploy', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  const { client, page, namespace } = shown
  const row = (name: string | RegExp) => page.getByRole('row', { name })
  let isRepaired = false
  const buildAlbums = (version: string, priority: number) => {
    const download = job('download', { priority, run: ({ file }: { file: string }) => file })
    const detect = job('detect', {
      run(file: string) {
        if (!isRepaired) throw new NonRetryableError('the model is missing')
        return file
      },
    })
    const notify = job('notify', { run: (file: string) => file })
    const app = application({ name: 'albums', version, client, jobs: [download, detect, notify] })
    const pools = { concurrency: 4, jobConcurrency: { detect: 1, notify: 2 } }
    const start = () => app.start({ ...pools, workerId: version, log() {}, onHandlerError() {} })
    return { download, detect, notify, start }
  }
  const { download, detect, notify, start } = buildAlbums('v1', 0)
  await using old = await start()
  const first = download.with({ file: '<b>beach</b>' })
  await chain(first, detect, notify, notify).enqueue({ id: 'upload' })
  await client.waitTask('upload')

  await page.goto(`/#/${namespace}/tasks?kind=worker&target=download`)
  await row('{ "file": "<b>beach</b>" }').getByRole('link').waitFor()
  await saveScreenshots(page, 'job-tasks')
  await row('{ "file": "<b>beach</b>" }').getByRole('link').click()
  await row('#0 download (this task)').waitFor()
  await page.getByRole('link', { name: '#3 notify' }).click()
  await row('#3 notify (this task) The result of step #2').waitFor()
  const steps = (await row(/^#\d /).allInnerTexts()).join('|').replaceAll(/\s+/g, ' ')
  assert.match(steps, /^#0 download .*completed .*\|#1 detect .* is missing\|#2 .*\|#3 notify/)
  assert.equal(steps.match(/is missing/g)?.length, 1)
  assert.doesNotMatch(await page.getByRole('main').innerText(), /result-of|Children/)
  await checkPage(page, 'chain')
  isRepaired = true
  await page.getByRole('button', { name: 'Retry 2 failed' }).click()
  await page.getByRole('button', { name: 'Retry 2 dead letters' }).click()
  await page.getByText('4 of 4 steps completed').waitFor()

  await using _ = await buildAlbums('v2', 5).start()
  await page.goto(`/#/${namespace}/jobs/download`)
  await page.getByText(/albums runs 2 revisions: \w+ \(v1\) in 1 process, \w+ \(v2\)/).waitFor()
  await saveScreenshots(page, 'job-deploy')
  await page.getByRole('link', { name: 'See its workers' }).click()
  for (const version of ['v1', 'v2']) {
    await row(new RegExp(`^${version} .* albums ${version} revision \\w+ idle 0 of 7`)).waitFor()
  }
  assert.equal(await row(/revision/).count(), 2)
  await page.getByText('3 pools').first().click()
  await page.getByText('job notify: 0 of 2').first().waitFor()
  await checkPage(page, 'worker-processes')
  await old.stop()
  await row(/^v1 /).waitFor({ state: 'detached' })
})

test('a group shows its failed children first, and goes on when they are retried', async (t) => {
  const shown = await joinDashboard(t)
  if (shown === undefined) return
  const { client, page, namespace } = shown
  const sees = (text: string | RegExp) => page.getByText(text).first().waitFor()
  const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
  const follow = (name: string | RegExp) =>
    page.getByRole('link', { name, exact: true }).last().click()
  const lease = async (handler: string) => {
    const poll = {
      namespace,
      workerId: 'w',
      queues: ['default'],
      handlers: [handler],
      wait: { seconds: 9 },
    }
    const [one] = (await client.call('LeaseTasks', poll)).assignments
    return {
      namespace,
      taskId: one?.task?.taskId ?? '',
      leaseToken: one?.attempt?.leaseToken ?? '',
    }
  }
  await client.call('CreateGroup', {
    task: { ...work('report'), namespace, taskId: 'billing' },
    children: [
      ...Array.from({ length: 105 }, (_, at) => ({ name: `charge-${at}`, task: work('charge') })),
      { name: '<b>rates</b>', task: work('rates') },
      { name: 'convert', task: work('convert'), after: ['<b>rates</b>'] },
    ],
  })
  const failed = { message: 'the bank is closed', permanent: true }
  await client.call('FailTask', { report: await lease('rates'), failed })

  await page.goto(`/#/${namespace}/failures`)
  await sees('Awaited tasks failed or late, for handler convert')
  // The cause of this failure is a sibling, so the retry has to start at the parent.
  await page.getByRole('button', { name: /^Retry members/ }).click()
  await sees('--parent billing')
  await press('Go back')
  await page.goto(`/#/${namespace}/tasks?states=PENDING`)
  await follow('include them')
  await page.getByRole('row', { name: /waits for 105 of 107 children.*–/ }).waitFor()
  await follow('report billing')
  await sees('It waits for 105 of 107 children')
  await page.getByRole('row', { name: /^rates <b>rates.*the bank is closed/ }).waitFor()
  assert.doesNotMatch(await page.locator('.verdict').innerText(), /\bdue\b/)
  await checkPage(page, 'group')

  await follow('convert convert')
  await sees('tasks that it waited for did not succeed')
  assert.match(await page.getByRole('main').innerText(), /Runs after\s+<b>rates<\/b>/)
  await follow('billing')
  await press('Retry 2 failed')
  await sees('--parent billing')
  await press('Retry 2 dead letters')
  await sees('It waits for 107 of 107 children')
  await follow('Next page')
  await sees('101 to 107')
  await page.getByRole('row', { name: /convert.*waits for 1 of 1 predecessor/ }).waitFor()

  await press('Run now')
  await sees('Of the 107 tasks that it waited for, 0 succeeded')
  await press('Run now')
  await sees('The task is due now.')
  const report = await lease('report')
  await client.call('AddChildren', { ...report, children: [{ name: 'mail', task: work('mail') }] })
  await client.call('CompleteTask', { report })
  await sees('Its own attempt succeeded. It waits for 1 of 1 child')
  await page.getByRole('button', { name: 'Complete now' }).waitFor()
  await saveScreenshots(page, 'group-started')
  await page.getByText('More', { exact: true }).click()
  await press('Cancel task')
  await sees('also cancels its 108 unfinished children')
  await press('Cancel task')
  await follow(/^Cancelled or expired\s*108/)
  await follow('Search')
  await page.getByRole('link', { name: 'Remove the filter: Children of billing' }).waitFor()
  await page.getByRole('row', { name: 'mail mail in billing' }).getByRole('link').click()
  await sees('Its parent, or a task above that, was cancelled.')
})
