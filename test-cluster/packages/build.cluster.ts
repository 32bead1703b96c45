// If this breaks, `npm run build` fails, one of its smoke tests does, or it ships too much.
// Run: core

import assert from 'node:assert/strict'
import { existsSync, globSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { builtProgram, withBuild } from './built.ts'

test('the build passes its smoke tests, and holds no test code', withBuild, async () => {
  const dist = await builtProgram()
  assert.ok(existsSync(join(dist, 'cli/local-cluster/index.js')))
  const ofTests = ['**/{test-cluster,bench,scripts,testing}', '**/*.{test,cluster}.js']
  assert.deepEqual(globSync(ofTests, { cwd: dist }), [])
})

test('the client stays small', withBuild, async () => {
  const paths = globSync(join(await builtProgram(), 'client/**'))
  const files = paths.map((path) => statSync(path)).filter((file) => file.isFile())
  const bytes = files.reduce((sum, { size }) => sum + size, 0)
  assert.ok(files.length > 0 && files.length <= 800, `${files.length} files`)
  assert.ok(bytes <= 6e6, `${bytes} bytes`)
})
