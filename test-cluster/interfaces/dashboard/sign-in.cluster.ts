// Tests signing in to the dashboard. A failure means that people are signed out for no reason, stay
// signed in when they must not, or another page can act in their name; or that a role sees the
// wrong controls, a viewer sees a payload, or a tenant's charts count the tasks of others.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import type { Page } from 'playwright-core'
import { freePorts } from '#engine/kernel/free-ports'
import { createScratchFolder } from '../clients/programs.ts'
import { startReceiver } from '#test-cluster/rig/receiver/receiver'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { type IdentityProvider, providerClient } from '#test-cluster/rig/servers/identity-provider'
import { startIdentityProvider } from '#test-cluster/rig/servers/identity-provider'
import { startProxy } from '#test-cluster/rig/servers/proxies'
import { serverFor } from '#test-cluster/rig/servers/server-for'
import { type Guarded, newTab, rootKey, signIn, startGuarded } from './guarded.ts'
import { checkPage, runShownCommand, saveScreenshots } from './support.ts'

type Setting = Guarded & { readonly provider: IdentityProvider }

test('signing in', async (t) => {
  let provider: IdentityProvider | undefined
  const [proxyPort = 0] = await freePorts(1)
  const access = async (url: string): Promise<object> => {
    provider = await startIdentityProvider(t, url, `http://127.0.0.1:${proxyPort}/schedd/`)
    const clientSecretFile = join(createScratchFolder(), 'client.secret')
    writeFileSync(clientSecretFile, `${providerClient.secret}\n`, { mode: 0o600 })
    const client = { clientId: providerClient.id, clientSecretFile }
    const subject = { subjectClaim: 'email', requireVerifiedEmail: true }
    return { oidc: { issuer: provider.issuer, ...client, name: 'Example', ...subject } }
  }
  const guarded = await startGuarded(t, { nodes: 3, access })
  if (guarded === undefined || provider === undefined) return
  const all = { ...guarded, provider }
  await all.client.call('CreateNamespace', { namespace: { namespace: 'crm' } })
  await t.test('each role gets only the controls that it may use', (one) => roles(one, all))
  await t.test('a tenant sees its own activity, and no other', (one) => activity(one, all))
  await t.test('a key signs in all tabs until it is revoked', (one) => withKey(one, all))
  await t.test('the next user sees what their own role allows', (one) => nextUser(one, all))
  await t.test('ACCESS-7: a session needs its cookie and its header', (one) => halves(one, all))
  await t.test('what the provider does not confirm is refused', (one) => refusals(one, all))
  await t.test('tokens are renewed until the provider says no', (one) => renewals(one, all))
  await t.test('it works behind nginx at a path', (one) => atPath(one, all, proxyPort))
  await t.test('a session outlives the node that began it', (one) => withProvider(one, all))
})

const heading = (page: Page, name: string) =>
  page.getByRole('heading', { name, level: 1 }).waitFor()
const signInPage = (page: Page) => heading(page, 'Sign in to schedd')
const alert = (page: Page, text: RegExp) =>
  page.getByRole('alert').filter({ hasText: text }).first().waitFor()

async function withKey(t: TestContext, { newBrowser, keyFor, client }: Setting): Promise<void> {
  const { key, id } = await keyFor('EDITOR', 'crm')
  const page = await newBrowser(t)
  await page.goto('/')
  await page.getByLabel('API key').fill('wrong')
  await page.keyboard.press('Enter')
  await alert(page, /not known/)
  await checkPage(page, 'sign-in')
  await signIn(page, key)
  await page.waitForURL('**/#/crm/overview')
  await page
    .getByRole('navigation', { name: 'Main' })
    .getByText('editor', { exact: true })
    .waitFor()
  const stored = JSON.stringify(await page.context().storageState())
  assert.ok(!stored.includes(key.slice(-20)), 'the key is stored in the browser')
  assert.equal(await page.evaluate('document.cookie'), '')

  // The session outlives every tab.
  const context = page.context()
  await page.close()
  const [first, second] = [await newTab(t, context), await newTab(t, context)]
  for (const tab of [first, second]) await tab.goto('/#/crm/queues')
  await heading(second, 'Queues')
  await first.getByRole('button', { name: 'Sign out' }).click()
  await signInPage(second)
  await eventually(
    'the end of the cookie',
    async () => (await context.cookies()).length === 0 || 'it is there',
  )
  await signIn(first, key, '/#/crm/queues')
  await heading(second, 'Queues')

  await client.call('DeleteApiKey', { apiKeyId: id })
  for (const tab of [first, second]) await signInPage(tab)
}

