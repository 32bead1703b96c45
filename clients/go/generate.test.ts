// If this fails, the Go client lacks a field of the API, or describes one as it no longer is.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { modelsPath, modelsSource } from './generate.ts'

test('models.go is what the proto files say', () => {
  const isCurrent = readFileSync(modelsPath, 'utf8') === modelsSource()
  assert.ok(isCurrent, 'clients/go/schedd/models.go is out of date: run npm run generate')
})
