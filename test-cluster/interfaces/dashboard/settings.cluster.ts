// Tests the settings pages in a browser. A failure means that a setting cannot be made from the
// dashboard, the command beside a form does something other than the form, or a role sees controls
// that it cannot use.

import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import type { Page } from 'playwright-core'
import { createScratchFolder } from '../clients/programs.ts'
import { clientFor } from '#test-cluster/rig/cluster-fixture'
import { startRedis } from '#test-cluster/rig/servers/redis'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import {
  assertCallersHaveCommands,
  assertParsed,
  clearFields,
  commandsByField,
} from './commands.ts'
import {
  answerWhenEnded,
  awaitAlert,
  button,
  readShownCommand,
  dismissNotices,
  type Entries,
  openForm,
  submit,
} from './forms.ts'
import { fullResources } from './full-resources.ts'
import { type Guarded, rootKey, signIn, startGuarded } from './guarded.ts'
import { checkPage, runShownCommand, saveScreenshots } from './support.ts'

type Setting = Guarded & { readonly page: Page }

test('every page that makes a change shows its schedctl command', assertCallersHaveCommands)

test('the settings pages', async (t) => {
  const guarded = await startGuarded(t, { nodes: 1 })
  if (guarded === undefined) return
  const page = await guarded.newBrowser(t)
  await signIn(page, rootKey, '/#/default/settings')
  const all = { ...guarded, page }
  const steps = {
    'namespaces are created, limited and deleted': namespaces,
    'a secret is rotated, and an edit keeps a password': secrets,
    'a connection is created and tested': connections,
    'a calendar is created, and imports a file': calendars,
    'channels and rules are created, and protect what they use': notifications,
    'a key is created, edited and revoked': keys,
    'a backup is taken and verified': backups,
    'a file is exported, compared and applied': apply,
    'every field of a form has a command with the same effect': edits,
    'pruning deletes no more than its preview showed': prune,
    'the audit log shows changes, but no secrets': audit,
  }
  for (const [name, step] of Object.entries(steps)) {
    await t.test(name, async (one) => {
      await step(all, one)
      await checkPage(page, `settings-${step.name}`)
    })
  }
  await t.test('each role sees what it can use', (one) => roles(all, one))
})

async function openTab(page: Page, name: string): Promise<void> {
  // A failed step may have left its dialog open.
  await page.keyboard.press('Escape')
  await dismissNotices(page)
  await page.getByRole('navigation', { name: 'Settings' }).getByRole('link', { name }).click()
}

const row = (page: Page, name: RegExp) => page.getByRole('row', { name }).waitFor()
const run = (all: Setting, command: string) =>
  runShownCommand(all, command, { SCHEDCTL_API_KEY: rootKey })

interface Twins {
  readonly noun: string
  readonly collection: string
  readonly entries: Entries & { readonly Name: string }
  /** The contents of the files that the command reads. */
  readonly files?: Readonly<Record<string, string>>
}

/**
 * Creates one resource with the form and another with the command that the form shows, and checks
 * that they are equal.
 */
async function createTwins(all: Setting, { noun, collection, entries, files = {} }: Twins) {
  const { page, cluster } = all
  const form = await openForm(page, `New ${noun}`, { ...entries, Name: `${entries.Name}-2` })
  const command = await readShownCommand(form)
  for (const [name, text] of Object.entries(files)) {
    assert.ok(!command.includes(text), command)
    writeFileSync(join(cluster.directory, name), text)
  }
  await saveScreenshots(page, `new-${noun}`)
  await form.getByLabel('Name', { exact: true }).fill(entries.Name)
  await Promise.all([run(all, command), submit(page, `Created ${noun} ${entries.Name}.`)])
  await assertSame(all, collection, [entries.Name, `${entries.Name}-2`])
}

