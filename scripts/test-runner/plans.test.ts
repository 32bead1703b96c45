// Tests how test files are selected for a run. A failure means that `npm test` or CI exceeds its
// time budget, or that some test is never run.

import assert from 'node:assert/strict'
import { globSync } from 'node:fs'
import { describe, test } from 'node:test'
import { staticChecks } from '../static-checks.ts'
import { root } from '../steps.ts'
import { describeFile, findTestFiles } from './catalog.ts'
import { readDurations } from './durations.ts'
import { groupIntoJobs, createSeparateJobs } from './jobs.ts'
import { budgetSeconds, plannedLanes, planSlowTests, estimateWallSeconds } from './slow-plan.ts'

const files = findTestFiles(root)
const durations = readDurations()
const planOf = (seed: number, changed: readonly string[] = []) =>
  planSlowTests({ files, durations, seed, changed })
const namesOf = (jobs: readonly { readonly name: string }[]) => jobs.map(({ name }) => name)

describe('the opening comment of a test file', () => {
  test('may say nothing', () => {
    assert.equal(describeFile('a/new.test.ts', '').tier, 'quick')
    assert.equal(describeFile('a/new.cluster.ts', '').tier, 'slow')
  })

  test('gives its tier, its parts and what it covers', () => {
    const file = describeFile(
      'a.test.ts',
      '// Why.\n// Run: slow, alone, 3 parts\n// Covers: a/ b\n',
    )
    assert.deepEqual([file.tier, file.isAlone, file.covers], ['slow', true, ['a/', 'b']])
    assert.deepEqual(namesOf(groupIntoJobs([file], {})), [
      'a.test.ts 1/3',
      'a.test.ts 2/3',
      'a.test.ts 3/3',
    ])
  })

  test('is refused if it is misspelt', () => {
    assert.throws(() => describeFile('a.test.ts', '// Run: sloww\n'), /a\.test\.ts: "sloww"/)
  })

  test('covers only paths that exist', () => {
    const prefixes = new Set(files.flatMap(({ covers }) => covers))
    assert.ok(prefixes.size > 0)
    const gone = [...prefixes].filter(
      (prefix) => globSync(`${prefix}*`, { cwd: root }).length === 0,
    )
    assert.deepEqual(gone, [])
  })
})

describe('npm test', () => {
  const quick = files.filter(({ tier }) => tier === 'quick')

  test('fits its budget by the table of durations', () => {
    const checks = staticChecks().map(({ name }) => ({
      seconds: durations[name] ?? 0,
      isAlone: false,
    }))
    const seconds = estimateWallSeconds(
      [...checks, ...groupIntoJobs(quick, durations)],
      plannedLanes.quick,
    )
    assert.ok(
      seconds <= budgetSeconds.quick,
      `${seconds} s: make tests faster, or give one "Run: core"`,
    )
  })

  test('runs each of its files once, and shares a process only among those that may', () => {
    const jobs = groupIntoJobs(quick, durations)
    const paths = jobs.flatMap((job) => job.files.map(({ path }) => path))
    assert.deepEqual(
      paths.sort(),
      quick.map(({ path }) => path),
    )
    const sharing = jobs.filter((job) => job.files.length > 1).flatMap((job) => job.files)
    assert.ok(sharing.length > 0)
    assert.ok(sharing.every(({ sharesProcess }) => sharesProcess))
  })
})

describe('the plan of the slow tests', () => {
  const everything = files.flatMap(({ path, covers }) => [path, ...covers])

  test('has a core that leaves half of the time', () => {
    const seconds = estimateWallSeconds(planOf(1).core)
    assert.ok(seconds <= budgetSeconds.slow / 2, `${seconds} s`)
  })

  test('fits its budget and keeps a rotation, whatever has changed (RUNNER-5)', () => {
    for (const changed of [[], everything]) {
      const { core, covering, rotation } = planOf(7, changed)
      const jobs = [...core, ...covering, ...rotation]
      assert.equal(new Set(namesOf(jobs)).size, jobs.length)
      assert.ok(estimateWallSeconds(jobs) <= budgetSeconds.slow + 1e-6)
      assert.ok(estimateWallSeconds(rotation) >= budgetSeconds.slow / 8)
    }
  })

  test('is the same for the same seed, and another for another (RUNNER-4)', () => {
    assert.deepEqual(namesOf(planOf(5).rotation), namesOf(planOf(5).rotation))
    assert.notDeepEqual(namesOf(planOf(5).rotation), namesOf(planOf(6).rotation))
  })

  test('reaches every slow job by rotation alone', () => {
    const slow = files.filter(({ tier }) => tier === 'slow')
    const unseen = new Set(namesOf(createSeparateJobs(slow, durations)))
    for (let seed = 1; seed <= 200 && unseen.size > 0; seed += 1) {
      for (const { name } of planOf(seed).rotation) unseen.delete(name)
    }
    assert.deepEqual([...unseen], [])
  })

  test('takes a changed file, what names a changed path, and what lies beside it', () => {
    const samples = [
      describeFile('x/a.cluster.ts', '// Covers: web/pages\n'),
      describeFile('x/b.cluster.ts', ''),
      describeFile('y/c.cluster.ts', ''),
    ]
    const coveringOf = (path: string) =>
      namesOf(planSlowTests({ files: samples, durations: {}, seed: 1, changed: [path] }).covering)
    assert.deepEqual(coveringOf('x/b.cluster.ts'), ['x/b.cluster.ts'])
    assert.deepEqual(coveringOf('web/pages/task.ts'), ['x/a.cluster.ts'])
    assert.deepEqual(coveringOf('y/support.ts'), ['y/c.cluster.ts'])
    assert.deepEqual(coveringOf('README.md'), [])
  })
})
