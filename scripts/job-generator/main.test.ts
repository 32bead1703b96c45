// Tests that the generated job options are up to date. A failure means that jobs in TypeScript lack
// an option that jobs in the other languages have.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { readSchema } from '../sdk-generator/model.ts'
import { generateJobOptions, outputPath } from './main.ts'

test('the generated options of jobs are up to date', () => {
  const isCurrent = readFileSync(outputPath, 'utf8') === generateJobOptions(readSchema())
  assert.ok(isCurrent, `${outputPath} is stale: run "npm run generate"`)
})
