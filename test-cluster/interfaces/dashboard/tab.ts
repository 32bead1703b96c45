// Opens the dashboard in a real browser. Page errors and console errors fail the test.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { Browser, BrowserContext, Page } from 'playwright-core'
import { startBrowser } from '#test-cluster/rig/servers/browser'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'

/** Animations are off, so that the browser draws only when a page changes. */
export const browserSettings = { timezoneId: 'Europe/Zurich', reducedMotion: 'reduce' } as const

/** Skips the test and returns undefined if no browser is installed or can be downloaded. */
export async function browserFor(t: TestContext): Promise<Browser | undefined> {
  const browser = await orSkip(t, startBrowser())
  if (browser !== undefined) t.after(() => browser.close())
  return browser
}

/** Opens a tab for a node's dashboard in a new browser session. */
export async function open(t: TestContext, browser: Browser, address: string): Promise<Page> {
  const context = await browser.newContext({
    baseURL: `http://${address}`,
    ...browserSettings,
  })
  closeAfterTest(t, context)
  return await openTab(t, context)
}

export function closeAfterTest(t: TestContext, context: BrowserContext): void {
  t.after(async () => {
    await showTabsIfFailed(t, context)
    await context.close()
  })
}

export async function showTabsIfFailed(t: TestContext, context: BrowserContext): Promise<void> {
  if ((t as { readonly passed?: boolean }).passed === true) return
  for (const tab of context.pages()) {
    const text = (await tab.innerText('body')).replace(/\s+/g, ' ')
    t.diagnostic(`note: ${tab.url()} shows: ${text.slice(0, 3_000)}`)
  }
}

/** Opens another tab in an existing browser session. */
export async function openTab(t: TestContext, context: BrowserContext): Promise<Page> {
  const page = await context.newPage()
  page.setDefaultTimeout(60_000)
  const complaints: string[] = []
  page.on('pageerror', (error) => complaints.push(String(error)))
  page.on('console', (message) => {
    // The browser also logs 4xx responses. They are expected, and the page displays them.
    if (message.type() !== 'error' || message.text().includes('status of 4')) return
    const isOfOutage = /net::ERR_(CONNECTION_|EMPTY_RESPONSE)|status of 50[34]/.test(message.text())
    if (!(isOfOutage && inOutage.has(page))) complaints.push(message.text())
  })
  // The browser's own message names neither the request nor the cause.
  page.on('response', async (response) => {
    if (response.status() !== 500) return
    complaints.push(`${response.url()} answered ${await response.text().catch(String)}`)
  })
  t.after(() => assert.deepEqual(complaints, []))
  return page
}

const inOutage = new WeakSet<Page>()

/** Tolerates failed requests from this page from now on. Call it before killing a node. */
export function expectOutage(page: Page): void {
  inOutage.add(page)
}
