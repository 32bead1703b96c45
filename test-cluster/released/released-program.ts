// Lists the released commits, and extracts their sources from the git history so that tests can run
// them.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync, globSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { isOlder } from '#engine/kernel/version'
import { writeBundle } from '../../scripts/test-runner/program-bundle.ts'
import { findInstalled } from '../rig/servers/installed.ts'
import { createFolderOnce } from '../rig/servers/made-once.ts'
import { MissingTool } from '../rig/servers/missing-tool.ts'
import { withFolderLock } from '../rig/servers/tool-cache.ts'
import { installReleasedPackages } from './released-packages.ts'

const run = promisify(execFile)
const root = dirname(dirname(import.meta.dirname))
/** The cache is outside node_modules, because Node refuses to run TypeScript from there. */
const cache = join(root, '.schedd', 'releases')

export interface Release {
  readonly version: string
  readonly commit: string
  /** Its latest feature level. Its fixture has the data of each `fill/level-*.ts` up to that. */
  readonly level: number
}

/** Each of these versions has a fixture, whose data must open. 0.2.0 to 0.4.0 were not released. */
export const recordedVersions: readonly Release[] = [
  { version: '0.1.0', commit: 'c888b94', level: 6 },
  { version: '0.2.0', commit: 'e481b7ab', level: 7 },
  { version: '0.3.0', commit: '8f05284e', level: 8 },
  { version: '0.4.0', commit: '25fb9698', level: 9 },
  { version: '0.5.0', commit: 'd5d725b3', level: 9 },
  { version: '0.6.0', commit: 'cc34c0ef', level: 10 },
  { version: '0.7.0', commit: '251eac93', level: 11 },
  { version: '0.8.0', commit: 'c1269a9b', level: 12 },
  { version: '0.9.0', commit: '6cea2f03', level: 13 },
  { version: '0.10.0', commit: '73745735', level: 14 },
  { version: '0.11.0', commit: '6eeb8eff', level: 15 },
  { version: '0.12.0', commit: '607c6d40', level: 16 },
]

export function findRelease(version: string): Release {
  const release = recordedVersions.find((one) => one.version === version)
  assert.ok(release !== undefined, `${version} is not a recorded version`)
  return release
}

/** Programs, APIs, rolling upgrades and rollbacks are tested against this release alone. */
export const lastRelease: Release = findRelease('0.12.0')
/** The newest release whose data has to migrate. */
export const lastBeforeLevel16: Release = findRelease('0.11.0')
/**
 * Earlier versions run on this one's packages, which saves an installation for each. The tests
 * start them only to produce old data.
 */
const firstWithOwnPackages = findRelease('0.12.0')

/**
 * Returns a folder with the release's sources and packages. The folder is cached and shared, so
 * callers must not write to it. Rejects with {@link MissingTool} if the commit or the packages are
 * unavailable.
 */
export async function unpackReleased(release: Release): Promise<string> {
  const { commit } = release
  const locked = isOlder(release.version, firstWithOwnPackages.version)
    ? firstWithOwnPackages
    : release
  for (const one of new Set([release, locked])) await assertInHistory(one.commit)
  const packages = await installReleasedPackages(locked.commit)
  // The bundle contains absolute paths, so a checkout that has moved needs a new folder.
  const folder = join(cache, `${commit}-${hash('sha256', root + packages).slice(0, 8)}`)
  await createFolderOnce(folder, (partial) => extractSources(commit, partial, packages))
  if (process.env['SCHEDD_TEST_BUNDLE']) await bundleOnce(folder)
  return folder
}

async function extractSources(commit: string, folder: string, packages: string): Promise<void> {
  const archive = join(folder, 'released.tar')
  await run('git', ['archive', '--output', archive, commit], { cwd: root })
  await run('tar', ['-xf', archive, '-C', folder])
  rmSync(archive)
  symlinkSync(packages, join(folder, 'node_modules'))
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
