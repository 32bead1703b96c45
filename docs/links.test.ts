// Tests all references to the manual. A failure means that a link, a comment or an error message
// sends its reader to a page or a heading that does not exist, or the index has lost a page.

import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { checkNamedFiles } from '../scripts/tidy/document-rules.ts'
import { readTextFiles, type TextFile } from '../scripts/tidy/tree.ts'

const root = join(import.meta.dirname, '..')
// The excluded files hold made-up names as test data.
const files = readTextFiles(root).filter(
  ({ path }) => !/^(proto\/gen\/|scripts\/tidy\/.*\.test\.ts|docs\/links\.test\.ts)/.test(path),
)
const pages = files.filter(({ path }) => path.endsWith('.md'))

/** Maps each former page to its new place. Both paths are relative to docs/. */
const moved: Record<string, string> = JSON.parse(
  readFileSync(join(root, 'docs/moved.json'), 'utf8'),
)
const hasMoved = (path: string): boolean => Object.hasOwn(moved, path.replace(/^docs\//, ''))

const withoutBlocks = (text: string): string => text.replaceAll(/^ *```[^]*?^ *```$/gm, '')

/** Derives a heading's anchor in the same way as GitHub. */
const toAnchor = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\d _-]/gu, '')
    .replaceAll(' ', '-')

function exists(path: string, anchor: string | undefined): boolean {
  // The link that remains of a moved page is only for the users of released programs.
  if (hasMoved(path)) return false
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
      .filter((path) => wanted.test(path) && path !== from && !hasMoved(path))
      .filter((path) => !linked.some(({ target }) => target === path))
  }
  assert.deepEqual(unlinked('docs/README.md', /^docs\/(?!internals\/)/), [])
  assert.deepEqual(unlinked('docs/internals/README.md', /^docs\/internals\//), [])
  assert.deepEqual(unlinked('README.md', /^docs\/(internals\/)?README/), [])
})

test('a moved page leads to its new place, and at most that link remains of it', () => {
  assert.deepEqual(Object.keys(moved), Object.keys(moved).toSorted())
  for (const [from, to] of Object.entries(moved)) {
    const [path = '', anchor] = to.split('#')
    const target = join('docs', path)
    assert.ok(exists(target, anchor), `${from} moved to ${to}, which does not exist`)
    const stub = pages.find((page) => page.path === `docs/${from}`)
    if (stub === undefined) continue
    assert.ok(!stub.text.trim().includes('\n'), `${from} has more than one line`)
    assert.deepEqual(findLinks(stub), [{ target, anchor }], from)
  }
})

const releasedAlerts = `archivebehind attemptsfailing backupfailing backupoverdue callsrefused
  certificateexpiring clockskew clusterdown clusterpaused datadamaged deadletters diskslow
  diskspacelow forecastlate leadersflapping loglinesdropped nobackups nodecutoff nodedown
  nodenotready noderestarting notmonitored notrestorable occurrencesmissed queuelate
  receiverunreachable replicasmissing shardwithoutleader`.split(/\s+/)

/** What released programs name in their messages, sample files and alert rules. It only grows. */
const printedLinks = [
  'api.md',
  'guides/import-quartz.md',
  'operate/access.md',
  'operate/backup.md#restore',
  'operate/containers.md',
  'operate/install.md#restore-a-backup',
  'operate/recovery.md#a-node-that-lost-its-data',
  'operate/recovery.md#a-node-with-damaged-data',
  'operate/restore.md',
  'operate/scale.md#change-addresses',
  'operate/security.md',
  'operations.md',
  'reference/configuration.md',
  'reference/methods.md',
  'security.md',
  'storage-layout.md',
  ...releasedAlerts.map((alert) => `operate/runbooks.md#schedd${alert}`),
]

test('every link that a released program prints leads to its heading, or to a link to it', () => {
  const dead = printedLinks.filter((link) => {
    const [path = '', anchor] = `docs/${link}`.split('#')
    return hasMoved(path) ? !existsSync(join(root, path)) : !exists(path, anchor)
  })
  assert.deepEqual(dead, [])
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
