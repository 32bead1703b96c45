// Tests the dashboard's CSV export. A failure means that a downloaded list runs a user's text as a
// formula, or rounds an id.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatCsv } from './csv.ts'

test('text stays text, and numbers stay numbers', () => {
  for (const [value, field] of [
    ['Zoë said "no", twice', '"Zoë said ""no"", twice"'],
    ['=1+1', `"'=1+1"`],
    [' @SUM(A1)', `"' @SUM(A1)"`],
    ['-rf', `"'-rf"`],
    ['a;=1+1\n+2', `"a;'=1+1\n'+2"`],
    ['12345678901234567890', `"'12345678901234567890"`],
    ['1e5', `"'1e5"`],
    ['order-7', '"order-7"'],
    ['2027-01-05T10:00:00Z', '"2027-01-05T10:00:00Z"'],
    [3, '3'],
    [undefined, ''],
  ] as const) {
    assert.equal(formatCsv([value], { a: (one) => one }), `\ufeff"a"\r\n${field}\r\n`)
  }
})