async function assertSame(
  { url }: Setting,
  collection: string,
  ids: readonly [string, string],
): Promise<void> {
  const read = async (id: string): Promise<unknown> => {
    const headers = { authorization: `Bearer ${rootKey}` }
    const response = await fetch(`${url}v1/${collection}/${id}`, { headers })
    assert.equal(response.status, 200)
    const isOwn = (name: string, value: unknown) =>
      /^(?:etag|version|shard)$|Times?$/.test(name) || value === id
    return JSON.parse(await response.text(), (name, value: unknown) =>
      isOwn(name, value) ? undefined : value,
    )
  }
  assert.deepEqual(await read(ids[0]), await read(ids[1]))
}

async function namespaces(all: Setting): Promise<void> {
  const { page } = all
  const entries = {
    Name: 'shop',
    Description: 'The web shop',
    'Unfinished tasks': '1000',
    'Create a queue with its first task': true,
  }
  await createTwins(all, { noun: 'namespace', collection: 'namespaces', entries })
  await openForm(page, 'Delete namespace shop-2')
  await submit(page, 'Deleted namespace shop-2.')
  await page.getByRole('option', { name: 'shop', exact: true }).waitFor({ state: 'attached' })
  await openForm(page, 'Edit quotas', { Queues: '10', Schedules: '200' })
  await submit(page, 'Saved namespace default.')
  await page.getByText('0 of 200').waitFor()
}

async function secrets(all: Setting): Promise<void> {
  const { page } = all
  await openTab(page, 'Secrets')
  await page.getByText('No signing secrets').waitFor()
  const shownBy = async (name: string): Promise<string> => {
    await (await openForm(page, name)).locator('button.main').click()
    const secret = await page.getByRole('group', { name: 'Secret', exact: true }).innerText()
    await button(page, 'Done').click()
    return secret
  }
  const [first, second] = [await shownBy('New secret'), await shownBy('Rotate secret default')]
  assert.match(`${first} ${second}`, /^whsec_\S+ whsec_\S+$/)
  assert.notEqual(first, second)
  await row(page, /default HMAC.*ends in 23 h/)
  await createTwins(all, {
    noun: 'credential',
    collection: 'namespaces/default/credentials',
    entries: {
      Name: 'broker',
      Kind: 'basic',
      User: 'schedd',
      Password: 'hush hush',
      'Send only to': '127.0.0.1',
    },
    files: { 'password.txt': 'hush hush' },
  })
  // The password stays, although the form cannot show it.
  await openForm(page, 'Edit credential broker', { User: 'scheduler' })
  await submit(page, 'Saved credential broker.')
  const place = { noun: 'credential', collection: 'namespaces/default/credentials' }
  const role = { Name: 'role', Kind: 'aws', "Use the node's role": true, Region: 'eu-west-1' }
  await createTwins(all, { ...place, entries: role })
  const seed = 'SU'.padEnd(58, 'A')
  const entries = {
    Name: 'bus',
    Kind: 'nats',
    'Credentials or NKey seed': seed,
    'Send only to': '127.0.0.1',
  }
  await createTwins(all, { ...place, entries, files: { 'user.creds': seed } })
}

async function connections(all: Setting, t: TestContext): Promise<void> {
  const { page } = all
  await openTab(page, 'Connections')
  const redis = await serverFor(t, () => startRedis())
  const Addresses = `127.0.0.1:${redis?.port ?? 1}`
  const entries = {
    Name: 'orders',
    Broker: 'redis',
    Addresses,
    Credential: 'broker',
    Options: 'db=3',
  }
  await createTwins(all, {
    noun: 'connection',
    collection: 'namespaces/default/connections',
    entries,
  })
  if (redis === undefined) return
  // Redis does not know the credential's user.
  await button(page, 'Test connection orders').click()
  await page.getByText(/^Test connection orders: orders fails: ./).waitFor()
  await openForm(page, 'Edit connection orders-2', { Credential: '' })
  await submit(page, 'Saved connection orders-2.')
  await button(page, 'Test connection orders-2').click()
  await page.getByText('orders-2 is reachable').waitFor()
}

