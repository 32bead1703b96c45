// Runs the examples of the manual. A failure means that a reader who copies an example gets an
// error, or other output than the page shows. README.md in this folder explains the markers.
// Run: 4 parts

import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { after, test } from 'node:test'
import { isRecipe, manualPages, parsePage, root } from './page.ts'
import { runPages } from './run-page.ts'

const inDocs = (folder: string, ...names: string[]): string[] =>
  names.map((name) => `docs/${folder}/${name}.md`)

/**
 * The pages of each list run in this order on one cluster, because starting it costs more than
 * their examples do. They must not use each other's names or ports, and only the first one may
 * expect an empty cluster. Every other page gets a cluster of its own.
 */
const sharing = [
  inDocs('guides', 'from-bullmq', 'migrate', 'testing', 'node-processes'),
  inDocs('guides', 'resource-files', 'brokers', 'commands'),
  inDocs('guides', 'jobs', 'workers', 'deploys'),
  inDocs('guides', 'tasks', 'groups', 'schedules'),
  inDocs('guides', 'python', 'from-celery'),
  [...inDocs('guides', 'webhooks', 'node'), 'README.md'],
  [...inDocs('guides', 'dashboard'), ...inDocs('operate', 'monitoring', 'runbooks', 'backup')],
  inDocs('operate', 'restore', 'scale'),
  [...inDocs('reference', 'methods'), ...inDocs('operate', 'security'), 'docs/quickstart.md'],
  ['sdk/README.md', ...inDocs('reference', 'api')],
]

/** PAGE selects a single page, and prints its transcript. */
const chosen = process.env['PAGE']
const [part = 1, partCount = 1] = (process.env['PART'] ?? '1/1').split('/').map(Number)
const scratch = mkdtempSync(join(tmpdir(), 'schedd-manual-'))
after(() => rmSync(scratch, { recursive: true, force: true }))

function listRuns(): string[][] {
  if (chosen !== undefined) return [[chosen]]
  const others = manualPages()
    .filter((page) => !isRecipe(page) && !sharing.flat().includes(page))
    .filter((page) => parsePage(readFileSync(join(root, page), 'utf8')).steps.length > 0)
  const runs = [...sharing, ...others.map((page) => [page])]
  return runs.filter((_, at) => at % partCount === part - 1)
}

for (const pages of listRuns()) {
  test(`the examples work in ${pages.join(', ')}`, async (t) => {
    const paths = pages.map((page) => resolve(root, page))
    const result = await runPages(t, paths, scratch)
    if (chosen !== undefined) console.log(result?.transcript)
    assert.ok(!result?.failure, result?.failure)
  })
}

if (chosen === undefined && part === partCount) {
  test('a wrong example fails its page, also after a page that passed', async (t) => {
    const [right, wrong] = [join(scratch, 'right.md'), join(scratch, 'wrong.md')]
    writeFileSync(right, '```sh\ntrue\n```\n')
    writeFileSync(wrong, '```sh\ntrue\n```\n```sh\nschedctl task get missing\ntrue\n```\n')
    const result = await runPages(t, [right, wrong], scratch)
    if (result !== undefined) assert.match(result.failure, /wrong\.md:4: it exits with 3, not 0/)
  })
}
