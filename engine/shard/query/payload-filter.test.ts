// Tests conditions on payloads. A failure means that a search misses a customer's tasks, or that a
// bulk change reaches another customer's.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { matchesPayload } from './payload-filter.ts'

test('a field matches only its whole value, at its own path', () => {
  const cases = [
    ['{"user":{"id":42}}', 'user.id', '42', true],
    ['{"user":{"id":"42"}}', 'user.id', '42', true],
    ['{"user.id":42}', 'user.id', '42', true],
    ['{"user":{"id":421},"id":42}', 'user.id', '42', false],
    ['{"user":{"id":42}}', 'user', '42', false],
    ['{"id":9007199254740993}', 'id', '9007199254740993', true],
    ['{"id":9007199254740993,"x":9007199254740992}', 'id', '9007199254740992', false],
    ['[{"to":["a"]},{"to":["b","c"]}]', 'to', 'c', true],
    ['{"name":"M\\u00fcller"}', 'name', 'Müller', true],
    ['{"items":[{"sku":"a"},{"sku":"b"}]}', 'items.1.sku', 'b', true],
    ['{"items":[{"sku":"a"},{"sku":"b"}]}', 'items.0.sku', 'b', false],
    ['{"years":[{"2026":"paid"}]}', 'years.2026', 'paid', true],
    ['[[{"2026":"paid"}]]', '2026', 'paid', true],
    ['[[1,2],[3,4]]', '1.0', '3', true],
    ['[[1,2],[3,4]]', '0', '3', false],
    ['{"name":"Acme"}', 'name', 'acme', false],
    ['{"paid":null}', 'paid', 'null', true],
    ['{"other":null}', 'paid', 'null', false],
    ['id=42', 'id', '42', false],
    [`${'['.repeat(100_000)}42${']'.repeat(100_000)}`, 'id', '42', false],
  ] as const
  for (const [text, path, value, expected] of cases) {
    const filter = { contains: '', fields: [{ path, value }] }
    assert.equal(matchesPayload(filter, Buffer.from(text)), expected, text.slice(0, 60))
  }
})

test('a text is found in any case, behind escapes and among binary data', () => {
  const has = (contains: string, payload: string): boolean =>
    matchesPayload({ contains, fields: [] }, Buffer.from(payload, 'latin1'))
  assert.ok(has('müller & co', '"M\\u00fcller \\u0026 Co"'))
  assert.ok(has('c:\\new', 'C:\\new'))
  assert.ok(has('acme', '\xff\x00ACME\xc3'))
  assert.ok(!has('acme', 'acne'))
})