async function nextUser(t: TestContext, all: Setting): Promise<void> {
  const { client, receiver } = all
  const task = { taskId: 'seen', webhook: receiver.url, payload: 'for editors', delayMs: 3_600_000 }
  await client.createTask(task)
  const page = await all.newBrowser(t)
  const at = '/#/default/tasks/seen'
  await signIn(page, rootKey, at)
  await page.getByText('for editors').first().waitFor()
  await page.getByRole('button', { name: 'Sign out' }).click()
  // Sign in again without a reload, so that any leftover state would show.
  await page.getByLabel('API key').fill((await all.keyFor('VIEWER')).key)
  await page.keyboard.press('Enter')
  await page.getByText('requires the editor role').waitFor()
  assert.equal(await page.getByText('for editors').count(), 0)
  await client.call('PauseCluster', { reason: 'maintenance' })
  await page.getByText('The cluster is paused').first().waitFor()
  await client.call('ResumeCluster', {})
  await page.goto('/#/crm/tasks')
  await page.getByText('You have no access to "crm".').waitFor()
  await page.getByRole('main').getByRole('link', { name: 'default' }).click()
  await heading(page, 'Tasks')
}

async function halves(t: TestContext, { newBrowser, url }: Setting): Promise<void> {
  const page = await newBrowser(t)
  await signIn(page, rootKey)
  const [held] = await page.context().cookies()
  assert.deepEqual([held?.httpOnly, held?.sameSite], [true, 'Strict'])
  const cookie = { cookie: `${held?.name}=${held?.value}` }
  const secret = { 'schedd-session': await page.evaluate<string>(`localStorage['schedd-session']`) }
  const statusWith = async (headers: object): Promise<number> =>
    (await fetch(`${url}v1/caller`, { headers: { ...headers } })).status
  const statuses = [cookie, secret, { ...cookie, ...secret }].map(statusWith)
  assert.deepEqual(await Promise.all(statuses), [401, 401, 200])

  // Send the requests of another site: a plain form post, and a CORS preflight.
  const body = JSON.stringify({ key: rootKey, origin: url })
  const posted = await fetch(`${url}auth/key`, { method: 'POST', body })
  assert.deepEqual([posted.status, posted.headers.get('set-cookie')], [400, null])
  const preflight = await fetch(`${url}auth/key`, { method: 'OPTIONS' })
  assert.equal(preflight.headers.get('access-control-allow-origin'), null)
  const overTls = JSON.stringify({ key: rootKey, origin: 'https://schedd.example.com' })
  const secure = await fetch(`${url}auth/key`, { method: 'POST', headers: secret, body: overTls })
  assert.match(secure.headers.get('set-cookie') ?? '', /; Path=\/; .*; Secure$/)
  for (const basePath of ['/a; Domain=example.com/', '//example.com/']) {
    const odd = JSON.stringify({ key: rootKey, origin: url, basePath })
    const answer = await fetch(`${url}auth/key`, { method: 'POST', headers: secret, body: odd })
    assert.equal(answer.status, 400, basePath)
  }
}

async function logIn(page: Page, account: string): Promise<void> {
  await page.getByRole('button', { name: 'Sign in with Example' }).click()
  await page.getByLabel('Account').fill(account)
  await page.getByRole('button', { name: 'Log in' }).click()
}

