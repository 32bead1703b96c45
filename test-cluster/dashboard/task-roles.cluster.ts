// Tests the dashboard with each role. A failure means that the pages of tasks and failures offer
// what a role may not do, hide what it may, or show a payload to a viewer; or a tenant's charts
// count the tasks of others.

import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import type { Page } from 'playwright-core'
import { startReceiver } from '../receiver/receiver.ts'
import { type Guarded, signIn, startGuarded } from './guarded.ts'

/** The buttons that change something, once the page shows `text`. */
async function buttonsAt(page: Page, place: string, text: string): Promise<string[]> {
  await page.goto(`/#/default/${place}`)
  const main = page.getByRole('main')
  await main.getByText(text).first().waitFor()
  const labels = await main.locator('button:not(.symbol, .chip):visible').allInnerTexts()
  assert.equal(await main.getByRole('alert').count(), 0, place)
  return labels.filter((label) => label !== 'JSON' && label !== 'Download')
}

test('each role gets its own controls, and an admin repairs a group', async (t) => {
  const guarded = await startGuarded(t, { nodes: 1 })
  if (guarded === undefined) return
  const { client, receiver } = guarded
  const broken = await startReceiver({ respond: () => ({ status: 400, body: 'private answer' }) })
  t.after(() => broken.close())
  await client.createTask({ taskId: 'lost', webhook: broken.url, payload: 'private', delayMs: 0 })
  await client.waitTask('lost')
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
  await t.test('a tenant sees its own activity, and no other', (one) => activity(one, guarded))
})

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
