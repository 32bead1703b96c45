// Tests the release build. A failure means that a new clone does not build, one of the smoke tests
// fails, or the build ships test code.
// Run: first

import assert from 'node:assert/strict'
import { existsSync, globSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { allPackages, builtProgram, withBuild } from './built.ts'

test('a new clone builds, and the result holds no test code', withBuild, async () => {
  const dist = await builtProgram()
  assert.ok(existsSync(join(dist, 'cli/local-cluster/index.js')))
  const ofTests = ['**/{test-cluster,bench,scripts,testing}', '**/*.{test,cluster}.js']
  assert.deepEqual(globSync(ofTests, { cwd: dist }), [])
})

// Several files need the packages. If one of them packed, the others would sit idle meanwhile.
test('the build can be packed', withBuild, async (t) => {
  const folder = await orSkip(t, allPackages())
  if (folder !== undefined) assert.ok(existsSync(join(folder, 'SHA256SUMS')))
})
