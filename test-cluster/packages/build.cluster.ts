// Tests the release build. A failure means that `npm run build` fails, one of its smoke tests does,
// or it ships test code.

import assert from 'node:assert/strict'
import { existsSync, globSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { builtProgram, withBuild } from './built.ts'

test('the build passes its smoke tests, and holds no test code', withBuild, async () => {
  const dist = await builtProgram()
  assert.ok(existsSync(join(dist, 'cli/local-cluster/index.js')))
  const ofTests = ['**/{test-cluster,bench,scripts,testing}', '**/*.{test,cluster}.js']
  assert.deepEqual(globSync(ofTests, { cwd: dist }), [])
})