async function refusals(t: TestContext, { newBrowser, provider }: Setting): Promise<void> {
  const page = await newBrowser(t)
  await page.goto('/?code=made-up&state=made-up')
  await alert(page, /not begun in this tab/)
  await page.getByRole('button', { name: 'Sign in with Example' }).click()
  await page.getByRole('button', { name: 'Cancel' }).click()
  await alert(page, /the login was cancelled/)

  // Simulate a provider's response that belongs to another sign-in.
  await page.getByRole('button', { name: 'Sign in with Example' }).click()
  await page.getByLabel('Account').waitFor()
  await page.goto(`/?code=made-up&state=another&iss=${encodeURIComponent(provider.issuer)}`)
  await alert(page, /does not confirm.*"state"/)
  await logIn(page, 'unverified')
  await alert(page, /has not verified unverified@example.com/)
  await page.context().clearCookies()
  await logIn(page, 'unchecked')
  await alert(page, /does not say that it has verified unchecked@example.com.*requireVerifiedEmail/)
}

async function renewals(t: TestContext, { newBrowser, provider, client }: Setting): Promise<void> {
  const grants = [{ role: 'ROLE_VIEWER' as const }]
  await client.call('SetSubjectGrants', { subject: 'bob@example.com', grants })
  provider.tokenSeconds = 2
  t.after(() => Object.assign(provider, { tokenSeconds: 3_600, givesRefreshTokens: true }))
  const page = await newBrowser(t)
  await page.goto('/#/default/queues')
  await logIn(page, 'bob')
  await heading(page, 'Queues')
  const other = await newTab(t, page.context())
  await other.goto('/#/default/queues')
  const renewed = (times: number) => {
    const wanted = provider.renewalCount + times
    const ask = async () =>
      provider.renewalCount >= wanted || `${provider.renewalCount} of ${wanted}`
    return eventually('renewals', ask, { timeoutMs: 90_000 })
  }
  await renewed(2)
  provider.isDown = true
  await alert(page, /identity provider cannot be used at the moment/)
  provider.isDown = false
  await renewed(1)
  await other.close()
  provider.removed.add('bob')
  await alert(page, /You were signed out: the identity provider does not confirm/)

  provider.givesRefreshTokens = false
  await page.context().clearCookies()
  await client.call('SetSubjectGrants', { subject: 'carol@example.com', grants })
  await logIn(page, 'carol')
  await alert(page, /You were signed out: .*its token has expired/)
}

/** Returns the manual's configuration without TLS. It also serves the dashboard at `/other/`. */
function readProxyConfig(port: number, nodes: readonly string[]): string {
  const manual = readFileSync(
    join(import.meta.dirname, '../../../docs/guides/dashboard.md'),
    'utf8',
  )
  const block = /```nginx\n([^`]*)/.exec(manual)?.[1] ?? ''
  const servers = nodes.map((address) => `server ${address};`).join(' ')
  return `upstream schedd_admin { ${servers} }\n${block}`
    .replace('*:443 ssl', `127.0.0.1:${port}`)
    .replace('location /schedd/', 'location /other/ { proxy_pass http://schedd_admin/; }\n$&')
    .replaceAll('https://', 'http://')
    .replaceAll(/^ *(proxy_)?ssl_.*/gm, '')
}

