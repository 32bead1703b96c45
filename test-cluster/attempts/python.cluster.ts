// If this breaks, an attempt of a Python worker departs from docs/reference/attempts.md.
// Covers: clients/python/ engine/api/workers/ engine/machine/attempts

import { join } from 'node:path'
import { test } from 'node:test'
import { pythonClient, pythonEnv as env, pythonFor } from '../servers/python.ts'
import { libraryPath } from './library-path.ts'
import { runTable } from './table.ts'

const driver = join(pythonClient, 'tests/conformance_driver.py')

test('the Python workers', async (t) => {
  const [oldest, recent] = await Promise.all([pythonFor(t, 'oldest'), pythonFor(t, 'recent')])
  if (oldest === undefined || recent === undefined) return
  await runTable(t, [
    libraryPath(t, 'blocking', { command: oldest, args: [driver, 'blocking'], env }),
    libraryPath(t, 'asyncio', { command: recent, args: [driver, 'asyncio'], env }),
  ])
})