const holidays = [
  ...['BEGIN:VCALENDAR', 'VERSION:2.0', 'PRODID:test', 'BEGIN:VEVENT', 'UID:1'],
  ...['DTSTAMP:20260101T000000Z', `DTSTART;VALUE=DATE:${new Date().getFullYear() + 1}0801`],
  ...['SUMMARY:Fête nationale', 'END:VEVENT', 'END:VCALENDAR', ''],
].join('\r\n')

async function calendars(all: Setting): Promise<void> {
  const { page } = all
  await openTab(page, 'Calendars')
  const entries = {
    Name: 'closed',
    Days: '2027-03-26 Good Friday\n2027-03-29',
    'Every year': '01-01, 12-25',
    'Every week': 'Saturday, sun',
  }
  await createTwins(all, { noun: 'calendar', collection: 'namespaces/default/calendars', entries })
  const form = await openForm(page, 'Edit calendar closed')
  const upload = async (text: string): Promise<void> => {
    const file = { name: 'holidays.ics', mimeType: 'text/calendar', buffer: Buffer.from(text) }
    await form.getByLabel('Import an .ics file').setInputFiles(file)
    await form.getByText('--ics calendar.ics').waitFor()
  }
  await upload('<html>Not found</html>')
  await button(form, 'Save').click()
  await awaitAlert(form, /^Import an .ics file: /)
  await form.getByLabel('Import an .ics file').setInputFiles([])
  await form.getByText('--ics calendar.ics').waitFor({ state: 'detached' })
  await upload(holidays)
  await form.getByLabel('Skip events containing').fill('observance')
  await button(form, 'Save').click()
  await awaitAlert(form, /has no event with "observance"/)
  await submit(page, 'Saved calendar closed.')
  const warning = page.locator('.notice.warn', { hasText: 'has no event with "observance"' })
  await warning.getByRole('button', { name: 'Dismiss' }).click()
  await row(page, /^closed 3 dates, 2 every year, sat, sun/)
}

async function notifications(all: Setting): Promise<void> {
  const { page, receiver } = all
  await openTab(page, 'Notifications')
  const url = `${receiver.url}alerts`
  await createTwins(all, {
    noun: 'channel',
    collection: 'namespaces/default/notificationChannels',
    entries: { Name: 'ops', Kind: 'webhook', URL: url, Credential: 'broker' },
    files: { 'url.txt': url },
  })
  await button(page, 'Test channel ops').click()
  await page.getByText('ops accepted a sample').waitFor()
  await createTwins(all, {
    noun: 'rule',
    collection: 'namespaces/default/notificationRules',
    entries: {
      Name: 'billing',
      Channels: 'ops',
      'Paused schedules': false,
      'A task is late after': '15m',
      'Remind every': '4h',
    },
  })
  await openForm(page, 'Edit rule billing', { 'Dead letters': false, Severity: 'critical' })
  await submit(page, 'Saved rule billing.')
  await row(page, /^billing watching failing receivers, late tasks, missed runs ops/)
  await openForm(page, 'Delete channel ops')
  await submit(page, /is used by rule billing/)

  await openTab(page, 'Secrets')
  const asked = await openForm(page, 'Delete credential broker')
  await asked.getByText('used by channel ops, channel ops-2, connection orders').waitFor()
  await submit(page, /is used by channel ops, channel ops-2; change or delete them first/)
  for (const channelId of ['ops', 'ops-2']) {
    const channel = { channelId, webhook: { credential: 'gone' } }
    const updateMask = { paths: ['webhook.credential'] }
    await all.client.call('UpdateNotificationChannel', { channel, updateMask })
  }
  await openForm(page, 'Delete credential broker')
  await submit(page, 'Deleted credential broker.')
  await openTab(page, 'Notifications')
  await row(page, /^billing impaired channel ops cannot send: there is no credential gone/)
}