async function atPath(t: TestContext, all: Setting, port: number): Promise<void> {
  const { client, behind, receiver } = all
  const config = readProxyConfig(port, behind)
  if ((await serverFor(t, () => startProxy('nginx', config, port))) === undefined) return
  const origin = `http://127.0.0.1:${port}`
  const page = await all.newBrowser(t)
  const strays: string[] = []
  page.on('request', (request) => {
    const url = new URL(request.url())
    if (url.origin === origin && !/^\/schedd(\/|$)/.test(url.pathname)) strays.push(url.pathname)
  })
  const taskId = 'behind-proxy'
  await client.createTask({ taskId, webhook: receiver.url, payload: 'proxied', delayMs: 3_600_000 })
  await signIn(page, rootKey, `${origin}/schedd#/default/tasks/${taskId}`)
  await page.getByText('proxied').first().waitFor()
  await page.getByRole('button', { name: 'Run now' }).click()
  await page.getByText('completed').first().waitFor()
  // This page's script is loaded on demand.
  await page.goto(`${origin}/schedd/#/default/forecast`)
  await heading(page, 'Forecast')

  // Another dashboard of the origin has a session of its own.
  const other = await newTab(t, page.context())
  await signIn(other, (await all.keyFor('VIEWER')).key, `${origin}/other/`)
  const listCookiePaths = async () => (await page.context().cookies()).map(({ path }) => path)
  assert.deepEqual((await listCookiePaths()).sort(), ['/other/', '/schedd/'])
  await page.getByRole('button', { name: 'Sign out' }).click()
  await eventually('the end of the cookie', async () => {
    const paths = (await listCookiePaths()).join()
    return paths === '/other/' || paths
  })
  await other.reload()
  await other.getByRole('button', { name: 'Sign out' }).waitFor()

  const grants = [{ role: 'ROLE_VIEWER' as const }]
  await client.call('SetSubjectGrants', { subject: 'dora@example.com', grants })
  await page.goto(`${origin}/schedd/#/default/queues`)
  await logIn(page, 'dora')
  await heading(page, 'Queues')
  assert.equal(page.url(), `${origin}/schedd/#/default/queues`)
  assert.deepEqual(strays, [])

  // If the proxy decoded this name, the node would take its slashes for parts of the path.
  const subject = encodeURIComponent('spiffe://example.com/mail')
  const answer = await fetch(`${origin}/schedd/v1/subjects/${subject}:setGrants`, {
    method: 'POST',
    headers: { authorization: `Bearer ${rootKey}`, 'content-type': 'application/json' },
    body: JSON.stringify({ grants }),
  })
  assert.equal(answer.status, 200, await answer.text())
}

async function withProvider(t: TestContext, all: Setting): Promise<void> {
  const { cluster, behind, url } = all
  const [first = '', ...others] = behind
  behind.splice(0, Infinity, first)
  const page = await all.newBrowser(t)
  await page.goto('/#/default/queues?id=def')
  await page.getByRole('button', { name: 'Sign in with Example' }).click()

  await page.getByLabel('Account').fill('alice')
  await page.getByRole('button', { name: 'Log in' }).click()
  await heading(page, 'No role yet')
  await saveScreenshots(page, 'no-role')
  const command = await page.locator('.command code').innerText()
  await runShownCommand(all, command, { SCHEDCTL_API_KEY: rootKey })
  await heading(page, 'Queues')
  assert.equal(page.url(), `${url}#/default/queues?id=def`)

  // Kill the only node that this browser has used.
  await cluster.process(1).kill()
  behind.push(...others)
  await page.reload()
  await page.getByText('user/alice@example.com').waitFor()
  await page.getByRole('link', { name: 'default', exact: true }).waitFor()
}

/** The buttons that change something, once the page shows `text`. */
async function buttonsAt(page: Page, place: string, text: string): Promise<string[]> {
  await page.goto(`/#/default/${place}`)
  const main = page.getByRole('main')
  await main.getByText(text).first().waitFor()
  const labels = await main.locator('button:not(.symbol, .chip):visible').allInnerTexts()
  assert.equal(await main.getByRole('alert').count(), 0, place)
  return labels.filter((label) => label !== 'JSON' && label !== 'Download')
}

