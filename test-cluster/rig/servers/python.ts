// Provides Python for the tests, and an environment with the tools and frameworks that the tests of
// clients/python need.

import { execFile } from 'node:child_process'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { condaPackages } from './conda-packages.ts'
import { findInstalled } from './installed.ts'
import { orSkip } from './missing-tool.ts'
import { fetchIntoCache } from './tool-cache.ts'

export const pythonClient = join(import.meta.dirname, '../../../clients/python')

const pythonVersion = '3.15'
/** These come from PyPI, which has builds for a new Python long before conda-forge does. */
const libraries = [
  ...['flit-core==4.2.0', 'mypy==2.5.0', 'ruff==0.17.9'],
  ...['fastapi==0.172.0', 'uvicorn==0.59.1', 'django==6.1.4', 'asgiref==3.14.1'],
  ...['psycopg[binary]==3.3.11', 'psycopg-pool==3.3.4', 'cryptography==51.0.1'],
  ...['opentelemetry-sdk==1.46.2', 'pytest==9.2.0', 'pytest-django==4.14.0'],
  ...['hypothesis==6.187.2', 'freezegun==1.5.5', 'jsonschema==4.26.0'],
  // conda-forge's Python looks for time zones where it was unpacked, not where the cache keeps it.
  'tzdata==2026.6',
]
const installTimeoutMs = 300_000

/** Makes Python keep its bytecode beside Node's compile cache, and not beside the sources. */
export const bytecodeEnv = {
  PYTHONPYCACHEPREFIX: join(compileCache.NODE_COMPILE_CACHE, 'python'),
  PYTHONDONTWRITEBYTECODE: '',
}

/** Makes Python import the client from its sources. */
export const pythonEnv = { ...bytecodeEnv, PYTHONPATH: join(pythonClient, 'src') }

/** Returns the Python on PATH if it is new enough, or else conda-forge's. Rejects with `MissingTool`. */
export async function findPython(): Promise<string> {
  const own = findInstalled('python3', { versionMin: pythonVersion })
  if (own === undefined) {
    return join(await condaPackages('python', [`python=${pythonVersion}`, 'pip']), 'python3')
  }
  // A shim, such as pyenv's, would choose another version in a test's folder or environment.
  const print = 'import os, sys; print(os.path.realpath(sys.executable))'
  return (await promisify(execFile)(own, ['-c', print])).stdout.trim()
}

/**
 * Returns the interpreter of a virtual environment with the libraries, or skips the test and returns
 * undefined. Run tools with `-m name`, because their scripts break when the environment moves into
 * the cache.
 */
export async function pythonFor(t: Pick<TestContext, 'skip'>): Promise<string | undefined> {
  return await orSkip(t, fetchEnvironment())
}

export async function pipInstall(python: string, args: readonly string[]): Promise<void> {
  // Python compiles the few modules that the tests import when it needs them.
  const install = ['-m', 'pip', 'install', '--quiet', '--no-compile']
  await promisify(execFile)(python, [...install, ...args], { timeout: installTimeoutMs })
}

async function fetchEnvironment(): Promise<string> {
  const python = await findPython()
  const prefix = await fetchIntoCache({
    tool: 'python-libraries',
    key: ['pypi', process.arch, python, ...libraries],
    fetch: async (folder) => {
      await promisify(execFile)(python, ['-m', 'venv', folder], { timeout: installTimeoutMs })
      await pipInstall(join(folder, 'bin/python3'), libraries)
    },
    checkFetcher: () => {},
  })
  return join(prefix, 'bin/python3')
}
