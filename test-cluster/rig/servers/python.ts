// Provides the Python environments for testing clients/python: the oldest supported version, and a
// recent one with the tools and frameworks.

import { execFile } from 'node:child_process'
import { cp } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { condaPackages } from './conda-packages.ts'
import { orSkip } from './missing-tool.ts'
import { fetchIntoCache } from './tool-cache.ts'

export const pythonClient = join(import.meta.dirname, '../../../clients/python')

const oldestPackages = ['python=3.9', 'pip', 'cryptography']
export const recentInterpreter: readonly string[] = ['python=3.15', 'pip']
/** These come from PyPI, which has builds for a new Python long before conda-forge does. */
const recentLibraries = [
  ...['flit-core==4.2.0', 'mypy==2.5.0', 'ruff==0.17.9'],
  ...['fastapi==0.171.0', 'uvicorn==0.59.1', 'django==6.1.4', 'asgiref==3.14.1'],
  ...['psycopg[binary]==3.3.11', 'psycopg-pool==3.3.4', 'cryptography==51.0.1'],
  ...['opentelemetry-sdk==1.46.2', 'pytest==9.2.0', 'pytest-django==4.14.0'],
  ...['hypothesis==6.179.0', 'freezegun==1.5.5', 'jsonschema==4.26.0'],
]
const installTimeoutMs = 300_000

/** Makes Python keep its bytecode beside Node's compile cache, and not beside the sources. */
export const bytecodeEnv = {
  PYTHONPYCACHEPREFIX: join(compileCache.NODE_COMPILE_CACHE, 'python'),
  PYTHONDONTWRITEBYTECODE: '',
}

/** Makes Python import the client from its sources. */
export const pythonEnv = { ...bytecodeEnv, PYTHONPATH: join(pythonClient, 'src') }

/**
 * Returns the interpreter's path, or skips the test and returns undefined. Run tools with `-m
 * name`, because their scripts break when the environment moves into the cache.
 */
export async function pythonFor(
  t: Pick<TestContext, 'skip'>,
  which: 'oldest' | 'recent',
): Promise<string | undefined> {
  const fetched = which === 'oldest' ? condaPackages('python', oldestPackages) : fetchRecent()
  const programs = await orSkip(t, fetched)
  return programs === undefined ? undefined : join(programs, 'python3')
}

export async function pipInstall(python: string, args: readonly string[]): Promise<void> {
  // Python compiles the few modules that the tests import when it needs them.
  const install = ['-m', 'pip', 'install', '--quiet', '--no-compile']
  await promisify(execFile)(python, [...install, ...args], { timeout: installTimeoutMs })
}

/**
 * Installs the libraries into a copy of the interpreter, and returns the folder with its programs.
 * A virtual environment would lose them when a test starts Python through a link in another folder.
 */
async function fetchRecent(): Promise<string> {
  const interpreter = dirname(await condaPackages('python', recentInterpreter))
  const prefix = await fetchIntoCache({
    tool: 'python-libraries',
    key: ['pypi', process.arch, ...recentInterpreter, ...recentLibraries],
    fetch: async (folder) => {
      await cp(interpreter, folder, { recursive: true, verbatimSymlinks: true })
      await pipInstall(join(folder, 'bin/python3'), recentLibraries)
    },
    checkFetcher: () => {},
  })
  return join(prefix, 'bin')
}
