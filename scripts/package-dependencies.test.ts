// Tests the native dependencies of each architecture. A failure means that the arm64 packages get
// binaries for x64.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readLock, selectShippedPackages } from './package-dependencies.ts'

test('each native package for x64 has a pinned counterpart for arm64', () => {
  const x64 = Object.keys(selectShippedPackages(readLock(), 'x64'))
  const arm64 = selectShippedPackages(readLock(), 'arm64')
  assert.ok(x64.some((path) => path.includes('linux-x64')))
  assert.deepEqual(Object.keys(arm64).sort(), x64.map((p) => p.replace('-x64', '-arm64')).sort())
  for (const [path, { integrity }] of Object.entries(arm64)) assert.ok(integrity, path)
})
