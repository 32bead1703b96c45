// Makes a test of each page that has examples. The manual is spread over two test files, so that
// a change to a guide does not run the operators' pages.

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { after, describe, test } from 'node:test'
import { parsePage, root } from './page.ts'
import { runPage } from './run-page.ts'

export const scratch: string = mkdtempSync(join(tmpdir(), 'schedd-manual-'))
after(() => rmSync(scratch, { recursive: true, force: true }))

/**
 * This is just below the time limit of a test job. It must be finite, because Node replaces an
 * infinite timeout with the default for a single test.
 */
const suiteMsMax = 590_000

export const isGuide = (page: string): boolean => page.startsWith('docs/guides/')

export function testPages(name: string, pages: readonly string[], prints = false): void {
  describe(name, { concurrency: 2, timeout: suiteMsMax }, () => {
    for (const page of pages) {
      const path = resolve(root, page)
      const { steps, problems } = parsePage(readFileSync(path, 'utf8'))
      if (steps.length === 0 && problems.length === 0) continue
      test(page, async (t) => {
        assert.deepEqual(problems, [])
        const result = await runPage(t, path, scratch)
        if (prints) console.log(result?.transcript)
        assert.ok(!result?.failure, result?.failure)
      })
    }
  })
}
