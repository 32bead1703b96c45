// Tests how a node serves the dashboard. A failure means that the page is blank, loads slowly, or
// can run injected scripts.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { Dashboard, type DashboardFile } from './dashboard.ts'

const dashboard = new Dashboard()

async function read(path: string, accepted?: string): Promise<DashboardFile> {
  const file = await dashboard.read(path, accepted)
  assert.ok(file !== undefined, `there is no ${path}`)
  return file
}

const html = (await read('/')).body.toString()
const named = [...html.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, path]) => path ?? '')

/** All that a first visit transfers. */
const budgetBytes = 149 * 1_024

/** Lists the scripts that a script imports, at once or on demand. */
async function listImports(name: string): Promise<{ atOnce: string[]; onDemand: string[] }> {
  const script = (await read(`/ui/${name}`)).body.toString()
  const find = (pattern: RegExp) => [...script.matchAll(pattern)].map(([, found]) => found ?? '')
  return {
    atOnce: find(/\b(?:import|from) ?"\.\/([^"]+)"/g),
    onDemand: find(/\bimport\("\.\/([^"]+)"/g),
  }
}

test('a first visit needs only one script, one style sheet and an icon', async () => {
  assert.deepEqual(named.toSorted(), ['ui/icon.svg', 'ui/main.js', 'ui/style.css'])
  assert.doesNotMatch((await read('/ui/style.css')).body.toString(), /@import|url\(/)
  assert.deepEqual((await listImports('main.js')).atOnce, [])
})

test('the scripts that load on demand exist, and have names that change with the version', async () => {
  // The set grows while it is walked.
  const names = new Set(['main.js'])
  for (const name of names) {
    const { atOnce, onDemand } = await listImports(name)
    for (const other of [...atOnce, ...onDemand]) names.add(other)
  }
  const shapes = [...names].map((name) => name.replace(/-[A-Z\d]{8}\.js$/, '-HASH.js'))
  assert.deepEqual(shapes.filter((name) => name !== 'chunk-HASH.js').toSorted(), [
    'alerts-HASH.js',
    'calendar-file-HASH.js',
    'edit-schedule-HASH.js',
    'events-HASH.js',
    'forecast-HASH.js',
    'history-HASH.js',
    'input-check-HASH.js',
    'main.js',
    'new-schedule-HASH.js',
    'new-task-HASH.js',
    'resource-file-HASH.js',
    'schedule-HASH.js',
    'settings-HASH.js',
  ])
})

test('a first visit stays within its budget', async (t) => {
  const files = await Promise.all(['', ...named].map((path) => read(`/${path}`, 'gzip')))
  const totalBytes = files.reduce((sum, { body }) => sum + body.length, 0)
  t.diagnostic(`${totalBytes} bytes`)
  assert.ok(totalBytes <= budgetBytes, `${totalBytes} bytes`)
})

test('files are compressed only for clients that accept compression', async () => {
  const plain = await read('/ui/main.js')
  const compressed = await read('/ui/main.js', 'br, gzip;q=0.5')
  assert.equal(compressed.headers['content-encoding'], 'gzip')
  assert.deepEqual(gunzipSync(compressed.body), plain.body)
  assert.notEqual(compressed.headers['etag'], plain.headers['etag'])
  for (const accepted of ['br', 'gzip;q=0', 'gzip; q=0.0, br']) {
    assert.equal((await read('/ui/main.js', accepted)).headers['content-encoding'], undefined)
  }
})

test('the content security policy forbids other scripts', async () => {
  const policy = (await read('/')).headers['content-security-policy'] ?? ''
  assert.match(policy, /^default-src 'none'; script-src 'self'; /)
  assert.doesNotMatch(policy, /unsafe|\*/)
})

test('paths outside the dashboard are not served', async () => {
  const others = [
    '/ui/../package.json',
    '/ui/tsconfig.json',
    '/ui/format.test.ts',
    '/ui/settings-AAAAAAAA.js',
    '/ui/',
    '/ui',
    '',
  ]
  for (const path of others) assert.equal(await dashboard.read(path), undefined, path)
})
