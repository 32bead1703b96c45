// Most tests of a release live on unchanged, in later releases or in today's sources. They run
// there, against the same client, so they need not run again for each release.

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Release, releases, testsAllReleases, unpackReleased } from '../released-program.ts'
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

/** Lists the release's tests whose code a later test repeats. RELEASED_ALL=1 turns this off. */
export async function listRepeatedTests(release: Release, sources: TestSources): Promise<string[]> {
  if (testsAllReleases) return []
  const later = await Promise.all(releases.slice(releases.indexOf(release) + 1).map(unpackReleased))
  const laterTests = [...later, checkout].flatMap((folder) => readTests(folder, sources))
  const laterCode = new Set(laterTests.map(({ code }) => code))
  const tests = readTests(await unpackReleased(release), sources)
  const changed = tests.filter(({ code }) => !laterCode.has(code))
  // Leaving out a name also leaves out the tests whose names contain it.
  return tests
    .map(({ name }) => name)
    .filter((name) => !changed.some((test) => test.name.includes(name)))
}
