// Steps that test the dashboard's forms in a browser. A failure means that a form changes what the
// user did not touch, sends what it does not show, or reads a time otherwise than it says.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Locator } from 'playwright-core'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { awaitAlert, button, openForm, readShownCommand, submit } from './forms.ts'
import { checkPage, runShownCommand, saveScreenshots, type SharedDashboard } from './support.ts'

/** `activate` clicks or taps. */
export type FormScene = SharedDashboard & {
  readonly activate: (target: Locator) => Promise<void>
}

const visit = ({ page, namespace }: FormScene, place: string): Promise<unknown> =>
  page.goto(`/#/${namespace}/${place}`)

async function limits(scene: FormScene): Promise<void> {
  const { page, client, namespace, activate } = scene
  const limit = { maxDispatchesPerSecond: 5 }
  await client.call('SetHostLimit', { namespace, host: 'https://example.com', limit })
  await visit(scene, 'receivers')
  const form = await openForm(page, 'Limit a host', { Host: 'https://EXAMPLE.com:443/hook' })
  await activate(button(form, 'Next'))
  assert.equal(await form.getByLabel('Attempts per second').inputValue(), '5')
  await form.getByLabel('Attempts at a time').fill('0')
  await activate(button(form, 'Save'))
  await awaitAlert(form, 'Write more than 0')
  await saveScreenshots(page, 'forms-host')
  await form.getByLabel('Attempts at a time').fill('')
  await form.getByLabel('Connections per node').fill('20')
  await submit(page, 'Saved the limits of https://example.com.')
  const [stored] = (await client.call('ListHostLimits', { namespace })).hostLimits
  assert.deepEqual(
    [stored?.limit?.maxDispatchesPerSecond, stored?.connections?.maxPerNode],
    [5, 20],
  )

  await client.call('CreateQueue', { queue: { namespace, queueId: 'mail' } })
  await client.call('SetKeyLimit', { namespace, queueId: 'mail', key: 'vip', limit })
  await visit(scene, 'queues/mail')
  await activate(button(await openForm(page, 'Limit a key', { Key: 'vip' }), 'Next'))
  await form.getByLabel('Weight among keys').fill('3')
  assert.match(await readShownCommand(form), /--rate 5 --weight 3/)
  await submit(page, 'Saved key vip.')
}

async function calendar(scene: FormScene): Promise<void> {
  const { page, client, namespace, cluster, activate } = scene
  const year = new Date().getFullYear() + 3
  const file = join(cluster.directory, 'days.ics')
  const choose = async (day: string): Promise<void> => {
    const event = ['UID:1', 'DTSTAMP:20260101T000000Z', `DTSTART;VALUE=DATE:${year}${day}`]
    const lines = ['BEGIN:VCALENDAR', 'BEGIN:VEVENT', ...event, 'END:VEVENT', 'END:VCALENDAR']
    writeFileSync(file, lines.join('\r\n'))
    await page.getByLabel('Import an .ics file').setInputFiles(file)
    await page.locator('input[type=file]:valid').waitFor()
  }
  await client.call('CreateCalendar', {
    calendar: { namespace, calendarId: 'off', annualDays: ['12-25'] },
  })
  await visit(scene, 'settings/calendars')
  const form = await openForm(page, 'Edit calendar off')
  await choose('0801')
  await choose('0802')
  await page.keyboard.press('Escape')
  await activate(button(page, 'Edit calendar off'))
  assert.match(await form.getByLabel('Import an .ics file').inputValue(), /chosen earlier/)
  await saveScreenshots(page, 'forms-calendar')
  await submit(page, 'Saved calendar off.')
  await page.getByRole('row', { name: /1 date, 1 every year.* \d{4}-12-25/ }).waitFor()
  const { calendar: stored } = await client.call('GetCalendar', { namespace, calendarId: 'off' })
  assert.equal(stored?.days[0]?.date, `${year}-08-02`)
}

async function apply(scene: FormScene): Promise<void> {
  const { page, client, namespace, cluster, activate } = scene
  const editor = page.getByLabel('Resources as YAML or JSON')
  const file = join(cluster.directory, 'resources.json')
  const show = async (payload: string, token: string, outcome: string): Promise<void> => {
    const webhook = { url: 'https://example.com/', headers: { authorization: token } }
    const taskTemplate = { target: { webhook }, payload: btoa(payload) }
    const schedule = { scheduleId: 'filed', spec: { cron: ['@yearly'] }, taskTemplate }
    writeFileSync(file, JSON.stringify([{ schedule }]))
    await page.getByLabel('Open files').setInputFiles(file)
    await eventually(
      'the editor has the file',
      async () => (await editor.inputValue()).includes(token) || 'not yet',
    )
    await activate(button(page, 'Show changes'))
    await page.getByText(outcome).waitFor()
  }
  await visit(scene, 'settings/apply')
  await show('first', 'secret-1', '"payload":"first"')
  await activate(button(page, 'Apply'))
  await page.getByText('Changed 1 resource.').first().waitFor()
  await show('second', 'secret-2', '+ task_template.payload: second')
  await page.getByText('headers: a secret changes').waitFor()
  await page.getByText(/that the file leaves out: .*calendar off/).waitFor()
  await saveScreenshots(page, 'forms-apply')

  await activate(page.getByRole('link', { name: 'Calendars' }))
  await button(page, 'Edit calendar off').waitFor()
  await activate(page.getByRole('link', { name: 'Export and apply' }))
  assert.match(await editor.inputValue(), /secret-2/)

  await client.call('CreateQueue', {
    queue: { namespace, queueId: 'busy', labels: { from: 'git' } },
  })
  await client.createTask({ queue: 'busy', webhook: 'https://example.com/', delayMs: 3_600_000 })
  await editor.fill('queue: { queueId: other }')
  await page.getByLabel('Delete what the file leaves out').fill('from=git')
  await activate(button(page, 'Show changes'))
  await page.getByText('Queue busy cannot be deleted').waitFor()
  assert.equal(await button(page, /^Apply/).count(), 0)
}

