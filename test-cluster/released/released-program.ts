// Lists the released commits, and extracts their sources from the git history so that tests can run
// them.

import { execFile } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync, globSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { promisify } from 'node:util'
import { isOlder } from '#engine/kernel/version'
import { writeBundle } from '../../scripts/test-runner/program-bundle.ts'
import { findInstalled } from '../rig/servers/installed.ts'
import { createFolderOnce } from '../rig/servers/made-once.ts'
import { MissingTool } from '../rig/servers/missing-tool.ts'
import { withFolderLock } from '../rig/servers/tool-cache.ts'

const run = promisify(execFile)
const root = dirname(dirname(import.meta.dirname))
/** The cache is outside node_modules, because Node refuses to run TypeScript from there. */
const cache = join(root, '.schedd', 'releases')

export interface Release {
  readonly version: string
  readonly commit: string
}

export const firstRelease: Release = { version: '0.1.0', commit: 'c888b94' }
/** The last release without groups, the list of problems and continuous backup. */
export const lastBeforeLevel10: Release = { version: '0.5.0', commit: 'd5d725b3' }
/** The last release without declared jobs, late successes and the recovery file. */
export const lastBeforeLevel11: Release = { version: '0.6.0', commit: 'cc34c0ef' }
/** The last release without undo, permits for limits and stamped messages. */
export const lastBeforeLevel12: Release = { version: '0.7.0', commit: '251eac93' }
/** The last release without reruns, renewed keys, stored buckets and compressed backups. */
export const lastBeforeLevel13: Release = { version: '0.8.0', commit: 'c1269a9b' }
/** The last release without steps, linked copies and calendars that move runs to an earlier day. */
export const lastBeforeLevel14: Release = { version: '0.9.0', commit: '6cea2f03' }
/** The last release without signals and the rewinding of clocks. */
export const lastBeforeLevel15: Release = { version: '0.10.0', commit: '73745735' }
/** The last release without growing waits for overruns, late signals and waiting backfills. */
export const lastBeforeLevel16: Release = { version: '0.11.0', commit: '6eeb8eff' }
export const lastRelease: Release = { version: '0.12.0', commit: '607c6d40' }
/** Rolling upgrades and rollbacks are tested from these. */
export const releases: readonly Release[] = [
  firstRelease,
  lastBeforeLevel10,
  lastBeforeLevel11,
  lastBeforeLevel12,
  lastBeforeLevel13,
  lastBeforeLevel14,
  lastBeforeLevel15,
  lastBeforeLevel16,
  lastRelease,
]
/** Is true in the run before a new release, which adds the tests that take too long for CI. */
export const testsAllReleases: boolean = process.env['RELEASED_ALL'] === '1'
/** Each release costs minutes, so those in the middle are tested only before a new release. */
export const testedReleases: readonly Release[] = testsAllReleases
  ? releases
  : [firstRelease, lastRelease]

/** The last version that writes state format 2. */
export const lastWithoutCreationIndex: Release = { version: '0.3.0', commit: '8f05284e' }
/** The releases and the versions between them. Each has a fixture, whose data must open. */
export const recordedVersions: readonly Release[] = [
  firstRelease,
  { version: '0.2.0', commit: 'e481b7ab' },
  lastWithoutCreationIndex,
  { version: '0.4.0', commit: '25fb9698' },
  lastBeforeLevel10,
  lastBeforeLevel11,
  lastBeforeLevel12,
  lastBeforeLevel13,
  lastBeforeLevel14,
  lastBeforeLevel15,
  lastBeforeLevel16,
  lastRelease,
]

/** Returns true if the release's fixture has a log archive and the data of `fill/level-10.ts`. */
export function hasLevel10({ version }: Release): boolean {
  return isOlder(lastBeforeLevel10.version, version)
}

/** Returns true if the release's fixture has a recovery file and the data of `fill/level-11.ts`. */
export function hasLevel11({ version }: Release): boolean {
  return isOlder(lastBeforeLevel11.version, version)
}

/** Returns true if the release's fixture has the data of `fill/level-12.ts`. */
export function hasLevel12({ version }: Release): boolean {
  return isOlder(lastBeforeLevel12.version, version)
}

/** Returns true if the release's fixture has the data of `fill/level-13.ts`. */
export function hasLevel13({ version }: Release): boolean {
  return isOlder(lastBeforeLevel13.version, version)
}

/** Returns true if the release's fixture has the data of `fill/level-14.ts`. */
export function hasLevel14({ version }: Release): boolean {
  return isOlder(lastBeforeLevel14.version, version)
}

/** Returns true if the release's fixture has the data of `fill/level-15.ts`. */
export function hasLevel15({ version }: Release): boolean {
  return isOlder(lastBeforeLevel15.version, version)
}

/**
 * Returns a folder with the release's sources, which use this checkout's node_modules. The folder
 * is cached and shared, so callers must not write to it. Rejects with {@link MissingTool} if the
 * commit is unavailable.
 */
export async function unpackReleased({ commit }: Release): Promise<string> {
  // The bundle contains absolute paths, so a checkout that has moved needs a new folder.
  const folder = join(cache, `${commit}-${hash('sha256', root).slice(0, 8)}`)
  await createFolderOnce(folder, (partial) => extractSources(commit, partial))
  if (process.env['SCHEDD_TEST_BUNDLE']) await bundleOnce(folder)
  return folder
}

async function extractSources(commit: string, folder: string): Promise<void> {
  await assertInHistory(commit)
  const archive = join(folder, 'released.tar')
  await run('git', ['archive', '--output', archive, commit], { cwd: root })
  await run('tar', ['-xf', archive, '-C', folder])
  rmSync(archive)
  symlinkSync(relative(folder, join(root, 'node_modules')), join(folder, 'node_modules'))
  // Since 0.2.0 the generated code is not in git.
  if (!existsSync(join(folder, 'proto/gen'))) {
    await run(process.execPath, ['proto/generate.ts'], { cwd: folder })
  }
  // Under the test runner, a release starts from a bundle as the current version does. It saves
  // its compile cache while it runs, because a process that is killed would never do so.
  const main = join(folder, 'cli/main.ts')
  const load = '(process.env.SCHEDD_TEST_BUNDLE ? importBundle() : $&)'
  const importBundle = `function importBundle() {
    setInterval(process.getBuiltinModule('node:module').flushCompileCache, 2000).unref()
    return import('../bundle/program.mjs')
  }`
  const source = readFileSync(main, 'utf8').replace(/import\('[^']*program\.ts'\)/, load)
  writeFileSync(main, source + importBundle)
}

async function bundleOnce(folder: string): Promise<void> {
  const bundle = join(folder, 'bundle')
  if (existsSync(bundle)) return
  const entries = globSync(join(folder, '{cli/**/program,engine/**/*-thread-main}.ts'))
  await withFolderLock(bundle, async () => {
    if (!existsSync(bundle)) await writeBundle(bundle, entries)
  })
}

async function assertInHistory(commit: string): Promise<void> {
  const missing = (why: string): MissingTool => new MissingTool('git history', why)
  for (const tool of ['git', 'tar']) {
    if (findInstalled(tool) === undefined) throw missing(`${tool} is not on PATH`)
  }
  if (!existsSync(join(root, '.git'))) throw missing('this is no git repository')
  await run('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root }).catch(() => {
    throw missing(`this clone lacks the commit ${commit}; "git fetch --unshallow" brings it`)
  })
}
