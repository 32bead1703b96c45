// The environments in which the tests run Python.

import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { bytecodeEnv } from '#test-cluster/rig/servers/python'
import { writeTestServer } from '#test-cluster/rig/servers/test-server'
import { createScratchFolder, type Place } from './programs.ts'

export const pytest = ['-m', 'pytest', '-q', '-p', 'no:cacheprovider'] as const

/** Returns a new folder, and an environment with the test kit but none of the user's settings. */
export function createPythonPlace(): Place {
  const cwd = createScratchFolder()
  const own = { PATH: process.env['PATH'], HOME: cwd, SCHEDD_TESTING_BIN: writeTestServer(cwd) }
  return { cwd, env: { ...compileCache, ...bytecodeEnv, ...own } }
}
