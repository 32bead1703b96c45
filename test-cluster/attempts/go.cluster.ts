// If this breaks, an attempt of a Go worker departs from docs/reference/attempts.md.
// Covers: clients/go/ engine/api/workers/ engine/machine/attempts

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { goFor } from '../servers/go.ts'
import { libraryPath } from './library-path.ts'
import { runTable } from './table.ts'

test('the Go worker', async (t) => {
  const go = await goFor(t)
  if (go === undefined) return
  const scratch = mkdtempSync(join(tmpdir(), 'schedd-go-'))
  t.after(() => rmSync(scratch, { recursive: true }))
  const command = join(scratch, 'driver')
  const module = join(import.meta.dirname, '../../clients/go')
  await go.run(`go build -o '${command}' ./internal/driver`, module)
  // A data race ends the driver, and with it the rows.
  const env = { ...go.env, GORACE: 'halt_on_error=1' }
  await runTable(t, [libraryPath(t, 'Go', { command, env })])
})
