// Installs test tools from PyPI into the tool cache, for a Python from conda-forge.

import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { condaPackages } from './conda-packages.ts'
import type { Program } from './debian-packages.ts'
import { bytecodeEnv } from './python.ts'
import { fetchIntoCache } from './tool-cache.ts'

const interpreter = ['python=3.13', 'pip']
const fetchTimeoutMs = 300_000

/** Returns a Python that can import these packages. Rejects with `MissingTool`. */
export async function pypiPackages(tool: string, specs: readonly string[]): Promise<Program> {
  const path = join(await condaPackages('python', interpreter), 'python3')
  const packages = await fetchIntoCache({
    tool,
    key: ['pypi', process.arch, ...interpreter, ...specs],
    fetch: async (folder) => {
      // Python compiles the few modules that the tests import when it needs them.
      const args = ['-m', 'pip', 'install', '--quiet', '--no-compile', '--target', folder]
      await promisify(execFile)(path, [...args, ...specs], { timeout: fetchTimeoutMs })
    },
    checkFetcher: () => {},
  })
  return { path, env: { ...bytecodeEnv, PYTHONPATH: packages } }
}
