// Compares the Go module of the last release with today's, using apidiff. A failure means that
// upgrading the module could stop a program from compiling.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { checkout, run } from '../programs/project.ts'
import { lastRelease, unpackReleased } from '../released-program.ts'
import { goProgram } from '#test-cluster/rig/servers/go-programs'
import { goFor, goVersion } from '#test-cluster/rig/servers/go'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { withColdCache } from '#test-cluster/rig/servers/tool-cache'
import { assertOnlyKnownBreaks } from './known-breaks.ts'
import { writeSources } from './planted-sources.ts'

const tool = 'golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f'
const sources = 'clients/go'

/** Skips the test and returns undefined if Go or apidiff is not available. */
async function listBreaks(t: TestContext, old: string, now: string): Promise<string[] | undefined> {
  const go = await goFor(t)
  const apidiff = go && (await orSkip(t, goProgram('apidiff', tool)))
  if (go === undefined || apidiff === undefined) return undefined
  const folder = writeSources(t, {})
  const runIn = (cwd: string, command: readonly string[]): Promise<string> =>
    run({ cwd, env: go.env, signal: t.signal }, command)
  for (const [name, cwd] of Object.entries({ old, now })) {
    const module = (await runIn(cwd, ['go', 'list', '-m'])).trim()
    await runIn(cwd, [apidiff, '-m', '-w', join(folder, name), module])
  }
  const output = await runIn(folder, [apidiff, '-m', '-incompatible', 'old', 'now'])
  return [...output.matchAll(/^- (.*)/gm)].map(([, change = '']) => change).sort()
}

test(`the Go API of ${lastRelease.version} is still there`, withColdCache, async (t) => {
  const folder = await orSkip(t, unpackReleased(lastRelease))
  const breaks = folder && (await listBreaks(t, join(folder, sources), join(checkout, sources)))
  if (breaks) assertOnlyKnownBreaks('go', breaks)
})

test('a struct that can no longer be compared is noticed', withColdCache, async (t) => {
  const writeModule = (more: string): string =>
    writeSources(t, {
      'go.mod': `module planted.invalid/shop\ngo ${goVersion}`,
      'tasks/task.go': `package tasks\ntype Task struct { ID string; ${more} }`,
    })
  const breaks = await listBreaks(t, writeModule(''), writeModule('Tags []string'))
  if (breaks) assert.deepEqual(breaks, ['./tasks.Task: old is comparable, new is not'])
})
