// Tests how the test runner finds the changed files. A failure means that CI does not run the slow
// tests of what changed, or cannot replay its choice.

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { findChangedPaths, seedOfCommit } from './revision.ts'

const skip = spawnSync('git', ['--version']).status !== 0 && 'needs git: not on PATH'

test('the change is what the last hours committed, and what is not committed', { skip }, (t) => {
  const root = mkdtempSync(join(tmpdir(), 'schedd-revision-'))
  t.after(() => rmSync(root, { recursive: true }))
  assert.deepEqual(findChangedPaths(root), { since: undefined, paths: [] })
  assert.equal(seedOfCommit(root), 1)

  const commit = (name: string, hour: string): number => {
    writeFileSync(join(root, name), name)
    const env = { PATH: process.env['PATH'], GIT_COMMITTER_DATE: `2027-01-01T${hour}:00:00Z` }
    const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com']
    for (const args of [['init'], ['add', name], [...author, 'commit', '-m', name]]) {
      execFileSync('git', args, { cwd: root, env, stdio: 'pipe' })
    }
    return seedOfCommit(root)
  }
  const seeds = [commit('old', '01'), commit('new', '12'), commit('newer é', '13')]
  assert.equal(new Set(seeds).size, 3)
  writeFileSync(join(root, 'untracked'), '')
  assert.deepEqual(findChangedPaths(root).paths, ['new', 'newer é', 'untracked'])
  assert.deepEqual(findChangedPaths(root, 'HEAD~1').paths, ['newer é', 'untracked'])
  assert.throws(() => findChangedPaths(root, 'nowhere'), /no commit is nowhere/)
})
