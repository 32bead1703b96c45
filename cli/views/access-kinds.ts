// Table columns and detail views of API keys and subjects, and the syntax of role grants.

import { UsageError } from '../process/failure.ts'
import { text } from './task-kinds.ts'
import type { Json, Kind, MessageKind } from '../output/output.ts'

const roles = ['viewer', 'editor', 'admin', 'operator', 'worker'] as const

/**
 * Parses a grant such as `shop=editor`. A bare role, such as `editor`, applies to all namespaces.
 */
export function parseGrant(written: string) {
  const [role = '', namespace = ''] = written.split('=').toReversed()
  const known = roles.find((one) => one === role)
  const isWhole = written.split('=').length <= 2 && !written.startsWith('=')
  if (known !== undefined && isWhole) {
    return { namespace, role: `ROLE_${known.toUpperCase() as Uppercase<typeof known>}` as const }
  }
  throw new UsageError(
    `--grant: "${written}" is not a role`,
    `roles are ${roles.join(', ')}`,
    'write for example --grant shop=editor, or --grant viewer for all namespaces',
  )
}

const formatGrants = (item: Json): string => {
  const { grants } = item as { readonly grants?: readonly Json[] }
  const written = (grants ?? []).map((grant) => {
    const role = text(grant['role']).replace('ROLE_', '').toLowerCase()
    return grant['namespace'] ? `${text(grant['namespace'])}=${role}` : role
  })
  return written.join(', ')
}

export const apiKeyKind: MessageKind = {
  message: 'ApiKey',
  name: 'key',
  plural: 'keys',
  idField: 'apiKeyId',
  columns: [
    { header: 'KEY', cell: (key) => text(key['apiKeyId']) },
    { header: 'ROLES', cell: formatGrants },
    { header: 'DESCRIPTION', cell: (key) => text(key['description']) },
    { header: 'EXPIRES', cell: (key, show) => show.time(key['expireTime']) },
    { header: 'LAST USED', cell: (key, show) => show.time(key['lastUsedTime']) },
  ],
  details: (key, show) => [
    ['key', text(key['apiKeyId'])],
    ['roles', formatGrants(key)],
    ['description', text(key['description'])],
    ['expires', show.time(key['expireTime'])],
    ['last used', show.time(key['lastUsedTime'])],
    ['created', show.time(key['createTime'])],
    ['by', text(key['createdBy'])],
  ],
}

/** Defines the view of an identity that has roles and no other fields. */
function defineIdentityKind(name: string, idField: string, label: string): Kind {
  return {
    name,
    plural: `${name}s`,
    idField,
    columns: [
      { header: label.toUpperCase(), cell: (item) => text(item[idField]) },
      { header: 'ROLES', cell: formatGrants },
    ],
    details: (item) => [
      [label, text(item[idField])],
      ['roles', formatGrants(item)],
    ],
  }
}

export const subjectKind: MessageKind = {
  ...defineIdentityKind('subject', 'subject', 'subject'),
  message: 'SubjectGrants',
}
export const callerKind: MessageKind = {
  ...defineIdentityKind('caller', 'actor', 'who'),
  message: 'GetCallerResponse',
}
