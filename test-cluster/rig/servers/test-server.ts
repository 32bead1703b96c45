// Provides the test kit's server to the tests of the Python and Go clients.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bundleTestKit } from '../../../scripts/test-runner/program-bundle.ts'
import { thriftyFlags } from '../../../scripts/test-runner/test-process.ts'

const testkit = await bundleTestKit()
/** The server ends before its optimized code would repay the work of compiling it. */
const flags = [...thriftyFlags, '--no-opt'].join(' ')

/** Writes a program `schedd-testing` that runs this checkout's test kit, and returns its path. */
export function writeTestServer(folder: string): string {
  const program = join(folder, 'schedd-testing')
  const script = `#!/bin/sh\nexec '${process.execPath}' ${flags} '${testkit}' "$@"\n`
  writeFileSync(program, script, { mode: 0o755 })
  return program
}
