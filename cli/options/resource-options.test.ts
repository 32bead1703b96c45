// Tests the options that name a file. A failure means that a credential is stored without the
// certificate that its user gave.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readDefinition } from './resource-options.ts'

test('a PEM option reads a file, and never the standard input', async () => {
  const read = (ca: string) => readDefinition('Credential', { ca })
  assert.match(JSON.stringify((await read(import.meta.filename)).message), /caPem":"\/\/ Tests/)
  await assert.rejects(read('-'), /--ca: - cannot be read/)
})
