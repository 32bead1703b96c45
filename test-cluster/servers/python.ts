// Provides the Python environments for testing clients/python: the oldest supported version, and a
// recent one with the tools and frameworks.

import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { compileCache } from '../../cli/testing/compile-cache.ts'
import { condaPackages } from './conda-packages.ts'
import { orSkip } from './missing-tool.ts'

export const pythonClient = join(import.meta.dirname, '../../clients/python')

const packages = {
  oldest: ['python=3.9', 'pip', 'cryptography'],
  recent: [
    ...['python=3.14', 'pip', 'flit-core=4', 'mypy=1.20', 'ruff=0.16'],
    ...['fastapi-core=0.135', 'uvicorn', 'django=6.0', 'psycopg=3.3', 'cryptography'],
    ...['opentelemetry-sdk', 'pytest=9.1', 'asgiref=3.11', 'pytest-django', 'psycopg-pool'],
    ...['hypothesis', 'freezegun', 'jsonschema'],
  ],
}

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
  which: keyof typeof packages,
): Promise<string | undefined> {
  const programs = await orSkip(t, condaPackages('python', packages[which]))
  return programs === undefined ? undefined : join(programs, 'python3')
}
