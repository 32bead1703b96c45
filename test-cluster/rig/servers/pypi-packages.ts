// Installs test tools from PyPI into the tool cache.

import type { Program } from './debian-packages.ts'
import { bytecodeEnv, findPython, pipInstall } from './python.ts'
import { fetchIntoCache } from './tool-cache.ts'

/** Returns a Python that can import these packages. Rejects with `MissingTool`. */
export async function pypiPackages(tool: string, specs: readonly string[]): Promise<Program> {
  const path = await findPython()
  const packages = await fetchIntoCache({
    tool,
    key: ['pypi', process.arch, path, ...specs],
    fetch: (folder) => pipInstall(path, ['--target', folder, ...specs]),
    checkFetcher: () => {},
  })
  return { path, env: { ...bytecodeEnv, PYTHONPATH: packages } }
}
