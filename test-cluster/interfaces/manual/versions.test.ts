// Checks that the manual describes only the present version. A failure means that a page asks its
// reader to know the project's history, which belongs in the upgrade page or the changelog.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { version } from '#engine/kernel/version'
import { manualPages, root } from './page.ts'

/** Finds versions of schedd and feature levels, but not the parts of an IP address. */
const findVersions = (text: string): string[] =>
  text.match(/(?<![\d.])0\.\d+\.0(?!\.?\d)|feature.level/gi) ?? []

test('only the upgrade page mentions another version', () => {
  const remarks = manualPages()
    .filter((page) => page !== 'docs/operate/upgrade.md')
    .flatMap((page) =>
      findVersions(readFileSync(join(root, page), 'utf8'))
        .filter((found) => found !== version)
        .map((found) => `${page}: ${found}`),
    )
  assert.deepEqual(remarks, [])
})

test('versions are noticed, and addresses are not', () => {
  const text = 'Use 0.0.0.0 or 10.1.0.0/16 from 0.9.0. That is feature level 13.'
  assert.deepEqual(findVersions(text), ['0.9.0', 'feature level'])
})
