// If this breaks, a reader who copies an example from the manual gets an error, or other output
// than the page shows. README.md in this folder explains the markers.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { after, describe, test } from 'node:test'
import { manualPages, parsePage, root } from './page.ts'
import { runPage } from './run-page.ts'

const scratch = mkdtempSync(join(tmpdir(), 'schedd-manual-'))
after(() => rmSync(scratch, { recursive: true, force: true }))

/** One page, whose transcript is printed. */
const chosen = process.env['PAGE']

describe('the examples of the manual', { concurrency: 2, timeout: Infinity }, () => {
  for (const page of chosen === undefined ? manualPages() : [chosen]) {
    const path = resolve(root, page)
    const { steps, problems } = parsePage(readFileSync(path, 'utf8'))
    if (steps.length === 0 && problems.length === 0) continue
    test(page, async (t) => {
      assert.deepEqual(problems, [])
      const result = await runPage(t, path, scratch)
      if (chosen !== undefined) console.log(result?.transcript)
      assert.ok(!result?.failure, result?.failure)
    })
  }

  test('a wrong example fails its page', { skip: chosen !== undefined }, async (t) => {
    const path = join(scratch, 'wrong.md')
    writeFileSync(path, '```sh\ntrue\n```\n```sh\nschedctl task get missing\ntrue\n```\n')
    const result = await runPage(t, path, scratch)
    if (result !== undefined) assert.match(result.failure, /wrong\.md:4: it exits with 3, not 0/)
  })
})