async function keys(all: Setting, t: TestContext): Promise<void> {
  const { page, cluster } = all
  await openTab(page, 'Access')
  const form = await openForm(page, 'New key', {
    Description: 'shop backend',
    Role: 'admin',
    In: 'shop',
  })
  await run(all, (await readShownCommand(form)).replace('shop backend', 'by command'))
  await button(form, 'Create').click()
  const apiKey = await page.getByRole('group', { name: 'Secret', exact: true }).innerText()
  await saveScreenshots(page, 'shown-once')
  await button(page, 'Done').click()
  for (const name of ['shop backend', 'by command'])
    await row(page, new RegExp(`${name}.*admin in shop.*in 89 d`))
  const holder = clientFor(t, cluster, { apiKey })
  const id = (await holder.call('GetCaller', {})).actor.replace('key/', '')
  await openForm(page, `Edit key ${id}`, { Roles: 'shop=editor, viewer' })
  await submit(page, `Saved key ${id}.`)
  await row(page, /shop backend.*editor in shop, viewer in all.*in 89 d/)
  await openForm(page, `Revoke key ${id}`)
  await submit(page, `Revoked key ${id}.`)
  await assert.rejects(holder.call('GetCaller', {}), { code: 'UNAUTHENTICATED' })

  for (const namespace of ['default', 'shop']) {
    await openForm(page, 'Give a role', { Subject: 'alice@example.com', In: namespace })
    await submit(page, 'Saved alice@example.com.')
  }
  await row(page, /alice@example.com viewer in default, viewer in shop/)
  for (const Role of ['admin', 'editor']) {
    const giving = await openForm(page, 'Give a role', { Subject: 'alice@example.com', Role })
    await giving.getByText(`After saving: viewer in shop, ${Role} in default.`).waitFor()
    await saveScreenshots(page, 'give-role')
    await submit(page, 'Saved alice@example.com.')
    await row(page, new RegExp(`alice@example.com viewer in shop, ${Role} in default Edit`))
  }
}

async function backups({ page }: Setting): Promise<void> {
  await openTab(page, 'Backups')
  await page.getByText('No location for backups').waitFor()
  const form = await openForm(page, 'Back up now', { Location: 'somewhere' })
  await button(form, 'Back up').click()
  await awaitAlert(form, /^Location: must be an absolute path/)
  // The operation fails until the folder exists, and then the same input must start a new one.
  const folder = join(createScratchFolder(), 'missing', 'backups')
  await form.getByLabel('Location').fill(folder)
  await answerWhenEnded(page)
  await button(form, 'Back up').click()
  await awaitAlert(form, /missing/)
  mkdirSync(folder, { recursive: true })
  await submit(page, 'The backup is complete.')
  await page.getByRole('button', { name: /^Verify/ }).click()
  await row(page, /complete .* by hand, not encrypted (now|.* ago)/)
}

async function showChanges(page: Page, text: string, outcome: string | RegExp): Promise<void> {
  await page.getByLabel('Resources as YAML or JSON').fill(text)
  await button(page, 'Show changes').click()
  await page.getByRole('main').getByRole('status').getByText(outcome).waitFor()
}

