// Starts a cluster with access control behind a load balancer, and opens a separate browser session
// for each test user.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import type { BrowserContext, Page } from 'playwright-core'
import { createScratchFolder } from '../clients/programs.ts'
import { startFixture } from '#test-cluster/rig/cluster-fixture'
import { browserFor, browserSettings, closeAfterTest } from './tab.ts'
import { startBalancer } from '#test-cluster/rig/servers/balancer'

export const rootKey = 'root'.repeat(10)

export type Guarded = NonNullable<Awaited<ReturnType<typeof startGuarded>>>

export interface GuardedOptions {
  readonly nodes: number
  readonly shards?: number
  /** Returns additional `access` settings for the nodes, given the dashboard's URL. */
  readonly access?: (url: string) => Promise<object>
}

/** Skips the test and returns undefined if no browser is available. */
export async function startGuarded(t: TestContext, { nodes, shards = 2, access }: GuardedOptions) {
  const browser = await browserFor(t)
  if (browser === undefined) return undefined
  const behind: string[] = []
  const url = `http://${await startBalancer(t, behind)}/`
  const rootKeyFile = join(createScratchFolder(), 'root.key')
  writeFileSync(rootKeyFile, rootKey, { mode: 0o600 })
  const fixture = await startFixture(t, {
    cluster: { nodes, shards, access: { rootKeyFile, ...(await access?.(url)) } },
    client: { apiKey: rootKey, deadlineMs: 60_000 },
  })
  behind.push(...fixture.cluster.nodes.map(({ admin }) => admin))
  /** Opens a browser session for another user. It is closed when the given test ends. */
  const newBrowser = async (of: TestContext): Promise<Page> => {
    const context = await browser.newContext({ baseURL: url, ...browserSettings })
    closeAfterTest(of, context)
    return await newTab(of, context)
  }
  const keyFor = async (role: 'VIEWER' | 'EDITOR' | 'ADMIN' | 'WORKER', namespace = 'default') => {
    const grants = [{ namespace, role: `ROLE_${role}` as const }]
    const { key, apiKey } = await fixture.client.call('CreateApiKey', { apiKey: { grants } })
    return { key, id: apiKey?.apiKeyId ?? '' }
  }
  return { ...fixture, url, behind, newBrowser, keyFor }
}

/**
 * Opens a tab in which any page or console error fails the test. Failed requests are tolerated,
 * because these tests kill nodes.
 */
export async function newTab(t: TestContext, context: BrowserContext): Promise<Page> {
  const page = await context.newPage()
  page.setDefaultTimeout(60_000)
  const complaints: string[] = []
  page.on('pageerror', (error) => complaints.push(String(error)))
  page.on('console', (message) => {
    const text = message.text()
    if (message.type() === 'error' && !text.includes('Failed to load resource'))
      complaints.push(text)
  })
  t.after(() => assert.deepEqual(complaints, []))
  return page
}

export async function signIn(page: Page, key: string, at = '/'): Promise<void> {
  await page.goto(at)
  await page.getByLabel('API key', { exact: true }).fill(key)
  await page.getByRole('button', { name: 'Sign in', exact: true }).click()
  await page.getByRole('button', { name: 'Sign out' }).waitFor()
}
