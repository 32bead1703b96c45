// Finds the namespace of an audit record, which decides whose admins may read it.

import { decodeOperation } from '#engine/catalog/operation-record'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { decodeKey, subjectCodec } from '../access/access-records.ts'
import { findRequestNamespaces } from '../access/request-scope.ts'
import { propertiesOf } from '../request/method-table.ts'
import type { Grant } from '../request/context.ts'

interface RequestIdentifiers {
  readonly operationId?: string
  readonly apiKeyId?: string
  readonly apiKey?: { readonly apiKeyId: string; readonly grants: readonly Grant[] } | null
  readonly subject?: string
  readonly grants?: readonly Grant[]
}

/**
 * Returns the namespace that a call concerns. Returns '' if it concerns the cluster or several
 * namespaces, and undefined if this node does not know the resource.
 */
export function findAuditScope(
  path: string,
  request: object,
  table: ResourceReader | undefined,
): string | undefined {
  const [service = ''] = path.split('/')
  if (service === 'AccessService') return findGrantsScope(request, table)
  const { operationId } = request as RequestIdentifiers
  if (service === 'OperationService' && operationId) {
    const record = table?.get('operation', operationId)
    return record === undefined ? undefined : decodeOperation(record.value).request.namespace
  }
  if (propertiesOf(path).rule.of === 'cluster' && service !== 'NamespaceService') return ''
  return pickSoleNamespace(findRequestNamespaces(path, request))
}

/**
 * Finds the namespace of a change to a key or subject, from both its new and its previous grants.
 */
function findGrantsScope(request: object, table: ResourceReader | undefined): string | undefined {
  const { apiKey, apiKeyId = apiKey?.apiKeyId, subject, grants } = request as RequestIdentifiers
  const given = apiKey?.grants ?? grants ?? []
  const key = apiKeyId ? table?.get('apiKey', apiKeyId) : undefined
  const before = subject ? table?.get('subject', subject) : undefined
  const had = [
    ...(key === undefined ? [] : decodeKey(key.value).shown.grants),
    // A subject (a user or a certificate's name) can have grants in several namespaces, and a call
    // replaces only those that its caller administers. So a call that sets grants is filed under
    // their namespace alone. A call that only revokes has an empty list, which names no namespace,
    // so the subject's previous grants supply it.
    ...(before === undefined || given.length > 0 ? [] : subjectCodec.decode(before.value).grants),
  ]
  const all = new Set([...given, ...had].map(({ namespace }) => namespace))
  return all.size === 0 ? undefined : pickSoleNamespace(all)
}

function pickSoleNamespace(namespaces: ReadonlySet<string>): string {
  const [first = ''] = namespaces
  return namespaces.size === 1 ? first : ''
}
