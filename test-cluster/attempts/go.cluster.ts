// Checks that a Go worker's attempts end as docs/reference/attempts.md specifies.

import { test } from 'node:test'
import { goPath } from './library-path.ts'
import { runTable } from './table.ts'

test('the Go worker', async (t) => {
  const path = await goPath(t)
  if (path !== undefined) await runTable(t, [path])
})
