// Checks that the reference page shows the limits that the code enforces.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resourceLimits } from '#engine/catalog/resource-table'
import { fillInLimits } from './list-limits.ts'

test('a number read from a source file is the one that the code uses', () => {
  const { tableBytesMax, queuesMax } = resourceLimits
  assert.equal(
    fillInLimits('{catalog/resource-table#tableBytesMax}, {catalog/resource-table#queuesMax}'),
    `${tableBytesMax / 2 ** 20} MiB, ${queuesMax.toLocaleString('en-US')}`,
  )
})

test('a value is shown in the largest unit that divides it', () => {
  const text = '{minBackoffMsMin}; {schedule/spec#everyMaxMs}; {pageBytesMax}; {keyBytesMax}'
  assert.equal(fillInLimits(text), '100 ms; 366 d; 2,560 KiB; 128 bytes')
})

test('a limit that was renamed is an error, not a gap', () => {
  assert.throws(() => fillInLimits('{gone}'), /no limit \{gone\}/)
  assert.throws(() => fillInLimits('{machine/limits#gone}'), /no limit/)
})
