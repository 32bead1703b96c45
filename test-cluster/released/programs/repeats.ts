// Most tests of the last release live on unchanged in today's sources. They run there, against the
// same client, so they need not run again.

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { lastRelease, unpackReleased } from '../released-program.ts'
import { checkout } from './project.ts'

export interface TestSources {
  /** Globs for the test files, from the root of a repository. */
  readonly files: readonly string[]
  /** Matches one test, and has the groups `name` and `body`. */
  readonly test: RegExp
}

function readTests(cwd: string, { files, test }: TestSources): { name: string; code: string }[] {
  return globSync(files, { cwd })
    .flatMap((file) => [...readFileSync(join(cwd, file), 'utf8').matchAll(test)])
    .map(({ groups: { name = '', body = '' } = {} }) => ({
      name,
      code: body.replaceAll(/(?<=\s)(\/\/|#) .*|\s/g, ''),
    }))
}

/**
 * Lists the release's tests whose code today's sources repeat. The comparison ignores the helpers
 * that a test calls, so the check of a new release turns it off with RELEASED_ALL=1.
 */
export async function listRepeatedTests(sources: TestSources): Promise<string[]> {
  if (process.env['RELEASED_ALL'] === '1') return []
  const todaysCode = new Set(readTests(checkout, sources).map(({ code }) => code))
  const tests = readTests(await unpackReleased(lastRelease), sources)
  const changed = tests.filter(({ code }) => !todaysCode.has(code))
  // Leaving out a name also leaves out the tests whose names contain it.
  return tests
    .map(({ name }) => name)
    .filter((name) => !changed.some((test) => test.name.includes(name)))
}
