// Checks which options a node adds for V8 and glibc. A failure means that it overrides the
// operator's own, or restarts itself for ever.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildTuningVariables, makeMallocFrugal } from './malloc-tuning.ts'
import { listHeapOptions } from './memory-options.ts'

const plan = { oldSpaceBytesMax: 192 << 20, semiSpaceBytesMax: 4 << 20, isFrugal: true }
const [old, young] = ['--max-old-space-size=192', '--max-semi-space-size=4']
const listFor = (given: string) => listHeapOptions(plan, given, 2 ** 32)

test('a node adds only the sizes that nobody has given', () => {
  assert.deepEqual(listFor('--trace-gc'), [old, young])
  assert.deepEqual(listFor(`${old} ${young}`), [])
  assert.deepEqual(listFor('--max_old_space_size=900'), [young])
  assert.deepEqual(listFor('--max-old-space-size-percentage=50'), [young])
  assert.deepEqual(listFor('--max-semi-space-size=32'), [old])
  assert.deepEqual(listFor('--max-heap-size=900'), [])
})

test("only the setting raises V8's own limit", () => {
  assert.deepEqual(listHeapOptions(plan, '', 100 << 20), [old, young])
  const shared = { ...plan, semiSpaceBytesMax: Infinity }
  assert.deepEqual(listHeapOptions(shared, '', 100 << 20), [])
  assert.deepEqual(listHeapOptions(shared, '', 2 ** 32), [old])
})

test("a small node changes its own tunables once, and never the operator's", () => {
  const frugal = makeMallocFrugal({ ...buildTuningVariables(), OTHER: 'kept' }) ?? {}
  assert.match(frugal['GLIBC_TUNABLES'] ?? '', /^glibc.malloc.mmap_threshold=\d+:[\w.]+=\d+$/)
  assert.equal(frugal['OTHER'], 'kept')
  for (const env of [frugal, {}, { GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1' }]) {
    assert.equal(makeMallocFrugal(env), undefined)
  }
})
