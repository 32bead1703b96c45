// A failure means that a node misjudges its free space, and accepts work until its disk is full.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toVolume } from './volume.ts'

test('blocks count by their own size, and by the transfer size only if that is unknown', () => {
  for (const sizes of [
    { bsize: 1 << 20, frsize: 512 },
    { bsize: 512, frsize: 0 },
  ]) {
    const volume = toVolume({ blocks: 10, bavail: 2, ...sizes })
    assert.deepEqual(volume, { freeBytes: 1_024, totalBytes: 5_120 })
  }
})
