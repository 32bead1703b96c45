// Compares the table of methods with the schema. A failure means that a write escapes the audit log
// or a cutover, or that a bulk call accepts a filter that has come out empty.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { internalRoot, loadSchedV1 } from '#proto'
import { propertiesOf } from './method-table.ts'

test('the table and the schema agree on which methods stream, write and change by a filter', () => {
  for (const [name, method] of Object.values(loadSchedV1()).flatMap((all) => Object.entries(all))) {
    const { effect, writes, rule } = propertiesOf(method.path.replace('/sched.v1.', ''))
    assert.equal(effect === 'stream', method.responseStream, name)
    if (method.responseStream) continue
    assert.equal(writes, method.options.idempotency_level !== 'NO_SIDE_EFFECTS', name)
    const { fields } = internalRoot().lookupType(`sched.v1.${name}Request`)
    assert.equal(effect === 'bulkChange', writes && 'filter' in fields, name)
    if (writes) assert.notEqual(rule.role, 'ROLE_VIEWER', name)
  }
})
