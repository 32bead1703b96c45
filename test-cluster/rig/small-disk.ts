// Gives a node a small disk of its own, and fills it.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { appendFileSync, mkdirSync } from 'node:fs'
import type { TestContext } from 'node:test'

/**
 * Mounts a disk at `path`, and returns a function that resizes it, or undefined if mounting is not
 * permitted. Call it before creating the cluster, so that the disk is unmounted before its
 * directory is removed.
 */
export function mountDisk(
  t: TestContext,
  path: string,
  mebibytes: number,
): ((mebibytes: number) => void) | undefined {
  mkdirSync(path, { recursive: true })
  const mount = (options: string): boolean =>
    spawnSync('mount', ['-t', 'tmpfs', '-o', options, 'none', path]).status === 0
  if (!mount(`size=${mebibytes}m`)) return undefined
  t.after(() => {
    spawnSync('umount', ['-l', path])
  })
  return (size) => assert.ok(mount(`remount,size=${size}m`), 'the disk is resized')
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
