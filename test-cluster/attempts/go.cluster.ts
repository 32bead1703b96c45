// If this breaks, an attempt of a Go worker departs from docs/reference/attempts.md.
// Covers: clients/go/ engine/api/workers/ engine/machine/attempts

import { test } from 'node:test'
import { goPath } from './library-path.ts'
import { runTable } from './table.ts'

test('the Go worker', async (t) => {
  const path = await goPath(t)
  if (path !== undefined) await runTable(t, [path])
})
