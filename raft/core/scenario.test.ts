// Runs the scenarios in testdata/ against the Raft core and compares the output.

import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { playArithmetic } from './testing/scenario-arithmetic.ts'
import { playScenario } from './testing/scenario-player.ts'

// A failure prints a diff of the replicas' behaviour. `REWRITE=1` accepts the new output; use it
// only if you understand the cause.

const folder = join(import.meta.dirname, 'testdata')
const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort()

for (const name of names) {
  if (!name.endsWith('.txt')) continue
  test(`scenario ${name} plays as written`, () => {
    const path = join(folder, name)
    const written = readFileSync(path, 'utf8')
    const played = name.startsWith('arithmetic/') ? playArithmetic(written) : playScenario(written)
    if (process.env['REWRITE'] === '1') writeFileSync(path, played)
    else assert.equal(played, written)
  })
}

test('every scenario begins with what it is about', () => {
  // A reader needs the opening comment to understand the steps.
  const silent = names.filter((name) => {
    return name.endsWith('.txt') && !readFileSync(join(folder, name), 'utf8').startsWith('# ')
  })
  assert.deepEqual(silent, [])
})
