// Checks which limits of cgroups count. A failure means that a node plans for memory that the
// kernel would kill it for, or leaves memory unused that it may have.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { readLimitBytes } from './machine-memory.ts'

/** The keys of `files` are paths below /sys/fs/cgroup. */
function readLimit(memberships: string, files: object, reportedBytes = 0): number {
  const root = mkdtempSync(join(tmpdir(), 'schedd-cgroups-'))
  try {
    const all = { ...files, '../../../proc/self/cgroup': memberships }
    for (const [name, text] of Object.entries(all)) {
      const path = join(root, 'sys/fs/cgroup', name)
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, `${text}\n`)
    }
    return readLimitBytes(root, reportedBytes)
  } finally {
    rmSync(root, { recursive: true })
  }
}

test('under cgroup v2, the lowest memory.max or memory.high of all ancestors counts', () => {
  const unlimited = { 'slice/unit/memory.max': 'max', 'slice/unit/memory.high': 'max' }
  const read = (files: object) => readLimit('0::/slice/unit', { ...unlimited, ...files })
  assert.equal(read({ 'slice/unit/memory.low': 100, 'slice/other/memory.max': 100 }), Infinity)
  assert.equal(read({ 'slice/memory.max': 900, 'slice/unit/memory.max': 2_000 }), 900)
  assert.equal(read({ 'slice/memory.max': 900, 'slice/memory.high': 800 }), 800)
  assert.equal(read({ 'slice/memory.max': 900, 'slice/unit/memory.high': 700 }), 700)
})

test("the root of a cgroup namespace is the container's limit, for the processes inside it", () => {
  assert.equal(readLimit('0::/', { 'memory.max': 900 }), 900)
  assert.equal(readLimit('0::/system.slice/unit', { 'memory.max': 900 }), 900)
  assert.equal(readLimit('0::/../other', { 'memory.max': 900 }), Infinity)
})

test("under cgroup v1, a parent's limit counts, and a soft limit does not", () => {
  // The second folder is what a container sees.
  for (const folder of ['memory/docker/abc', 'memory']) {
    const read = (own: number, inherited: number, soft: number): number => {
      const files = {
        [`${folder}/memory.limit_in_bytes`]: own,
        [`${folder}/memory.soft_limit_in_bytes`]: soft,
        [`${folder}/memory.stat`]: `rss 1\nhierarchical_memory_limit ${inherited}`,
      }
      return readLimit('4:memory:/docker/abc\n0::/', files, Math.min(own, soft))
    }
    assert.equal(read(4_000, 4_000, 256), 4_000)
    assert.equal(read(4_000, 900, 8_000), 900)
    assert.equal(read(900, 900, 900), 900)
  }
})

test('a limit that Node.js knows from elsewhere, such as ulimit, still counts', () => {
  assert.equal(readLimit('', {}, 500), 500)
  assert.equal(readLimit('0::/', { 'memory.max': 900 }, 500), 500)
  assert.equal(readLimit('4:memory:/', { 'memory/memory.limit_in_bytes': 900 }, 500), 500)
})
