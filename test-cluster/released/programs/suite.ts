// Runs a test suite of a release, with the exceptions that exceptions.ts lists for it.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import type { Release } from '../released-program.ts'
import { exceptions } from './exceptions.ts'
import { type Project, run, withEnv } from './project.ts'
import { listRepeatedTests, type TestSources } from './repeats.ts'

export interface Suite {
  readonly name: string
  /** Builds the command that runs only the named tests, or all except those. */
  readonly buildCommand: (choice: 'only' | 'except', names: readonly string[]) => readonly string[]
  /** Matches the line of a test that has passed. Its first group is the test's name. */
  readonly passed: RegExp
  /** If this is set, the tests that a later version repeats are left out. */
  readonly sources?: TestSources
}

export async function checkSuite(
  t: TestContext,
  release: Release,
  project: Project,
  suite: Suite,
): Promise<void> {
  const key = `${suite.name} ${release.version}`
  const { corrected = {}, needStrict = [], reworded = [] } = exceptions[key] ?? {}
  for (const [file, was, is] of reworded) {
    const path = join(project.cwd, file)
    writeFileSync(path, readFileSync(path, 'utf8').replace(was, is))
  }
  const listPassed = (output: string): string[] =>
    [...output.matchAll(suite.passed)].map(([, name = '']) => name)

  const repeated =
    suite.sources === undefined ? [] : await listRepeatedTests(release, suite.sources)
  // One of them runs anyway, so that there is always a test which shows that the suite works.
  const skipped = [...repeated.slice(1), ...needStrict, ...Object.keys(corrected)]
  const output = await run(project, suite.buildCommand('except', skipped))
  assert.ok(listPassed(output).length > 0, `no test has run:\n${output}`)
  t.diagnostic(`${key}: ${listPassed(output).length} tests pass`)

  if (needStrict.length === 0) return
  const strict = withEnv(project, { SCHEDD_STRICT: '1' })
  const passed = listPassed(await run(strict, suite.buildCommand('only', needStrict)))
  for (const name of needStrict) assert.ok(passed.includes(name), `"${name}" has not run`)
}
