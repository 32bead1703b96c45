// If this breaks: the dashboard is a white page, or runs what others send it.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { Dashboard } from './dashboard.ts'

const dashboard = new Dashboard()

async function textOf(path: string): Promise<string> {
  const file = await dashboard.read(path)
  assert.ok(file !== undefined, `there is no ${path}`)
  return file.body.toString()
}

const html = await textOf('/')
const map = /<script type="importmap">([^]*?)<\/script>/.exec(html)?.[1] ?? ''

/** At the beginning of a line, where an import ends or begins. */
const imported = /^(?:import|export|\})[^'"\n]*?from\s*['"]([^'"]+)['"]/gm

test('whatever the page names is there, and whatever that imports', async () => {
  const { imports } = JSON.parse(map) as { readonly imports: Readonly<Record<string, string>> }
  const named = [...html.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, path]) => path ?? '')
  const seen = new Set<string>()
  for (const queue = named; queue.length > 0; ) {
    const path = queue.pop() ?? ''
    if (seen.has(path)) continue
    seen.add(path)
    const source = await textOf(path)
    if (!/\.(js|ts)$/.test(path)) continue
    for (const [, specifier = ''] of source.matchAll(imported)) {
      const isOwn = specifier.startsWith('.')
      queue.push(isOwn ? new URL(specifier, `http://a${path}`).pathname : `${imports[specifier]}`)
    }
  }
  assert.ok(seen.has('/ui/pages/cluster.ts') && seen.has('/ui/lib/preact.js'))
})

test('the browser is told to run nothing else', async () => {
  const file = await dashboard.read('/')
  const policy = file?.headers['content-security-policy'] ?? ''
  const hash = createHash('sha256').update(map).digest('base64')
  assert.match(policy, /^default-src 'none'; /)
  assert.ok(policy.includes(`script-src 'self' 'sha256-${hash}'`), policy)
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
