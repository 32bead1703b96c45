// Tests what a node advises about a backup directory that it cannot use. A failure means that the
// operator repairs the mount, and is then told again to check it.

import assert from 'node:assert/strict'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { explainAbsence } from './directory-faults.ts'

test('a service whose mount has gone stale asks for a restart', async (t) => {
  // A link to itself stands for a stale mount: the path exists, but every call to it fails.
  const path = join(temporaryDirectory(t), 'share')
  symlinkSync(path, path)
  const { env } = process
  t.after(() => void (process.env = env))
  process.env = { ...env, INVOCATION_ID: 'a' }
  assert.match((await explainAbsence(path)) ?? '', /check its mount.*restart the service/)
})
