// Installs test tools from PyPI into the tool cache, for a Python from conda-forge.

import { join } from 'node:path'
import { condaPackages } from './conda-packages.ts'
import type { Program } from './debian-packages.ts'
import { bytecodeEnv, pipInstall, recentInterpreter } from './python.ts'
import { fetchIntoCache } from './tool-cache.ts'

/** Returns a Python that can import these packages. Rejects with `MissingTool`. */
export async function pypiPackages(tool: string, specs: readonly string[]): Promise<Program> {
  const path = join(await condaPackages('python', recentInterpreter), 'python3')
  const packages = await fetchIntoCache({
    tool,
    key: ['pypi', process.arch, ...recentInterpreter, ...specs],
    fetch: (folder) => pipInstall(path, ['--target', folder, ...specs]),
    checkFetcher: () => {},
  })
  return { path, env: { ...bytecodeEnv, PYTHONPATH: packages } }
}