async function roles(t: TestContext, guarded: Guarded): Promise<void> {
  const { client, receiver } = guarded
  const broken = await startReceiver({ respond: () => ({ status: 400, body: 'private answer' }) })
  t.after(() => broken.close())
  await client.createTask({ taskId: 'lost', webhook: broken.url, payload: 'private', delayMs: 0 })
  await client.waitTask('lost')
  const input = { worker: { handler: 'mail' }, payload: 'private input', delayMs: 3_600_000 }
  await client.createTask({ ...input, taskId: 'letter' })
  const ofEditor = { task: ['Retry', 'Duplicate'], groups: [], list: ['Retry'], receivers: [] }
  const expected = {
    VIEWER: { task: [], groups: [], list: [], receivers: [] },
    EDITOR: ofEditor,
    ADMIN: {
      task: ['Retry', 'Edit and retry', 'Duplicate'],
      groups: ['Retry all', 'Retry 1'],
      list: ['Retry all', 'Retry'],
      receivers: ['Limit a host', 'Disable a URL', 'Limit'],
    },
  }
  for (const role of ['VIEWER', 'EDITOR', 'ADMIN'] as const) {
    await t.test(role, async (one) => {
      const page = await guarded.newBrowser(one)
      await signIn(page, (await guarded.keyFor(role)).key)
      const task = await buttonsAt(page, 'tasks/lost', 'Timeline')
      const showsContents = (await page.getByText('private').count()) > 0
      assert.equal(showsContents, role !== 'VIEWER')
      await page.goto('/#/default/tasks?kind=worker&target=mail')
      const name = role === 'VIEWER' ? 'mail letter pending' : 'mail letter private input pending'
      await page.getByRole('row', { name }).waitFor()
      const receivers = await buttonsAt(page, 'receivers', 'fails most attempts')
      const list = await buttonsAt(page, 'dead-letters', 'the receiver answered 400')
      const groups = await buttonsAt(page, 'failures', 'HTTP 400 from')
      assert.deepEqual({ task, groups, list, receivers }, expected[role])
      const hints = await page.getByText('needs the role admin').count()
      const responses = await page.getByText('private answer').count()
      assert.deepEqual([hints, responses], [Number(role === 'EDITOR'), Number(role !== 'VIEWER')])
      if (role !== 'ADMIN') return
      await page.getByRole('button', { name: /^Retry 1: / }).click()
      await page.getByText('Change them first').click()
      // This task fails after the count was shown. It must neither be retried nor block the
      // operation.
      await client.createTask({ taskId: 'later', webhook: broken.url, delayMs: 0 })
      await client.waitTask('later')
      await page.getByLabel('New URL').fill(receiver.url)
      await page.getByRole('button', { name: 'Retry 1 dead letter' }).click()
      await page.getByRole('list', { name: 'Bulk operations' }).getByText('finished').waitFor()
      assert.equal((await client.waitTask('lost')).state, 'COMPLETED')
      assert.equal((await client.waitTask('later')).state, 'FAILED')
      await client.deleteTask('later')
      await page.getByText('No failures').waitFor()
    })
  }
}

async function activity(t: TestContext, guarded: Guarded): Promise<void> {
  const { client, receiver, url } = guarded
  const namespace = 'shop'
  await client.call('CreateNamespace', { namespace: { namespace } })
  for (const taskId of ['a', 'b']) {
    const task = { namespace, taskId, target: { webhook: { url: receiver.url } } }
    await client.call('CreateTask', { task })
    await client.call('WaitTask', { namespace, taskId })
  }
  const { key } = await guarded.keyFor('VIEWER', namespace)
  const page = await guarded.newBrowser(t)
  const drawn = page.waitForResponse(/\/activity/)
  await signIn(page, key)
  await page.getByRole('img', { name: 'Attempts per second in shop' }).waitFor()
  await page.getByRole('img', { name: 'Dispatch delay in shop' }).waitFor()
  await page.getByText('2 of 2 tasks in the last hour').waitFor()
  const { steps } = (await (await drawn).json()) as { steps: Record<string, string>[] }
  const total = (name: string): number => steps.reduce((sum, one) => sum + +(one[name] ?? 0), 0)
  const counts = ['createdCount', 'startedCount', 'completedCount', 'failedCount'].map(total)
  assert.deepEqual(counts, [2, 2, 2, 0])
  const headers = { authorization: `Bearer ${key}` }
  for (const other of ['cluster', 'namespaces/default', 'namespaces/-', 'namespaces/none']) {
    assert.equal((await fetch(`${url}v1/${other}/activity`, { headers })).status, 403, other)
  }
  const unknown = client.call('GetNamespaceActivity', { namespace: 'none' })
  await assert.rejects(unknown, /there is no namespace "none"/)
}
