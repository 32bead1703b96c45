// Tests which fields of a message count as set. A failure means that a field that a caller has set
// may be taken for unset, and not be stored.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import * as fc from '#fast-check'
import { fieldsExcept, mutableFields } from './field-set.ts'
import { apiCodec, messageType } from './schema.ts'
import { messageArbitrary } from './testing/random-messages.ts'

test('a field counts as set exactly if it is not what an empty message decodes to', async () => {
  // Between them, they have each kind of field.
  for (const name of ['TaskOverrides', 'RetryPolicy', 'DeadLetterPolicy'] as const) {
    const type = messageType(name)
    const { decode, encode } = apiCodec(name)
    const names = Object.keys(type.fields) as never[]
    for (const field of names) {
      const others = names.filter((other) => other !== field)
      const { isAnySet, pick } = fieldsExcept(name, others)
      const unset = pick(decode(new Uint8Array(0)))
      assert.equal(isAnySet(unset) || isAnySet({}), false, `${name}.${String(field)}`)
      const agrees = (given: object): void => {
        const message = decode(encode(given))
        assert.equal(isAnySet(message), !isDeepStrictEqual(pick(message), unset), field)
      }
      await fc.assert(fc.property(messageArbitrary(type), agrees), { numRuns: 8 })
    }
  }
  assert.equal(fieldsExcept('TaskOverrides', []).isAnySet({ priority: 0 }), true)
})

test("names, etags, input and the server's fields are not mutable", () => {
  const fields = ['description', 'days', 'annualDays', 'weekdays', 'icsUrl', 'icsOnly', 'icsExcept']
  assert.deepEqual(mutableFields('Calendar'), fields)
})