async function apply(all: Setting): Promise<void> {
  const { page, client, receiver } = all
  const rateLimit = { maxDispatchesPerSecond: 50 }
  await client.call('CreateQueue', { queue: { queueId: 'mail', rateLimit } })
  await openTab(page, 'Export and apply')
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    button(page, 'Download JSON').click(),
  ])
  const exported = readFileSync(await download.path(), 'utf8')
  await showChanges(page, 'resources:\n  - queue: [', /^Line 2: /)
  await showChanges(page, '- queue:\n    queueId: a\n    maxTasks: x', /^Line 3, queue a: maxTasks/)
  await showChanges(page, exported, 'The cluster matches the file.')
  await showChanges(
    page,
    exported.replace('PerSecond": 50', 'PerSecond": 80'),
    '1 resource would change: 1 updated.',
  )
  await client.call('UpdateQueue', { queue: { queueId: 'mail', description: 'theirs' } })
  await button(page, 'Apply').click()
  await page.getByText(/Nothing was applied/).waitFor()
  await page.getByText('− description: "theirs"').waitFor()
  await saveScreenshots(page, 'diff')
  const rateNow = async () =>
    (await client.call('GetQueue', { queueId: 'mail' })).queue?.rateLimit?.maxDispatchesPerSecond
  assert.equal(await rateNow(), 50)
  await button(page, 'Apply').click()
  await page.getByText('Changed 1 resource.').waitFor()
  assert.equal(await rateNow(), 80)

  const file = fullResources(receiver.url)
  await showChanges(page, file, '12 resources would change: 12 created.')
  await button(page, 'Apply').click()
  await page.getByText('Changed 12 resources.').waitFor()
  // schedctl reads the same file as the same resources, and exports what the page does.
  writeFileSync(join(all.cluster.directory, 'full.yaml'), file)
  const [yaml] = await Promise.all([
    page.waitForEvent('download'),
    button(page, 'Download YAML').click(),
  ])
  const byCommand = await run(all, 'schedctl diff -f full.yaml && schedctl export')
  assert.equal(readFileSync(await yaml.path(), 'utf8'), byCommand)
}

const namespaced = (collection: string): string => `namespaces/default/${collection}`

/**
 * Checks that every form field has a command, and that clearing all fields has the same effect
 * either way.
 */
async function edits(all: Setting): Promise<void> {
  const { page } = all
  const forms = [
    ['queues/full-a', 'Edit queue full-a', namespaced('queues')],
    ['settings/calendars', 'Edit calendar full-a', namespaced('calendars')],
    ['settings/connections', 'Edit connection full-a', namespaced('connections')],
    ['settings/notifications', 'Edit rule full-a', namespaced('notificationRules')],
    ['settings/namespaces', 'Edit namespace full-a', 'namespaces'],
    ['schedules/full-a', 'Edit', namespaced('schedules')],
  ] as const
  const saveTwins = async (collection: string): Promise<void> => {
    const command = (await readShownCommand(page.getByRole('dialog'))).replace('full-a', 'full-b')
    await Promise.all([run(all, command), submit(page, /Saved .* full-a|full-a saved/)])
    await assertSame(all, collection, ['full-a', 'full-b'])
  }
  for (const [place, name, collection] of forms) {
    await page.goto(`/#/default/${place}`)
    const form = await openForm(page, name)
    const commands = await commandsByField(page)
    assert.deepEqual(
      Object.keys(commands).filter((label) => commands[label] === ''),
      [],
      name,
    )
    await assertParsed(Object.values(commands))
    await button(form, 'Cancel').click()
    if (name === 'Edit') {
      // The schedule's callback has a header, for which `schedule update` has no option.
      await openForm(page, name, { 'After how many': '4', 'Fairness weight': '9', Jitter: '' })
      await saveTwins(collection)
    }
    const unticked = { 'Send unsigned': false, 'Ignore Retry-After': false }
    await openForm(page, name, name === 'Edit' ? unticked : {})
    await clearFields(page, ['When', 'Call after failures in a row', 'After how many'])
    await saveTwins(collection)
  }
}

async function prune({ page, client }: Setting): Promise<void> {
  const create = (queueId: string) =>
    client.call('CreateQueue', { queue: { queueId, labels: { from: 'git' } } })
  // Restore the labels, which the form cleared earlier.
  for (const queueId of ['full-a', 'full-b']) {
    const queue = { queueId, labels: { from: 'git' } }
    await client.call('UpdateQueue', { queue, updateMask: { paths: ['labels'] } })
  }
  const namespace = { namespace: 'default', quotas: { maxQueues: 20 } }
  await client.call('UpdateNamespace', { namespace })
  await page.goto('/#/default/settings')
  await openTab(page, 'Export and apply')
  await page.getByLabel('Delete what the file leaves out').fill('from=git')
  await showChanges(
    page,
    'queue: { queueId: kept }',
    '3 resources would change: 1 created, 2 deleted.',
  )
  assert.match(
    await readShownCommand(page.locator('.card', { hasText: 'would change' })),
    /--prune from=git --max-deletions 2/,
  )
  // Create more resources than the preview showed, and more than the default deletion limit.
  for (let i = 0; i < 9; i += 1) await create(`late-${i}`)
  await button(page, 'Apply, and delete 2').click()
  await page.getByText(/Nothing was applied.*11 deleted/).waitFor()
  await saveScreenshots(page, 'prune')
  await button(page, 'Apply, and delete 11').click()
  await page.getByText('Changed 12 resources.').waitFor()
  const { queues } = await client.call('ListQueues', {})
  assert.deepEqual(
    queues.map(({ queueId }) => queueId),
    ['default', 'kept', 'mail'],
  )
}

