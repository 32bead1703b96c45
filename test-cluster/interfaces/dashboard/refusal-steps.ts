// The steps that remove a task while the dashboard shows, or waits for, a refusal of its retry. A
// failure means that the user never learns of the refusal. tasks.cluster.ts runs them.

import assert from 'node:assert/strict'
import { awaitAlert, openForm, press } from './forms.ts'
import type { SharedDashboard } from './support.ts'

/** Creates a dead letter whose retry is refused, because its attempt succeeded after the timeout. */
export async function succeedTooLate(
  { client, namespace }: SharedDashboard,
  taskId: string,
): Promise<void> {
  const policy = { attemptTimeoutMs: 1_000, retry: { maxAttempts: 1 } }
  await client.createTask({ taskId, worker: { handler: taskId }, ...policy })
  const poll = { namespace, workerId: taskId, queues: ['default'], wait: { seconds: 30 } }
  const { assignments } = await client.call('LeaseTasks', { ...poll, handlers: [taskId] })
  await client.waitTask(taskId, { timeoutMs: 60_000 })
  const report = { namespace, taskId, leaseToken: assignments[0]?.attempt?.leaseToken ?? '' }
  const late = client.call('CompleteTask', { report, completed: { acceptLate: true } })
  await assert.rejects(late, { code: 'STALE_LEASE' })
}

export async function checkLostRefusals(shown: SharedDashboard): Promise<void> {
  const { client, page, namespace } = shown
  const awaitNotice = (text: RegExp): Promise<void> =>
    page.getByRole('status').getByText(text).waitFor()
  const removeRow = async (taskId: string): Promise<void> => {
    await client.call('DeleteTask', { namespace, taskId })
    await page.locator(`button[aria-label="Retry ${taskId}"]`).waitFor({ state: 'detached' })
  }
  await Promise.all(['read', 'shown', 'late'].map((taskId) => succeedTooLate(shown, taskId)))
  await page.goto(`/#/${namespace}/dead-letters`)

  await press(page, 'Retry read')
  await press(page.getByRole('dialog'), 'Go back')
  await removeRow('read')

  await press(page, 'Retry shown')
  await page
    .getByRole('dialog')
    .getByText(/^Refused: /)
    .waitFor()
  await removeRow('shown')
  await awaitNotice(/^Retry shown: .*an attempt did succeed/)

  await page.route(/late:retry$/, async (route) => {
    const response = await route.fetch()
    await removeRow('late')
    await route.fulfill({ response })
  })
  await press(page, 'Retry late')
  await awaitNotice(/^Retry late: .*an attempt did succeed/)
  assert.equal(await page.getByText(/^Retry read: /).count(), 0)

  // A form shows its refusal itself, and disappears with the page of a deleted task.
  await succeedTooLate(shown, 'edited')
  await page.goto(`/#/${namespace}/tasks/edited`)
  // This also dismisses the earlier notices.
  const form = await openForm(page, 'Edit and retry')
  await form.locator('button.main').click()
  await awaitAlert(form, /an attempt did succeed/)
  await client.call('DeleteTask', { namespace, taskId: 'edited' })
  await awaitNotice(/an attempt did succeed/)
}
