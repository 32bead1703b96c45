// Helpers for browser tests that fill in a dialog and read the schedctl command that it shows.

import assert from 'node:assert/strict'
import type { Locator, Page } from 'playwright-core'

/** Maps labels to values. A checkbox takes a boolean, and a select takes an option's value. */
export type Entries = Readonly<Record<string, string | boolean>>

export const button = (within: Page | Locator, name: string | RegExp): Locator =>
  within.getByRole('button', { name, exact: true })

export const press = (within: Page | Locator, name: string | RegExp): Promise<void> =>
  button(within, name).click()

/** Presses a button, and fills the dialog that it opens. */
export async function openForm(page: Page, name: string, entries: Entries = {}): Promise<Locator> {
  await dismissNotices(page)
  await button(page, name).click()
  const dialog = page.getByRole('dialog')
  await dialog.waitFor()
  for (const [label, value] of Object.entries(entries)) {
    const field = dialog.getByLabel(label, { exact: true })
    const folded = dialog
      .locator('details:not([open])')
      .filter({ has: page.getByLabel(label, { exact: true }) })
    if ((await folded.count()) > 0) await folded.locator('summary').click()
    if (typeof value === 'boolean') await field.setChecked(value)
    else if ((await field.locator('option').count()) > 0) await field.selectOption(value)
    else await field.fill(value)
  }
  return dialog
}

/**
 * Closes all notices, because an error notice stays and may cover a button. This runs inside the
 * page, since other notices may disappear at any moment.
 */
export function dismissNotices(page: Page): Promise<void> {
  const closers = `document.querySelectorAll('.notice > button:last-of-type')`
  return page.evaluate(`for (const closer of ${closers}) closer.click()`)
}

export const readShownCommand = (within: Locator): Promise<string> =>
  within.locator('.command code').innerText()

/** Presses the dialog's main button, and waits for the notice. */
export async function submit(page: Page, notice: string | RegExp): Promise<void> {
  const dialog = page.getByRole('dialog')
  await dialog.locator('button.main').click()
  await dialog.waitFor({ state: 'detached' })
  await page.getByText(notice).last().waitFor()
}

export const awaitAlert = (within: Page | Locator, text: string | RegExp): Promise<void> =>
  within.getByRole('alert').filter({ hasText: text }).first().waitFor()

/** Saves a form whose dry run may warn. For a schedule's new times, that depends on the hour. */
export async function saveDespiteWarnings(page: Page): Promise<void> {
  await press(page, 'Save')
  const warning = page.getByText('Press the button again')
  await warning.or(page.locator('body:not(:has(dialog))')).waitFor()
  if (await warning.isVisible()) await press(page, 'Save')
}

/**
 * Answers the next change only when its operation has ended. A form waits three seconds for that,
 * so on a slow machine its refusal would appear as a notice instead.
 */
export async function answerWhenEnded(page: Page): Promise<void> {
  type Answer = { operation?: { operationId: string; endTime?: string } }
  let isUsed = false
  await page.route(/\/v1\//, async (route) => {
    if (isUsed || !route.request().postData()?.includes('requestId')) return await route.fallback()
    isUsed = true
    const response = await route.fetch()
    let json = (await response.json()) as Answer
    while (json.operation !== undefined && json.operation.endTime === undefined) {
      const url = new URL(`/v1/operations/${json.operation.operationId}:wait`, response.url()).href
      const polled = await route.fetch({ url, method: 'GET', postData: '' })
      assert.ok(polled.ok(), await polled.text())
      json = { ...json, ...((await polled.json()) as Answer) }
    }
    await route.fulfill({ response, json })
  })
}
