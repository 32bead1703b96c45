// The environments in which the tests run Python.

import { join } from 'node:path'
import { compileCache } from '../../cli/testing/compile-cache.ts'
import { pythonClient, writeTestServer } from '../servers/python.ts'
import { buildCache, createScratchFolder, type Place } from './programs.ts'

/** Without cached bytecode, compiling the client would be most of each process's work. */
const bytecodeEnv = { PYTHONPYCACHEPREFIX: join(buildCache, 'python'), PYTHONDONTWRITEBYTECODE: '' }

/** Makes Python import the client from its sources. */
export const clientEnv = { ...bytecodeEnv, PYTHONPATH: join(pythonClient, 'src') }

export const pytest = ['-m', 'pytest', '-q', '-p', 'no:cacheprovider'] as const

/** Returns a new folder, and an environment with the test kit but none of the user's settings. */
export function createPythonPlace(): Place {
  const cwd = createScratchFolder()
  const own = { PATH: process.env['PATH'], HOME: cwd, SCHEDD_TESTING_BIN: writeTestServer(cwd) }
  return { cwd, env: { ...compileCache, ...bytecodeEnv, ...own } }
}
