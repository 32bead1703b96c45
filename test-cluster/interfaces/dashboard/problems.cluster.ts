// Tests how problems are displayed and acknowledged. A failure means that the dashboard or schedctl
// says that everything is fine while a namespace is in trouble, they disagree with each other, or
// an acknowledgement does not reach everybody.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Locator, Page } from 'playwright-core'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { assertParsed } from './commands.ts'
import { seed } from './sample-data.ts'
import {
  checkPage,
  type DashboardFixture,
  runShownCommand,
  runSteps,
  startDashboard,
} from './support.ts'

test('one list of problems, in the dashboard and in schedctl', async (t) => {
  const shown = await startDashboard(t)
  if (shown === undefined) return
  await seed(shown)
  await runSteps(t, shown, {
    'a quiet namespace points to one with problems, and the browser returns to it': elsewhere,
    'what expired, waits or will wait is on the overview, with a command that parses': everyKind,
    'a problem is acknowledged in the dashboard, and reopened by schedctl': acknowledging,
  })
})

const attention = (page: Page): Locator =>
  page.getByRole('region', { name: 'What needs attention' })
const line = (page: Page, hasText: string | RegExp): Locator =>
  attention(page).getByRole('listitem').filter({ hasText })

async function elsewhere(shown: DashboardFixture): Promise<void> {
  const { page } = shown
  await page.goto('/#/staging/overview')
  await page.getByRole('heading', { name: /\d (problems )?in default/ }).waitFor()
  await attention(page)
    .getByRole('row', { name: /^default \d problems 12 dead letters in queue billing 12/ })
    .waitFor()
  await page
    .getByRole('option', { name: /^default \(\d problems\)$/ })
    .waitFor({ state: 'attached' })
  await page
    .getByRole('banner')
    .getByRole('link', { name: /^\d problems$/ })
    .waitFor()
  assert.match(await page.title(), /^\(\d\) Overview · schedd$/)
  await checkPage(page, 'problems-elsewhere')
  await page.goto('/')
  await page.waitForURL('**/#/staging/overview')
  const said = await runShownCommand(shown, 'schedctl -n staging problems --fail-on error 2>&1')
  assert.match(said, /\d problems in namespace default: see "schedctl problems -A"/)
}

async function everyKind({ page, client, receiver }: DashboardFixture): Promise<void> {
  const webhook = receiver.url
  await client.call('CreateQueue', { queue: { queueId: 'night' } })
  await client.call('PauseQueue', { queueId: 'night', reason: 'migration' })
  await client.createSchedule({
    scheduleId: 'vacuum',
    cron: ['0 3,15 * * *'],
    task: { queue: 'night', webhook },
  })
  await client.call('CreateQueue', {
    queue: { queueId: 'slow', rateLimit: { maxDispatchesPerSecond: 0.02 } },
  })
  const minuteAgo = new Date(Date.now() - 60_000)
  const some = (length: number, task: object) =>
    Array.from({ length }, () => ({ delayMs: 0, ...task }))
  await client.batchCreateTasks([
    ...some(40, { queue: 'slow', webhook }),
    ...some(39, { worker: { handler: 'resize' }, startDeadlineMs: 1_000 }),
    // A queue's first worker has a minute to start.
    ...some(2, { worker: { handler: 'sned' }, delayMs: undefined, at: minuteAgo }),
  ])
  await client.call('CreateTask', {
    task: {
      namespace: 'staging',
      target: { worker: { handler: 'x' } },
      startDeadline: { seconds: '1' },
    },
  })
  await page.goto('/#/default/overview')
  const expected = [
    '39 tasks of queue default expired',
    /Queue night is paused.*will wait for it.*migration/,
    /tasks of queue slow will start up to 3\d minutes|Queue slow is .* behind/,
    /Queue default has no worker.*2 due tasks wait for the handler sned/,
    /(is failing|does not answer).*8 tasks wait/,
  ]
  for (const text of expected) await line(page, text).waitFor()
  await page.getByRole('link', { name: /^success rate.*39 expired/i }).waitFor()
  const { problems } = await client.call('ListProblems', { namespace: '-' })
  await assertParsed(problems.map(({ command }) => command))
}

async function acknowledging(shown: DashboardFixture): Promise<void> {
  const { page, client } = shown
  await page.getByRole('button', { name: 'Acknowledge: queue night is paused' }).click()
  const form = page.getByRole('dialog')
  await form.getByLabel('Note').fill('planned until Monday')
  await form.getByLabel('For').selectOption('1 week')
  await assertParsed([await form.locator('.command code').innerText()])
  await form.getByRole('button', { name: 'Acknowledge', exact: true }).click()
  await line(page, /Queue night is paused.*planned until Monday\. It returns in [67] d/).waitFor()
  await checkPage(page, 'problems')
  const said = await runShownCommand(shown, 'schedctl problems; echo "exit $?"')
  assert.match(said, /^ERROR +39 tasks of queue default expired {2}\[expired\/default, from /)
  assert.match(said, /^KNOWN +queue night is paused/m)
  assert.match(said, /^\d problems in namespace default, and 1 acknowledged\.\nexit 1$/m)
  await eventually('the audit record', async () => {
    const { auditEvents } = await client.call('ListAuditEvents', { resource: 'problems/' })
    return (
      auditEvents.some(
        ({ resource, change }) =>
          resource === 'problems/queue-paused/night' && change.includes('Monday'),
      ) || 'none'
    )
  })
  await runShownCommand(shown, 'schedctl unacknowledge queue-paused/night')
  await page.getByRole('button', { name: 'Acknowledge: queue night is paused' }).waitFor()
  await runShownCommand(shown, 'schedctl -n staging ack expired/default --for 1h')
  await attention(page).getByRole('row', { name: 'staging 1 acknowledged' }).waitFor()
  const quiet = await runShownCommand(shown, 'schedctl -n staging problems --fail-on error')
  assert.match(quiet, /^KNOWN +1 task of queue default expired/m)
}
