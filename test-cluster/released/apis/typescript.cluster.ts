// Compares the TypeScript types of each release with today's. A failure means that upgrading the
// client or the test kit could stop a program from compiling. These changes are allowed:
//   - A data type gains an optional field.
//   - An interface that only we implement gains a method.
//   - A union gains a member, other than `undefined` or `null`.

import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { isOlder } from '#engine/kernel/version'
import { checkout } from '../programs/project.ts'
import { lastBeforeLevel14, unpackReleased } from '../released-program.ts'
import { orSkip } from '../../rig/servers/missing-tool.ts'
import { assertOnlyKnownBreaks, comparedReleases } from './known-breaks.ts'
import { listTypeBreaks, loadTypes } from './typescript-api.ts'

/** Lists the sources of all entry points that the manifests of a release's packages name. */
function listEntryFiles(folder: string): string[] {
  const files = ['package.json', 'sdk/package.json', 'testkit/manifest.json']
    .filter((manifest) => existsSync(join(folder, manifest)))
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

test('the TypeScript types of releases have changed only as allowed', async (t) => {
  const folders = await orSkip(t, Promise.all(comparedReleases.map(unpackReleased)))
  if (folders === undefined) return
  const listPaths = (folder: string): string[] =>
    listEntryFiles(folder).map((file) => join(folder, file))
  // One compiler for all releases reads today's sources only once.
  const reader = loadTypes(t, [checkout, ...folders].flatMap(listPaths))
  for (const [at, release] of comparedReleases.entries()) {
    await t.test(release.version, async () => {
      const folder = folders[at] ?? ''
      const files = listEntryFiles(folder)
      const gone = files.filter((file) => !listEntryFiles(checkout).includes(file))
      assert.deepEqual(gone, [], 'the manifests have lost entry points')
      const compareWith = (later: string): string[] =>
        listTypeBreaks(
          reader,
          files.map((file) => [join(folder, file), join(later, file)]),
        )
      // Up to 0.9.0, results gained required fields. Programs now rely on those, so they stay.
      const isEarly = isOlder(release.version, lastBeforeLevel14.version)
      const inherited = isEarly ? compareWith(await unpackReleased(lastBeforeLevel14)) : []
      const breaks = compareWith(checkout).filter(
        (one) => !inherited.includes(one.replace(/^Returned/, '')),
      )
      assertOnlyKnownBreaks('typescript', release, breaks)
    })
  }
})
