// The namespace that a change is in, for whoever may read of it there.
// Owns: finding it, also where a request has only the id of what it changes.  Does not: say who may
// read (access/).

import { decodeOperation } from '#engine/catalog/operation-record'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { decodeKey, decodeSubject } from '../access/access-records.ts'
import { namespacesIn } from '../access/request-scope.ts'
import { type Grant, ruleOf } from '../access/roles.ts'

interface Named {
  readonly operationId?: string
  readonly apiKeyId?: string
  readonly apiKey?: { readonly apiKeyId: string; readonly grants: readonly Grant[] } | null
  readonly subject?: string
  readonly grants?: readonly Grant[]
}

/** '' : the whole cluster, or several namespaces. Undefined: what it names is not known here. */
export function scopeOf(
  path: string,
  request: object,
  table: ResourceReader | undefined,
): string | undefined {
  const [service = ''] = path.split('/')
  if (service === 'AccessService') return scopeOfGrants(request, table)
  const { operationId } = request as Named
  if (service === 'OperationService' && operationId) {
    const record = table?.get('operation', operationId)
    return record === undefined ? undefined : decodeOperation(record.value).request.namespace
  }
  if (ruleOf(path).of === 'cluster' && service !== 'NamespaceService') return ''
  return theOne(namespacesIn(path, request))
}

/** Where they count, those that there were included. */
function scopeOfGrants(request: object, table: ResourceReader | undefined): string | undefined {
  const { apiKey, apiKeyId = apiKey?.apiKeyId, subject, grants } = request as Named
  const given = apiKey?.grants ?? grants ?? []
  const key = apiKeyId ? table?.get('apiKey', apiKeyId) : undefined
  const before = subject ? table?.get('subject', subject) : undefined
  const had = [
    ...(key === undefined ? [] : decodeKey(key.value).shown.grants),
    // Others may have given it more elsewhere, which this leaves alone.
    ...(before === undefined || given.length > 0 ? [] : decodeSubject(before.value).grants),
  ]
  const all = new Set([...given, ...had].map(({ namespace }) => namespace))
  return all.size === 0 ? undefined : theOne(all)
}

function theOne(namespaces: ReadonlySet<string>): string {
  const [first = ''] = namespaces
  return namespaces.size === 1 ? first : ''
}