async function audit({ page, client }: Setting): Promise<void> {
  const webhook = (value: string) => ({ url: 'https://example.com/', headers: { 'x-key': value } })
  for (const secret of ['hush-1', 'hush-2']) {
    const taskTemplate = { target: { webhook: webhook(secret) }, payload: Buffer.from(secret) }
    const updateMask = { paths: ['task_template.target', 'task_template.payload'] }
    await client.call('UpdateSchedule', {
      schedule: { scheduleId: 'full-a', taskTemplate },
      updateMask,
    })
  }
  for (const maxConcurrentDispatches of [3, 4]) {
    const limit = { maxConcurrentDispatches }
    await client.call('SetKeyLimit', { queueId: 'mail', key: 'vip', limit })
    await client.call('SetHostLimit', { host: 'https://example.com', limit })
  }
  await page.goto('/#/default/events?view=audit&scope=all')
  const expected = [
    /^Set host limit.*example.com.*max concurrent dispatches: 4 \(was 3\)/,
    /^Set key limit.*max concurrent dispatches: 4 \(was 3\)/,
    /^Update schedule.*x-key: changed; not recorded/,
    /^Update notification rule.*fire after: (unset|1m) \(was 3m\)/,
    /^Update credential.*username: scheduler \(was schedd\)/,
    /^Update api key.*role editor.*\(was .*role admin\)/,
    /^Set subject grants.*grants: .*default.*shop.* \(was namespace default, role viewer\)/,
    /^Apply resources.*queues\/mail › rate limit › max dispatches per second: 80 \(was 50\)/,
  ]
  for (const text of expected)
    await page.getByRole('row').filter({ hasText: text }).first().waitFor()
  const { auditEvents } = await client.call('ListAuditEvents', { pageSize: 1_000 })
  assert.doesNotMatch(JSON.stringify(auditEvents), /hush|aHVzaC|whsec_|\/alerts/)
}

async function roles(all: Setting, t: TestContext): Promise<void> {
  const page = await all.newBrowser(t)
  const tabs = page.getByRole('navigation', { name: 'Settings' }).getByRole('link')
  await signIn(page, (await all.keyFor('VIEWER')).key, '/#/default/settings/notifications')
  await row(page, /^billing impaired/)
  assert.deepEqual(await tabs.allInnerTexts(), [
    'Namespaces',
    'Connections',
    'Calendars',
    'Notifications',
  ])
  assert.deepEqual(await page.getByRole('main').getByRole('button').allInnerTexts(), [])
  await page.goto('/#/default/settings/secrets')
  await page.getByText('Your role does not include these settings.').waitFor()
  await button(page, 'Sign out').click()

  await signIn(page, (await all.keyFor('ADMIN', 'shop')).key, '/#/shop/settings/namespaces')
  await page.getByText('0 of 1,000').waitFor()
  assert.deepEqual(await page.getByRole('main').getByRole('button').allInnerTexts(), [])
  await openTab(page, 'Access')
  const form = await openForm(page, 'New key')
  assert.deepEqual(await form.getByLabel('In', { exact: true }).locator('option').allInnerTexts(), [
    'shop',
  ])
  assert.equal(await page.getByRole('alert').count(), 0)
}
