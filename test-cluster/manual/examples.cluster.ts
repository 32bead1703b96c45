// Tests the examples of the manual, except those of the guides. A failure means that a reader who
// copies an example from the manual gets an error, or other output than the page shows. README.md
// in this folder explains the markers.
// Run: alone

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { isGuide, scratch, testPages } from './page-suite.ts'
import { manualPages } from './page.ts'
import { runPage } from './run-page.ts'

/** PAGE selects a single page, which may be a guide, and prints its transcript. */
const chosen = process.env['PAGE']
const pages = chosen === undefined ? manualPages().filter((page) => !isGuide(page)) : [chosen]

testPages('the examples of the manual', pages, chosen !== undefined)

const skip = chosen !== undefined && 'PAGE chooses one page'

test('a wrong example fails its page', { skip }, async (t) => {
  const path = join(scratch, 'wrong.md')
  writeFileSync(path, '```sh\ntrue\n```\n```sh\nschedctl task get missing\ntrue\n```\n')
  const result = await runPage(t, path, scratch)
  if (result !== undefined) assert.match(result.failure, /wrong\.md:4: it exits with 3, not 0/)
})
