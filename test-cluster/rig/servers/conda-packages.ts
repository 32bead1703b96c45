// Downloads test tools that Debian lacks from conda-forge into the tool cache. This works only for
// programs that still run after their folder has moved, such as those written in Go.

import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { findInstalled, type VersionRequirement } from './installed.ts'
import { MissingTool } from './missing-tool.ts'
import { fetchIntoCache } from './tool-cache.ts'

const fetchTimeoutMs = 300_000

/**
 * Returns a suitable installed program, or else conda-forge's. Rejects with {@link MissingTool}.
 */
export async function condaProgram(
  name: string,
  options: VersionRequirement & { readonly package?: string } = {},
): Promise<string> {
  const own = findInstalled(name, options)
  return own ?? join(await condaPackages(name, [options.package ?? name]), name)
}

/** The folder with the programs of these packages. Rejects with {@link MissingTool}. */
export async function condaPackages(tool: string, specs: readonly string[]): Promise<string> {
  const prefix = await fetchIntoCache({
    tool,
    key: ['conda-forge', process.arch, ...specs],
    fetch: async (folder) => {
      const args = ['create', '-y', '-q', '-p', folder, '--override-channels', '-c', 'conda-forge']
      // Python compiles the few modules that the tests import when it needs them.
      args.push('--no-pyc')
      await promisify(execFile)('micromamba', [...args, ...specs], { timeout: fetchTimeoutMs })
    },
    checkFetcher: () => {
      if (findInstalled('micromamba') !== undefined) return
      throw new MissingTool('micromamba', `to fetch ${specs[0]} from conda-forge`)
    },
  })
  return join(prefix, 'bin')
}
