// The Pythons that test clients/python: the oldest that it supports, and a recent one with the
// tools and frameworks.  Owns: their versions.  Does not: know a program.

import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { condaPackages } from './conda-packages.ts'
import { orSkip } from './missing-tool.ts'

export const pythonClient = join(import.meta.dirname, '../../clients/python')

const packages = {
  oldest: ['python=3.9', 'pip', 'cryptography'],
  // conda-forge has no build of it for the recent one.
  pyright: ['python=3.13', 'pyright=1.1'],
  recent: [
    ...['python=3.14', 'pip', 'flit-core=4', 'mypy=1.20', 'ruff=0.16'],
    ...['fastapi-core=0.135', 'uvicorn', 'django=6.0', 'psycopg=3.3', 'cryptography'],
    ...['opentelemetry-sdk', 'pytest=9', 'pytest-django', 'psycopg-pool'],
  ],
}

/** Imports the client from its sources, and leaves no files among them. */
export const pythonEnv = { PYTHONPATH: join(pythonClient, 'src'), PYTHONDONTWRITEBYTECODE: '1' }

/**
 * The interpreter. Run tools as `-m name`: their own scripts do not survive the move into the
 * cache. Undefined: the test is skipped and has to return.
 */
export async function pythonFor(
  t: Pick<TestContext, 'skip'>,
  which: keyof typeof packages,
): Promise<string | undefined> {
  const programs = await orSkip(t, condaPackages('python', packages[which]))
  return programs === undefined ? undefined : join(programs, 'python3')
}
