// Checks that each mutant, a deliberate bug that is planted by replacing source text, still matches
// the code. A mutant that does not match tests nothing.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { mutants } from './bank.ts'
import { detectorsFor, isKnown, root } from './detectors.ts'
import { plant } from './plant.ts'
import { readRecord } from './record.ts'

// If this fails after a refactoring, update the mutant to match the new code. The rule that it
// breaks still needs a test.

for (const mutant of mutants) {
  test(`mutant ${mutant.id} matches its source file exactly once`, () => {
    const text = readFileSync(join(root, mutant.file), 'utf8')
    assert.notEqual(plant(mutant, text), text)
  })
}

test('mutants have unique ids, and change only Raft, storage, the machine or the clock quorum', () => {
  assert.equal(new Set(mutants.map(({ id }) => id)).size, mutants.length)
  for (const { file } of mutants) {
    assert.match(file, /^(raft|storage|engine\/machine)\/|^engine\/leader\/clock-quorum\.ts$/)
    assert.doesNotMatch(file, /\.test\.ts$|simulation/)
  }
})

test('every test file in noticed-by.json exists', () => {
  const gone = [...readRecord()].filter(([, detector]) => !isKnown(detector))
  assert.deepEqual(gone, [], 'give their new paths in test-cluster/search/mutants/noticed-by.json')
})

test('a search tries the recorded test, then its file, then the folder, and real processes last', () => {
  const file = 'engine/machine/apply.ts'
  const [seed, seeds, ...folder] = detectorsFor(file, 'folder', 'simulation: seed 7')
  assert.deepEqual(seed, { whole: 'simulation', part: 'seed 7' })
  assert.deepEqual(seeds, { whole: 'simulation' })
  assert.ok(folder.length > 0)
  for (const { whole } of folder) assert.match(whole, /^engine\/machine\//)
  const isReal = detectorsFor(file, 'far').map(({ whole }) => whole.endsWith('.cluster.ts'))
  assert.equal(isReal.indexOf(true), isReal.lastIndexOf(false) + 1)
})
