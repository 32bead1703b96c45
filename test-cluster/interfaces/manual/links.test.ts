// Tests all references to the manual. A failure means that a link, a comment or an error message
// sends its reader to a page or a heading that does not exist, or the index has lost a page.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { checkNamedFiles } from '../../../scripts/tidy/document-rules.ts'
import { readTextFiles, type TextFile } from '../../../scripts/tidy/tree.ts'

const root = join(import.meta.dirname, '../../..')
// The excluded files hold made-up names as test data.
const files = readTextFiles(root).filter(
  ({ path }) =>
    !/^(proto\/gen\/|scripts\/tidy\/.*\.test\.ts|test-cluster\/.*\/links\.test\.ts)/.test(path),
)
const pages = files.filter(({ path }) => path.endsWith('.md'))

const withoutBlocks = (text: string): string => text.replaceAll(/^ *```[^]*?^ *```$/gm, '')

/** Derives a heading's anchor in the same way as GitHub. */
const toAnchor = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\d _-]/gu, '')
    .replaceAll(' ', '-')

function exists(path: string, anchor: string | undefined): boolean {
  if (anchor === undefined) return existsSync(join(root, path))
  const text = withoutBlocks(pages.find((page) => page.path === path)?.text ?? '')
  return [...text.matchAll(/^#+ (.+)$/gm)].some(([, heading = '']) => toAnchor(heading) === anchor)
}

function findLinks({ path, text }: TextFile): { target: string; anchor: string | undefined }[] {
  const prose = withoutBlocks(text).replaceAll(/`[^`\n]*`/g, '')
  return [...prose.matchAll(/\]\((?![a-z]+:)([^)#\s]*)(?:#([^)\s]+))?\)/g)].map(
    ([, to, anchor]) => ({
      target: to ? join(dirname(path), to) : path,
      anchor,
    }),
  )
}

const brokenLinks = (page: TextFile): string[] =>
  findLinks(page)
    .filter(({ target, anchor }) => !exists(target, anchor))
    .map(({ target, anchor }) => `${page.path}: ${target}${anchor ? `#${anchor}` : ''}`)

// `docs/page.md`, `docs/page.md#anchor` or `docs/page.md, "Heading"`.
const mention = /\b(docs\/[\w/.-]+\.md)(?:#([\w-]+)|, \\?"([^"\\\n]+)\\?")?/g

const brokenMentions = ({ path, text }: TextFile): string[] =>
  [...text.matchAll(mention)]
    .filter(
      ([, page = '', anchor, heading]) => !exists(page, anchor ?? (heading && toAnchor(heading))),
    )
    .map(([found]) => `${path}: ${found}`)

test('every link leads to a file and a heading', () => {
  assert.deepEqual(pages.flatMap(brokenLinks), [])
})

test('every page and heading that code, messages and alerts name exists', () => {
  assert.deepEqual(files.flatMap(brokenMentions), [])
})

test('every source file that the manual names exists', () => {
  const manual = pages.filter(({ path }) => path.startsWith('docs/'))
  assert.deepEqual(
    manual.flatMap((page) => checkNamedFiles(page, (path) => exists(path, undefined))),
    [],
  )
})

test("each book's index links to all its pages, and the README to both", () => {
  const unlinked = (from: string, wanted: RegExp): string[] => {
    const linked = pages.filter(({ path }) => path === from).flatMap(findLinks)
    return pages
      .map(({ path }) => path)
      .filter((path) => wanted.test(path) && path !== from)
      .filter((path) => !linked.some(({ target }) => target === path))
  }
  assert.deepEqual(unlinked('docs/README.md', /^docs\/(?!internals\/)/), [])
  assert.deepEqual(unlinked('docs/internals/README.md', /^docs\/internals\//), [])
  assert.deepEqual(unlinked('README.md', /^docs\/(internals\/)?README/), [])
})

/** Operators copy our alert rules, and keep their copies' links to the runbooks across upgrades. */
const releasedAlerts = `archivebehind attemptsfailing backupfailing backupoverdue callsrefused
  certificateexpiring clockskew clusterdown clusterpaused datadamaged deadletters diskslow
  diskspacelow forecastlate leadersflapping loglinesdropped nobackups nodecutoff nodedown
  nodenotready noderestarting notmonitored notrestorable occurrencesmissed queuelate
  receiverunreachable replicasmissing shardwithoutleader`.split(/\s+/)

test('every released alert still has its heading in the runbooks', () => {
  const lost = releasedAlerts.filter((name) => !exists('docs/operate/runbooks.md', `schedd${name}`))
  assert.deepEqual(lost, [])
})

test('missing pages and headings are noticed', () => {
  const links =
    '[a](concepts.md#task-states) [b](concepts.md#none) [c](none.md) [d](https://a.example)'
  assert.deepEqual(brokenLinks({ path: 'docs/a.md', text: links }), [
    'docs/a.md: docs/concepts.md#none',
    'docs/a.md: docs/none.md',
  ])
  const message = 'see docs/concepts.md, "Task states" or docs/concepts.md, "None"'
  assert.deepEqual(brokenMentions({ path: 'a.ts', text: message }), [
    'a.ts: docs/concepts.md, "None"',
  ])
})
