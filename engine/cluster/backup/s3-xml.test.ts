// Tests the reader for S3's XML. A failure means that a listing loses names, or that an unusual
// response causes an exception.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { findElements, escapeXml, readElementText } from './s3-xml.ts'

test('any texts come back from their elements', async () => {
  const property = fc.property(fc.array(fc.string()), (texts) => {
    const xml = texts.map((text) => `<C><Keys/><Key>${escapeXml(text)}</Key></C>`).join('\n')
    assert.deepEqual(
      findElements(xml, 'C').map((one) => readElementText(one, 'Key')),
      texts,
    )
  })
  await fc.assert(property, { numRuns: 500 })
  assert.equal(readElementText('<E>&quot;&#34;&#x22;&#034;&amp;lt;</E>', 'E'), '""""&lt;')
})

test('no answer makes the reader throw', async () => {
  const piece = fc.constantFrom('<K>', '</K>', '<', '&', '&#', '&#x', '9999999;', 'fffff', ';', 'a')
  const property = fc.property(fc.array(piece, { maxLength: 30 }), (pieces) => {
    const xml = `<K>${pieces.join('')}</K>`
    assert.ok(readElementText(xml, 'K').length < xml.length)
  })
  await fc.assert(property, { numRuns: 3_000 })
})
