// Runs a test suite of the last release, with the exceptions that exceptions.ts lists for it.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { exceptions } from './exceptions.ts'
import { type Project, run } from './project.ts'
import { listRepeatedTests, type TestSources } from './repeats.ts'

export interface Suite {
  readonly name: string
  /** Builds the command that runs all tests except the named ones. */
  readonly buildCommand: (skipped: readonly string[]) => readonly string[]
  /** Matches the line of a test that has passed. */
  readonly passed: RegExp
  /** If this is set, the tests that today's sources repeat are left out. */
  readonly sources?: TestSources
}

export async function checkSuite(t: TestContext, project: Project, suite: Suite): Promise<void> {
  const { dropped = {}, reworded = [] } = exceptions[suite.name] ?? {}
  for (const [file, was, is] of reworded) {
    const path = join(project.cwd, file)
    writeFileSync(path, readFileSync(path, 'utf8').replace(was, is))
  }
  const repeated = suite.sources === undefined ? [] : await listRepeatedTests(suite.sources)
  // One of them runs anyway, so that there is always a test which shows that the suite works.
  const skipped = [...repeated.slice(1), ...Object.keys(dropped)]
  const output = await run(project, suite.buildCommand(skipped))
  const passedCount = [...output.matchAll(suite.passed)].length
  assert.ok(passedCount > 0, `no test has run:\n${output}`)
  t.diagnostic(`${suite.name}: ${passedCount} tests pass`)
}
