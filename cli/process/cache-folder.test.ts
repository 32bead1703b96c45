// Checks where schedctl keeps compiled code. A failure means that root runs code which another user
// can change, or that commands start slowly.

import assert from 'node:assert/strict'
import { chownSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { findCacheFolder } from './cache-folder.ts'

test("root keeps no cache in another user's folders", { skip: process.geteuid?.() !== 0 }, (t) => {
  const home = mkdtempSync(join(tmpdir(), 'cache-folder-'))
  t.after(() => rmSync(home, { recursive: true }))
  const cache = join(home, '.cache')
  const folder = join(cache, 'schedctl')
  for (const foreign of [home, cache, folder]) {
    assert.equal(findCacheFolder({ HOME: home }), folder)
    mkdirSync(foreign, { recursive: true })
    chownSync(foreign, 1_000, 1_000)
    assert.equal(findCacheFolder({ HOME: home }), undefined)
    assert.equal(findCacheFolder({ XDG_CACHE_HOME: cache }), undefined)
    chownSync(foreign, 0, 0)
  }
})
