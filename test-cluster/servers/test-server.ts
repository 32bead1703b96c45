// Provides the test kit's server to the tests of the Python and Go clients.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Writes a program `schedd-testing` that runs this checkout's test kit, and returns its path. */
export function writeTestServer(folder: string): string {
  const program = join(folder, 'schedd-testing')
  const testkit = join(import.meta.dirname, '../../testkit/main.ts')
  const script = `#!/bin/sh\nexec '${process.execPath}' '${testkit}' "$@"\n`
  writeFileSync(program, script, { mode: 0o755 })
  return program
}
