// Tests how test files become jobs. A failure means that some test is never run, or runs twice.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { root } from '../steps.ts'
import { describeFile, findTestFiles } from './catalog.ts'
import { readDurations } from './durations.ts'
import { groupIntoJobs } from './jobs.ts'

const files = findTestFiles(root)
const durations = readDurations()
const namesOf = (jobs: readonly { readonly name: string }[]) => jobs.map(({ name }) => name)

describe('the opening comment of a test file', () => {
  test('may say nothing', () => {
    assert.equal(describeFile('a/new.test.ts', '').tier, 'quick')
    assert.equal(describeFile('a/new.cluster.ts', '').tier, 'slow')
  })

  test('gives its tier and its parts', () => {
    const file = describeFile('a.test.ts', '// Why.\n// Run: slow, first, 3 parts\n')
    assert.deepEqual([file.tier, file.isFirst], ['slow', true])
    assert.deepEqual(namesOf(groupIntoJobs([file], {})), [
      'a.test.ts 1/3',
      'a.test.ts 2/3',
      'a.test.ts 3/3',
    ])
  })

  test('is refused if it is misspelt', () => {
    assert.throws(() => describeFile('a.test.ts', '// Run: sloww\n'), /a\.test\.ts: "sloww"/)
  })
})

test('every part of every file runs once, and only files that allow it share a process', () => {
  const jobs = groupIntoJobs(files, durations)
  assert.deepEqual(
    jobs.flatMap((job) => job.files.map(({ path }) => path)).sort(),
    files.flatMap(({ path, partCount }) => Array<string>(partCount).fill(path)),
  )
  const sharing = jobs.filter((job) => job.files.length > 1).flatMap((job) => job.files)
  assert.ok(sharing.length > 0)
  assert.ok(sharing.every(({ sharesProcess }) => sharesProcess))
})
