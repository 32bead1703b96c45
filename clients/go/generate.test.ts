// If this fails, the Go client lacks a field of the API, or describes one as it no longer is.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { generateFiles } from './generate.ts'

test('the generated files are up to date', () => {
  for (const [path, source] of generateFiles()) {
    assert.ok(readFileSync(path, 'utf8') === source, `${path} is out of date: run npm run generate`)
  }
})
