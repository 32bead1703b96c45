// What becomes of grants when their namespace goes: who comes after it must not inherit them.

import type { ResourceReader } from '#engine/catalog/resource-store'
import type { ResourceChange } from '#engine/catalog/resource-table'
import { decodeKey, decodeSubject, encodeKey, encodeSubject } from './access-records.ts'
import type { Grant } from './roles.ts'

export function grantRemovals(table: ResourceReader, namespace: string): ResourceChange[] {
  const left = (grants: readonly Grant[]): Grant[] =>
    grants.filter((grant) => grant.namespace !== namespace)
  const changes: ResourceChange[] = []
  for (const { key, version: expected, value } of table.list('apiKey')) {
    const stored = decodeKey(value)
    const { shown } = stored
    const grants = left(shown.grants)
    if (grants.length === shown.grants.length) continue
    // Without any it stays, and may do nothing: its owner finds out why.
    changes.push({
      kind: 'apiKey',
      key,
      expected,
      value: encodeKey({ ...stored, shown: { ...shown, grants } }),
    })
  }
  for (const { key, version: expected, value } of table.list('subject')) {
    const subject = decodeSubject(value)
    const grants = left(subject.grants)
    if (grants.length === subject.grants.length) continue
    const kept = grants.length === 0 ? undefined : encodeSubject({ ...subject, grants })
    changes.push({ kind: 'subject', key, expected, value: kept })
  }
  return changes
}
