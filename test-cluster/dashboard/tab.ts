// Opens the dashboard in a real browser. Page errors and console errors fail the test.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { Browser, BrowserContext, Page } from 'playwright-core'
import { startBrowser } from '../servers/browser.ts'
import { orSkip } from '../servers/missing-tool.ts'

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
    timezoneId: 'Europe/Zurich',
  })
  return await openTab(t, context)
}

/** Opens another tab in an existing browser session. */
export async function openTab(t: TestContext, context: BrowserContext): Promise<Page> {
  const page = await context.newPage()
  page.setDefaultTimeout(30_000)
  // A node that runs from source builds the bundle on the first request, which can be slow.
  page.setDefaultNavigationTimeout(60_000)
  const complaints: string[] = []
  page.on('pageerror', (error) => complaints.push(String(error)))
  page.on('console', (message) => {
    // The browser also logs 4xx responses. They are expected, and the page displays them.
    if (message.type() !== 'error' || message.text().includes('status of 4')) return
    const isOfOutage = /net::ERR_(CONNECTION_|EMPTY_RESPONSE)|status of 50[34]/.test(message.text())
    if (!(isOfOutage && inOutage.has(page))) complaints.push(message.text())
  })
  t.after(() => assert.deepEqual(complaints, []))
  return page
}

const inOutage = new WeakSet<Page>()

/** Tolerates failed requests from this page from now on. Call it before killing a node. */
export function expectOutage(page: Page): void {
  inOutage.add(page)
}
