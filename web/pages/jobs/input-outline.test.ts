// Tests the outline and the check in the form that runs a job. A failure means that the form
// proposes values that nobody has chosen, refuses a valid input, or breaks on an unusual schema.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findInputProblems } from './input-check.ts'
import { outlineInput } from './input-outline.ts'

test('an outline has the required fields, with gaps that are not JSON', () => {
  const schema = {
    properties: {
      plan: { enum: ['free', 'paid'] },
      note: { type: 'string' },
      card: { properties: { cents: { type: ['integer', 'null'] } }, required: ['cents'] },
      retries: { type: 'integer', default: 3 },
      extra: true,
    },
    required: ['plan', 'card', 'retries', 'extra'],
  }
  assert.deepEqual(outlineInput(JSON.stringify(schema)).split('\n'), [
    '{',
    '  "plan": <"free" or "paid">,',
    '  "card": {',
    '    "cents": <integer or null>',
    '  },',
    '  "retries": 3,',
    '  "extra": <value>',
    '}',
  ])
})

test('the check names the wrong fields, and passes what a worker may accept', () => {
  const properties = {
    order: { type: 'integer' },
    customer: { type: ['integer', 'null'] },
    at: { type: 'string', format: 'date-time' },
    format: { type: 'string', pattern: String.raw`^\p{L}+$` },
  }
  const check = (input: string, required = ['order']) =>
    findInputProblems(JSON.stringify({ type: 'object', properties, required }), input)
  assert.deepEqual(check('{"format": 1}'), [
    'order: is required',
    'format: expected string, received number',
  ])
  assert.deepEqual(check(''), ['the job needs an input'])
  assert.deepEqual([check('', []), check('null', [])], [[], []])
  assert.deepEqual(check('{"order": 9007199254740993, "customer": 9007199254740993}'), [])
  assert.deepEqual(check('{"order": 7, "at": "2030-01-01T00:00:00", "format": "é", "x": 1}'), [])
  const currency = JSON.stringify({ type: 'string', pattern: '^[a-z]{3}$', maxLength: 3 })
  const counts = ['"EUR"', '" eur "', '"euro"'].map(
    (one) => findInputProblems(currency, one)?.length,
  )
  assert.deepEqual(counts, [0, 0, 1])
  assert.equal(findInputProblems('{"not": {"type": "string"}}', '1'), undefined)
})

test('a schema that is missing or malformed has no outline', () => {
  for (const text of [undefined, '{', 'null', '{"enum": 1}', '{"properties": {}, "required": 1}']) {
    assert.equal(outlineInput(text), '')
  }
})
