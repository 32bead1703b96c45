// Values of `header` credentials in the audit log: older versions wrote them down.
// Owns: taking them out of a record.  Does not: find the records (audit-log.ts).

import type { AuditRecord } from './audit-log.ts'

/** What stands there instead: whoever could read the log may know the value. */
export const removedValue = '(removed: it could be read here; rotate this credential)'

interface Change {
  readonly credential?: { readonly header?: { readonly value?: string } }
}

/** The same record if there is nothing to take out. */
export function withoutHeaderValue(record: AuditRecord): AuditRecord {
  const { method, change } = record
  if (!method.endsWith('Credential') || !change.includes('"header"')) return record
  const told = JSON.parse(change) as Change
  const { credential } = told
  const value = credential?.header?.value ?? ''
  if (value === '' || value === removedValue) return record
  const header = { ...credential?.header, value: removedValue }
  return { ...record, change: JSON.stringify({ ...told, credential: { ...credential, header } }) }
}
