// Checks that the Go client's generated files match the API's current schema.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { generateFiles } from './generate.ts'

test('the generated files are up to date', () => {
  for (const [path, source] of generateFiles()) {
    assert.ok(readFileSync(path, 'utf8') === source, `${path} is out of date: run npm run generate`)
  }
})
