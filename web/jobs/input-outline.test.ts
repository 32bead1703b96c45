// Tests the outline in the form that runs a job. A failure means that the form proposes values that
// nobody has chosen, or breaks on an unusual schema.

import assert from 'node:assert/strict'
import { test } from 'node:test'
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

test('a schema that is missing or malformed has no outline', () => {
  for (const text of [undefined, '{', 'null', '{"enum": 1}', '{"properties": {}, "required": 1}']) {
    assert.equal(outlineInput(text), '')
  }
})
