// Tests the stamp that identifies a cached build. A failure means that the tests of the packages
// run an outdated build, or build again for nothing.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { hashSources } from './built.ts'

test('the stamp changes with the sources, and with nothing else', (t) => {
  const checkout = mkdtempSync(join(tmpdir(), 'schedd-stamp-'))
  t.after(() => rmSync(checkout, { recursive: true }))
  const changesStamp = (path: string, text = 'one'): boolean => {
    const before = hashSources(checkout)
    mkdirSync(dirname(join(checkout, path)), { recursive: true })
    writeFileSync(join(checkout, path), text)
    return hashSources(checkout) !== before
  }
  for (const path of ['cli/main.ts', 'cli/completion/bash', 'deploy/debian/prerm', 'LICENSE']) {
    assert.ok(changesStamp(path), path)
    assert.ok(changesStamp(path, 'two'), path)
    assert.ok(!changesStamp(path, 'two'), path)
  }
  assert.ok(changesStamp('clients/python/src/schedd/app.py'), 'the wheel is made of it')
  assert.ok(!changesStamp('clients/python/src/schedd/__pycache__/app.pyc'))
  for (const path of ['cli/main.test.ts', 'dist/a.js', 'node_modules/a.js', '.schedd/dev/log']) {
    assert.ok(!changesStamp(path), path)
  }
  const before = hashSources(checkout)
  renameSync(join(checkout, 'cli/main.ts'), join(checkout, 'cli/moved.ts'))
  assert.notEqual(hashSources(checkout), before)
})
