// Tests the list of invariants. A failure means that an invariant's name is defined twice, or is
// cited without being defined.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { readTree } from '../tidy/tree.ts'
import {
  allRules,
  citationsIn,
  formatInvariantList,
  partOf,
  parseInvariants,
} from './list-invariants.ts'

const { files } = readTree(join(import.meta.dirname, '../..'))
const rules = allRules(files)
const numbers = rules.map(({ number }) => number)

test('the list has the invariants of the files, with their owners and tests', () => {
  assert.match(
    formatInvariantList(files, 'LEASE'),
    /^LEASE-2\. .+\n +stated in engine\/.+\n +cited by /m,
  )
  for (const number of ['RAFT-1', 'HOST-1', 'STORAGE-1', 'WHEEL-1', 'LEASE-1', 'CLOCK-1']) {
    assert.ok(numbers.includes(number), `${number} is listed`)
  }
})

test('each invariant is stated once', () => {
  const repeated = rules.filter(
    ({ number }) => numbers.indexOf(number) !== numbers.lastIndexOf(number),
  )
  assert.deepEqual(
    repeated.map(({ number, owner }) => `${number} ${owner}`),
    [],
  )
})

test('each cited invariant is stated', () => {
  const parts = new Set(numbers.map(partOf))
  const dangling = files.flatMap(({ path, text }) =>
    citationsIn(text)
      .filter((number) => parts.has(partOf(number)) && !numbers.includes(number))
      .map((number) => `${number} ${path}`),
  )
  assert.deepEqual(dangling, [])
})

test('a rule is its whole sentence, and ends where it ends', () => {
  const text = [
    '// What it is.',
    '//   PART-1. The first',
    '//       goes on.',
    '//   PART-2. The second.',
    '// Not a rule PART-3.',
    "import x from 'y'",
    '//   PART-4. Not at the head.',
  ].join('\n')
  assert.deepEqual(parseInvariants({ path: 'a/b.ts', text }), [
    { number: 'PART-1', text: 'The first goes on.', owner: 'a/b.ts' },
    { number: 'PART-2', text: 'The second.', owner: 'a/b.ts' },
  ])
})
