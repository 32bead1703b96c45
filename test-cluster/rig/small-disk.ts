// Gives a node a small disk of its own, and fills it.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { appendFileSync, mkdirSync } from 'node:fs'
import type { TestContext } from 'node:test'

/**
 * Mounts a disk at `path`, and returns false if that is not permitted. Call it before creating the
 * cluster, so that the disk is unmounted before its directory is removed.
 */
export function mountDisk(t: TestContext, path: string, mebibytes: number): boolean {
  mkdirSync(path, { recursive: true })
  const { status } = spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${mebibytes}m`, 'none', path])
  if (status === 0) t.after(() => void spawnSync('umount', ['-l', path]))
  return status === 0
}

/** Appends to `file` until its disk is full. */
export function fillDisk(file: string): void {
  for (;;) {
    try {
      appendFileSync(file, Buffer.alloc(64 * 1024))
    } catch (error) {
      assert.equal((error as NodeJS.ErrnoException).code, 'ENOSPC')
      return
    }
  }
}
