// Reads the site that `npm run site` has built in a browser. A failure means that a reader cannot
// find an answer, choose a language or follow an old link. The workflow for releases runs this
// file, because building the site would add over a minute to every run of CI.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { siteFolder } from '../../scripts/release/site.ts'
import { eventually } from '../rig/cluster-fixture.ts'
import { startBrowser } from '../servers/browser.ts'

/** One of the first five results for each question must be on this page. */
const questions = {
  'how do I retry a failed job': 'guides/jobs',
  'cron time zone': 'guides/schedules',
  'rate limit': 'guides/queues',
  'verify a webhook signature': 'guides/webhooks',
  'cancel a task': 'guides/tasks',
  'what is a dead letter': 'guides/queues',
  'run in docker': 'operate/containers',
  'restore a backup': 'operate/restore',
  'prevent duplicate jobs': 'concepts',
  'java maven': 'guides/install',
}

/** No server listens here. The browser's requests are answered from the site's folder. */
const site = 'http://localhost/'

test('the site', async (t) => {
  const browser = await startBrowser()
  t.after(() => browser.close())
  const page = await browser.newPage({ reducedMotion: 'reduce' })
  page.setDefaultTimeout(120_000)
  const errors: string[] = []
  page.on('pageerror', ({ message }) => errors.push(message))
  await page.route('**', async (route) => {
    const url = route.request().url()
    await route
      .fulfill({ path: join(siteFolder, url.replace(site, '')) })
      .catch(() => errors.push(url))
  })

  await t.test('a moved page redirects, and diagrams are drawn', async () => {
    await page.goto(`${site}guides/choosing.html`, { waitUntil: 'commit' })
    await page.waitForURL(`${site}concepts.html#avoid-duplicates`)
    await page.locator('.diagram svg').nth(1).waitFor()
  })

  await t.test('the chosen language stays on the next page', async () => {
    await page.locator('.VPSidebar a[href$="guides/jobs.html"]').click()
    await page.locator('.tabs label', { hasText: 'Python' }).first().click()
    await page.locator('.VPSidebar a[href$="guides/testing.html"]').click()
    await page.locator('.language-python.active', { hasText: 'pytest' }).first().waitFor()
  })

  await page.getByRole('button', { name: 'Search' }).click()
  for (const [question, answer] of Object.entries(questions)) {
    await t.test(`a search answers "${question}"`, async () => {
      await page.locator('.search-input').fill(question)
      await eventually(answer, async () => {
        const results = (await page.locator('a.result').all()).slice(0, 5)
        const links = (await Promise.all(results.map((one) => one.getAttribute('href')))).join()
        return links.includes(`/${answer}.html`) || links
      })
    })
  }
  assert.deepEqual(errors, [])
})
