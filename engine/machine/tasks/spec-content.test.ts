// A failure means that the state machine overlooks new content, or throws on a damaged spec.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { anyDefinition } from '../testing/plain-definition.ts'
import { hasSameContent } from './spec-content.ts'

const define = (bytes: Iterable<number>) => ({ ...anyDefinition, spec: Uint8Array.from(bytes) })

test('only the target, the payload and the media type are content', () => {
  // A priority, and then fields of 200 bytes, whose length takes two bytes.
  const build = (changed: number) =>
    define([
      9 * 8,
      changed,
      ...[4, 5, 6, 10, 11].flatMap((field) => [
        field * 8 + 2,
        200,
        1,
        ...new Uint8Array(200).fill(Number(field === changed), 199),
      ]),
    ])
  const differing = [4, 5, 6, 9, 10, 11].filter((field) => !hasSameContent(build(0), build(field)))
  assert.deepEqual(differing, [4, 5, 6])
})

test('any bytes have the content of their copy', async () => {
  const bytes = fc.uint8Array({ maxLength: 400, size: 'max' })
  await fc.assert(fc.property(bytes, (spec) => hasSameContent(define(spec), define(spec))))
})
