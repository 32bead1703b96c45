// Installs the npm packages on which a release runs, from that release's own lock file. With
// today's packages, a test of a rollback or a benchmark would run a program that no user has.

import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { findInstalled } from '../rig/servers/installed.ts'
import { MissingTool } from '../rig/servers/missing-tool.ts'
import { fetchIntoCache } from '../rig/servers/tool-cache.ts'

const run = promisify(execFile)

/** Returns the commit's `node_modules` in the tool cache. Rejects with {@link MissingTool}. */
export async function installReleasedPackages(commit: string): Promise<string> {
  const folder = await fetchIntoCache({
    tool: 'released-packages',
    key: [commit, process.platform, process.arch],
    fetch: (partial) => install(commit, partial),
    checkFetcher() {
      if (findInstalled('npm') === undefined) throw new MissingTool('npm', 'not on PATH')
    },
  })
  return join(folder, 'node_modules')
}

async function install(commit: string, cwd: string): Promise<void> {
  mkdirSync(cwd)
  for (const name of ['package.json', 'package-lock.json', '.npmrc']) {
    const options = { cwd: import.meta.dirname, maxBuffer: 16 << 20 }
    const { stdout } = await run('git', ['show', `${commit}:${name}`], options)
    writeFileSync(join(cwd, name), stdout)
  }
  // The only optional dependency of 0.12.0 is a large copy of Node, which the tests do not use.
  // `--omit=optional` would also leave out the native parts of esbuild and msgpackr.
  await run('npm', ['pkg', 'delete', 'optionalDependencies', 'bundleDependencies'], { cwd })
  await run('npm', ['ci', '--omit=dev', '--prefer-offline'], { cwd })
}
