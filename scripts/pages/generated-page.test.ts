// Checks that the generated reference pages match the code.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { errorTable } from '#engine/kernel/errors'
import { readCommittedPage, renderPage } from './generated-page.ts'
import { commandsPage } from './list-commands.ts'
import { errorMeanings, errorsPage } from './list-errors.ts'
import { jobOptionsPage } from './list-job-options.ts'
import { layoutsPage } from './list-layouts.ts'
import { limitsPage } from './list-limits.ts'
import { methodsPage } from './list-methods.ts'

for (const page of [
  errorsPage,
  limitsPage,
  commandsPage,
  methodsPage,
  layoutsPage,
  jobOptionsPage,
]) {
  test(`${page.path} is up to date`, () => {
    assert.equal(
      readCommittedPage(page),
      renderPage(page),
      `run: node scripts/pages/${page.generator}`,
    )
  })
}

test('every error code has a one-line comment as its meaning', () => {
  assert.deepEqual([...errorMeanings().keys()], Object.keys(errorTable))
})
