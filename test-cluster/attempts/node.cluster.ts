// If this breaks, an attempt of a Node worker departs from docs/reference/attempts.md.
// Covers: sdk/worker engine/api/workers/ engine/machine/attempts

import { join } from 'node:path'
import { test } from 'node:test'
import { libraryPath } from './library-path.ts'
import { runTable } from './table.ts'

test('the Node worker', (t) => {
  const driver = join(import.meta.dirname, '../../clients/conformance/typescript-driver.ts')
  return runTable(t, [libraryPath(t, 'Node', { command: process.execPath, args: [driver] })])
})
