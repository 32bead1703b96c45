// Shared code of the browser tests: a cluster with its dashboard open in a tab, and the checks that
// every page must pass.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { after, type TestContext } from 'node:test'
import { promisify } from 'node:util'
import axe from 'axe-core'
import type { Browser, Page } from 'playwright-core'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { type Fixture, type FixtureOptions, startFixture } from '#test-cluster/rig/cluster-fixture'
import { type SharedFixture, shareCluster } from '#test-cluster/rig/reused-cluster'
import { startBrowser } from '#test-cluster/rig/servers/browser'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { browserFor, open, showTabsIfFailed } from './tab.ts'

export interface DashboardFixture extends Fixture {
  readonly t: TestContext
  readonly browser: Browser
  readonly page: Page
}

/**
 * Starts a cluster, by default with one node, and opens its dashboard. Skips the test and returns
 * undefined if no browser is available.
 */
export async function startDashboard(
  t: TestContext,
  options: FixtureOptions = {},
): Promise<DashboardFixture | undefined> {
  const browser = await browserFor(t)
  if (browser === undefined) return undefined
  const cluster = { nodes: 1, shards: 2, ...options.cluster }
  const client = { deadlineMs: 60_000, ...options.client }
  const fixture = await startFixture(t, { ...options, cluster, client })
  const page = await open(t, browser, fixture.cluster.nodes[0]?.admin ?? '')
  return { ...fixture, t, browser, page }
}

export type SharedDashboard = DashboardFixture & SharedFixture

/**
 * Lets the tests of a file share a node and a browser. The result works like `startDashboard`, but
 * gives each test a namespace of its own.
 */
export function shareDashboard(
  shards = 16,
): (t: TestContext, options?: FixtureOptions) => Promise<SharedDashboard | undefined> {
  const joinCluster = shareCluster({ nodes: 1, shards })
  let browser: Browser | undefined
  after(() => browser?.close())
  return async (t, options = {}) => {
    browser ??= await orSkip(t, startBrowser())
    if (browser === undefined) return undefined
    const client = { deadlineMs: 60_000, ...options.client }
    const fixture = await joinCluster(t, { ...options, client })
    const page = await open(t, browser, fixture.cluster.nodes[0]?.admin ?? '')
    return { ...fixture, t, browser, page }
  }
}

/** Runs each step as a subtest, on the page as the step before left it. */
export async function runSteps<Scene extends { readonly page: Page }>(
  t: TestContext,
  scene: Scene,
  steps: Readonly<Record<string, (scene: Scene) => Promise<void>>>,
): Promise<void> {
  for (const [name, step] of Object.entries(steps)) {
    await t.test(name, async (one) => {
      one.after(() => showTabsIfFailed(one, scene.page.context()))
      // The step before may have left a dialog open.
      if (await scene.page.getByRole('dialog').isVisible())
        await scene.page.keyboard.press('Escape')
      await step(scene)
    })
  }
}

const widths = [390, 1_024, 1_920]
const themes = ['light', 'dark'] as const

/** Resolves when the page has a heading, no part of it is loading, and it has been drawn. */
export async function awaitRendered(page: Page): Promise<void> {
  await page.locator('body:has(h1):not(:has(.loading))').waitFor({ state: 'attached' })
  await page.evaluate(
    'new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)))',
  )
}

/** Runs the checks that every page must pass. `name` is the name of its screenshots. */
export async function checkPage(page: Page, name: string): Promise<void> {
  await saveScreenshots(page, name)
  await assertAccessible(page)
  await assertFits(page)
}

/** Runs axe-core's default rules. The colour rules run in both themes. */
export async function assertAccessible(page: Page): Promise<void> {
  await awaitRendered(page)
  if ((await page.evaluate('typeof axe')) === 'undefined') await page.evaluate(axe.source)
  const faults: string[] = []
  for (const colorScheme of themes.toReversed()) {
    await page.emulateMedia({ colorScheme })
    const only = colorScheme === 'dark' ? { runOnly: ['color-contrast', 'link-in-text-block'] } : {}
    // Preloading would fetch the style sheet again, to look for a rule that we do not have.
    const options = JSON.stringify({ preload: false, resultTypes: ['violations'], ...only })
    const run = `axe.run(${options}).then(({ violations }) => violations)`
    for (const { id, nodes } of await page.evaluate<axe.Result[]>(run)) {
      for (const { html, failureSummary } of nodes.slice(0, 3)) {
        faults.push(`${id} (${colorScheme}): ${html.slice(0, 200)}\n${failureSummary}`)
      }
    }
  }
  assert.deepEqual(faults, [], `${page.url()}\n${faults.join('\n')}`)
}

/** A browser expression that lists the page, tables and dialogs that overflow horizontally. */
const overflowing = `[...document.querySelectorAll('html, .scroll, dialog')]
  .filter((one) => one.scrollWidth > one.clientWidth + 1)
  .map((one) => one.scrollWidth + ' px: ' + one.localName + ' ' + one.innerText.slice(0, 80))`

/** Asserts that nothing scrolls horizontally on a phone, a tablet or a large screen. */
async function assertFits(page: Page): Promise<void> {
  await atEachWidth(page, [...widths, 1_440], async (width) => {
    assert.deepEqual(await page.evaluate(overflowing), [], `${page.url()} at ${width} px`)
  })
}

/** Saves six pictures in the folder SCHEDD_SCREENSHOTS, if that is set, for a person to look at. */
export async function saveScreenshots(page: Page, name: string): Promise<void> {
  const folder = process.env['SCHEDD_SCREENSHOTS']
  if (folder === undefined) return
  const fullPage = (await page.getByRole('dialog').count()) === 0
  await atEachWidth(page, widths, async (width) => {
    const heightPx = await page.evaluate<number>('document.documentElement.scrollHeight')
    const clip = { x: 0, y: 0, width, height: Math.min(heightPx, 2_000) }
    for (const colorScheme of themes.toReversed()) {
      await page.emulateMedia({ colorScheme })
      await awaitRendered(page)
      const path = join(folder, `${name}-${width}-${colorScheme}.png`)
      await page.screenshot({ path, fullPage, clip, animations: 'disabled' })
    }
  })
}

async function atEachWidth(
  page: Page,
  all: readonly number[],
  look: (width: number) => Promise<void>,
): Promise<void> {
  const before = page.viewportSize()
  try {
    for (const width of all) {
      await page.setViewportSize({ width, height: 900 })
      await awaitRendered(page)
      await look(width)
    }
  } finally {
    if (before !== null) await page.setViewportSize(before)
  }
}

/** Runs a command that the dashboard shows, as if pasted into a shell; resolves to its output. */
export async function runShownCommand(
  { cluster }: Pick<Fixture, 'cluster'>,
  command: string,
  more: Readonly<Record<string, string>> = {},
): Promise<string> {
  const env = {
    PATH: process.env['PATH'],
    ...compileCache,
    HOME: cluster.directory,
    NODE: process.execPath,
    MAIN: join(import.meta.dirname, '../../../cli/main.ts'),
    SCHEDCTL_ENDPOINTS: cluster.endpoints.join(),
    ...more,
  }
  const script = `schedctl() { "$NODE" "$MAIN" "$@"; }\n${command}`
  const options = { env, cwd: cluster.directory }
  const running = promisify(execFile)('bash', ['--norc', '-c', script], options)
  running.child.stdin?.end()
  return (await running).stdout
}
