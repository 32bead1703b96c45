// Tests what the setup predicts about the service's access to a directory. A failure means that
// `schedd init` promises backups that can never be written, or warns without a reason.

import assert from 'node:assert/strict'
import { chmodSync, chownSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import { findHidingOption, probeAsService } from './service-access.ts'

test('the unit hides homes and temporary directories, unless the operator has changed it', () => {
  const find = (...paths: string[]) => findHidingOption(paths, () => 'yes')
  assert.equal(find('/home/nas/schedd'), 'ProtectHome')
  assert.equal(find('/mnt/link', '/root'), 'ProtectHome')
  assert.equal(find('/var/tmp/backups'), 'PrivateTmp')
  assert.equal(find('/homework', '/mnt/tmp', '/mnt/home/x'), undefined)
  assert.equal(
    findHidingOption(['/home/nas'], () => 'no'),
    undefined,
  )
})

test("the service's user is asked, and not root", { skip: process.getuid?.() !== 0 }, (t) => {
  const nobody = { uid: 65_534, gid: 65_534 }
  const parent = temporaryDirectory(t)
  const path = join(parent, 'backups')
  chmodSync(parent, 0o755)
  assert.match(probeAsService(path, nobody) ?? '', /does not exist/)
  mkdirSync(path)
  assert.match(probeAsService(path, nobody) ?? '', /belongs to uid 0/)
  chownSync(path, nobody.uid, nobody.gid)
  assert.equal(probeAsService(path, nobody), undefined)
  chmodSync(parent, 0o700)
  assert.match(probeAsService(path, nobody) ?? '', /one of its parents/)
})