async function backups(scene: FormScene): Promise<void> {
  const { page, cluster, activate } = scene
  await visit(scene, `settings/backups?location=${cluster.directory}`)
  await page.getByText('No backups yet').waitFor()
  await activate(page.getByRole('link', { name: 'Calendars' }))
  await button(page, 'Edit calendar off').waitFor()
  await activate(page.getByRole('link', { name: 'Backups' }))
  await page.getByText('No backups yet').waitFor()
  assert.equal(await page.getByLabel('another location').inputValue(), cluster.directory)
}

async function channel(scene: FormScene): Promise<void> {
  const { page, receiver, activate } = scene
  await visit(scene, 'settings/notifications')
  const entries = { Name: 'ops', Kind: 'webhook', URL: ` ${receiver.url}\u200b\u00a0` }
  const form = await openForm(page, 'New channel', entries)
  const secret = form.locator('[name="webhook.signingSecret"]')
  await secret.fill('missing')
  await activate(button(form, 'Create'))
  await awaitAlert(form, 'There is no secret missing.')
  await secret.fill('')
  await submit(page, 'Created channel ops.')
}

async function task(scene: FormScene): Promise<void> {
  const { page, client, namespace, receiver, activate } = scene
  await visit(scene, 'tasks')
  const entries = { Id: 'said', URL: receiver.url, Payload: '{}', When: 'tomorrow' }
  const form = await openForm(page, 'New task', entries)
  await activate(button(form, 'Create'))
  await awaitAlert(form, 'names no time of day')
  await form.getByLabel('When').fill('3pm tomorrow Tokyo')
  await form.getByText(/, 0[78]:00:00 Zurich time, in /).waitFor()
  await saveScreenshots(page, 'forms-task')
  await runShownCommand(scene, (await readShownCommand(form)).replace('said', 'typed'))
  await submit(page, 'Task said created.')
  const read = async (taskId: string) => (await client.call('GetTask', { namespace, taskId })).task
  const { scheduleTime } = (await read('said')) ?? {}
  assert.equal(Number(scheduleTime?.seconds) % 86_400, 6 * 3_600)
  assert.deepEqual((await read('typed'))?.scheduleTime, scheduleTime)

  await openForm(page, 'Duplicate', { Id: 'copy', Payload: 'plain', When: 'now' })
  await submit(page, 'Task copy created.')
  assert.match((await read('copy'))?.contentType ?? '', /^text\/plain/)
}

async function schedule(scene: FormScene): Promise<void> {
  const { page, client, namespace, receiver, activate } = scene
  await visit(scene, 'schedules')
  const entries = { Id: 'closing', URL: receiver.url, When: '30 0 1 1 *' }
  const form = await openForm(page, 'New schedule', entries)
  // In UTC, these runs are still in the old year.
  const year = new Date().getFullYear() + 6
  await form.getByText(`1 Jan ${year} 00:30`).waitFor()
  await form.getByLabel('When').fill('every 5s')
  await activate(form.getByText('Overlap, missed runs and jitter'))
  await form.getByLabel('Jitter', { exact: true }).fill('1d')
  await form
    .locator('.form-preview')
    .getByText(/^Jitter: delays a run .* allow all/)
    .waitFor()
  await saveScreenshots(page, 'forms-warning')
  await form.getByLabel('Jitter', { exact: true }).fill('')
  await form.getByLabel('Repeats').selectOption("On a month's last day")
  await form.getByLabel('Time of day').fill('18:30')
  await submit(page, 'Schedule closing created.')
  const stored = await client.call('GetSchedule', { namespace, scheduleId: 'closing' })
  assert.deepEqual(stored.schedule?.spec?.cron, ['30 18 L * *'])

  await activate(button(page, 'Edit'))
  await form.getByLabel('Repeats').selectOption('Every month')
  await form.getByLabel('On', { exact: true }).selectOption('31')
  assert.equal(await form.getByLabel('When').inputValue(), '30 18 31 * *')
  await form
    .locator('.form-preview')
    .getByText(/^Cron: /)
    .waitFor()
  await checkPage(page, 'forms-pattern')
  await activate(button(form, 'Cancel'))
}

export const formSteps = {
  "a host's or a key's limits are shown before they are replaced": limits,
  'an import keeps the yearly days, and a draft shows its file': calendar,
  'Apply reads a file again, keeps its text, and shows what stays': apply,
  'Backups keeps its location': backups,
  'a channel takes a pasted URL, but no missing secret': channel,
  'a time is typed as it is said, and a copy gets its own content type': task,
  'a schedule is made from a pattern, and its preview warns': schedule,
}
