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
const budgetBytes = 144 * 1_024

test('one script, one style sheet and an icon load nothing but the YAML reader', async () => {
  assert.deepEqual(named.toSorted(), ['/ui/icon.svg', '/ui/main.js', '/ui/style.css'])
  assert.doesNotMatch((await read('/ui/style.css')).body.toString(), /@import|url\(/)
  // The YAML reader is loaded on demand by the page that applies files.
  const imports = (await read('/ui/main.js')).body.toString().match(/\bimport ?[({*][^)]*/g)
  assert.deepEqual(imports, ['import("/ui/resource-file.js"'])
  assert.doesNotMatch((await read('/ui/resource-file.js')).body.toString(), /\bimport ?[({*]/)
})

test('a first visit stays within its budget', async (t) => {
  const files = await Promise.all(['/', ...named].map((path) => read(path, 'gzip')))
  const totalBytes = files.reduce((sum, { body }) => sum + body.length, 0)
  t.diagnostic(`${totalBytes} bytes`)
  assert.ok(totalBytes <= budgetBytes, `${totalBytes} bytes`)
})

test('files are compressed only for those who accept it', async () => {
  const plain = await read('/ui/main.js')
  const compressed = await read('/ui/main.js', 'br, gzip;q=0.5')
  assert.equal(compressed.headers['content-encoding'], 'gzip')
  assert.deepEqual(gunzipSync(compressed.body), plain.body)
  assert.notEqual(compressed.headers['etag'], plain.headers['etag'])
  for (const accepted of ['br', 'gzip;q=0', 'gzip; q=0.0, br']) {
    assert.equal((await read('/ui/main.js', accepted)).headers['content-encoding'], undefined)
  }
})

test('the browser is told to run nothing else', async () => {
  const policy = (await read('/')).headers['content-security-policy'] ?? ''
  assert.match(policy, /^default-src 'none'; script-src 'self'; /)
  assert.doesNotMatch(policy, /unsafe|\*/)
})

test('nothing but the page is given out', async () => {
  const others = [
    '/ui/../package.json',
    '/ui/tsconfig.json',
    '/ui/format.test.ts',
    '/ui/',
    '/ui',
    '',
  ]
  for (const path of others) assert.equal(await dashboard.read(path), undefined, path)
})
