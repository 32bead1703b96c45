// Compares the TypeScript types of the last release with today's. A failure means that upgrading
// the client or the test kit could stop a program from compiling. These changes are allowed:
//   - A data type gains an optional field.
//   - An interface that only we implement gains a method.
//   - A union gains a member, other than `undefined` or `null`.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { checkout } from '../programs/project.ts'
import { lastRelease, unpackReleased } from '../released-program.ts'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { assertOnlyKnownBreaks } from './known-breaks.ts'
import { type EntryFile, listTypeBreaks, loadTypes } from './typescript-api.ts'

/** Lists the sources of all entry points that the manifests of a release's packages name. */
function listEntryFiles(folder: string): string[] {
  const files = ['package.json', 'sdk/package.json', 'testkit/manifest.json']
    .map(
      (manifest) =>
        JSON.parse(readFileSync(join(folder, manifest), 'utf8')) as { exports?: unknown },
    )
    .flatMap(({ exports = {} }) => [
      ...JSON.stringify(exports).matchAll(/"\.\/dist\/(?!cjs)([\w/-]+)\.js"/g),
    ])
    .map(([, path]) => `${path}.ts`)
  assert.ok(files.includes('sdk/index.ts'), `the manifests in ${folder} name only ${files.join()}`)
  return [...new Set(files)]
}

test(`the TypeScript types of ${lastRelease.version} have changed only as allowed`, async (t) => {
  const released = await orSkip(t, unpackReleased(lastRelease))
  if (released === undefined) return
  const files = listEntryFiles(released)
  const gone = files.filter((file) => !listEntryFiles(checkout).includes(file))
  assert.deepEqual(gone, [], 'the manifests have lost entry points')
  const entries = files.map((file): EntryFile => [join(released, file), join(checkout, file)])
  assertOnlyKnownBreaks('typescript', listTypeBreaks(loadTypes(t, entries.flat()), entries))
})
