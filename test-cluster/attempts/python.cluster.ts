// Checks that a Python worker's attempts end as docs/reference/attempts.md specifies.

import { test } from 'node:test'
import { pythonPaths } from './library-path.ts'
import { runTable } from './table.ts'

test('the Python workers', async (t) => {
  const paths = await pythonPaths(t)
  if (paths !== undefined) await runTable(t, paths)
})
