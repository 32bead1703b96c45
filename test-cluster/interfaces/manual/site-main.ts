// Reads the site that `npm run site` has built in a browser. A failure means that a reader cannot
// find an answer or choose a language. The workflow for releases runs this file,
// because building the site would add over a minute to every run of CI.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { siteFolder } from '../../../scripts/release/site.ts'
import { startBrowser } from '#test-cluster/rig/servers/browser'

/** One of the first three results for each question must match, as `page#section`. */
const questions = {
  'delay a job': /delayed-job/,
  'cron every monday': /daily-job|schedules#cron/,
  'daylight saving': /#daylight-saving-time/,
  'prevent duplicate jobs': /unique-jobs|#avoid-duplicates/,
  'rate limit per user': /limit-each-customer/,
  'exponential backoff': /retries/,
  'retry failed jobs': /retries|#when-a-job-has-failed/,
  'cancel a job': /delayed-job|cancel-a-task/,
  'job priority': /queues#priority/,
  'verify webhook signature': /webhooks#signatures/,
  'SIGTERM worker': /graceful-shutdown|#stop-a-worker/,
  'job not running': /#a-job-is-stuck|#a-task-is-late/,
  'run jobs in order': /queues#order/,
  'wait for job result': /#enqueue-and-follow-a-job|#wait-for-other-work/,
  'report progress': /#report-progress/,
  'unit test a job': /guides\/testing/,
  'prometheus metrics': /monitoring#metrics/,
  kubernetes: /containers#kubernetes/,
  'enqueue in a database transaction': /#the-outbox/,
  'skip holidays': /schedules#calendars/,
  'run a job every day': /daily-job/,
  'graceful shutdown': /graceful-shutdown/,
  workflow: /workflow/,
  'job stuck': /stuck-job/,
  timezone: /time-zones/,
  'rate limit': /queues#limits/,
  'cancel a task': /cancel-a-task/,
  'what is a dead letter': /queues#.*dead-letters/,
  'run in docker': /containers/,
  'restore a backup': /operate\/restore/,
  'java maven': /spring-boot#generate-a-client/,
  'email address as id': /id-from-email/,
  'redrive or rerun': /#retry-redrive-or-rerun/,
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

  await t.test('the home page shows a program in three languages', async () => {
    await page.goto(`${site}index.html`)
    assert.deepEqual(await page.locator('.tabs label').allTextContents(), ['Node', 'Python', 'Go'])
  })

  await t.test('the book for contributors has a sidebar of its own', async () => {
    const countLinks = (part: string) => page.locator(`.VPSidebar a[href*="${part}"]`).count()
    await page.goto(`${site}internals/index.html`)
    assert.deepEqual([await countLinks('/design/storage'), await countLinks('/guides/')], [1, 0])
    await page.goto(`${site}contents.html`)
    assert.deepEqual([await countLinks('/guides/jobs'), await countLinks('/internals/')], [1, 0])
  })

  await t.test('diagrams are drawn', async () => {
    await page.goto(`${site}concepts.html`)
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
      const results = page.locator('a.result')
      await page.locator('.search-input').clear()
      await results.first().waitFor({ state: 'detached' })
      await page.locator('.search-input').fill(question)
      await results.first().waitFor()
      const links = await Promise.all((await results.all()).map((one) => one.getAttribute('href')))
      assert.match(links.slice(0, 3).join('\n').replaceAll('.html', ''), answer)
      assert.doesNotMatch(links.join('\n'), /\/internals\/|\/changelog/)
    })
  }
  assert.deepEqual(errors, [])
})
