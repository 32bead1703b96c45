// How secrets and credentials are named, and what their services need.
// Owns: the check of names.

import type { Keyring } from '#engine/catalog/secrets/keyring'
import type { Violations } from '#engine/kernel/violations'
import { namePatterns } from '#proto'
import { notFound, type ResourceContext } from '../request/resource-calls.ts'
import { checkNamespace } from '../request/validate.ts'

export interface SecretContext extends ResourceContext {
  readonly keyring: Keyring
}

export interface SecretName {
  readonly namespace: string
  readonly id: string
  /** `namespace/id`. */
  readonly key: string
}

/** `field`: the one of the id; `fallback`: what an empty id means, undefined: nothing. */
export function checkName(
  v: Violations,
  given: { readonly namespace: string; readonly id: string },
  { path = '', field, fallback = '' }: { path?: string; field: string; fallback?: string },
): SecretName {
  const namespace = checkNamespace(v, `${path}namespace`, given.namespace)
  const id = given.id === '' ? fallback : given.id
  if (!namePatterns.resourceId.test(id)) {
    v.add(`${path}${field}`, 'must be 1 to 100 of [A-Za-z0-9_.-]')
  }
  return { namespace, id, key: `${namespace}/${id}` }
}

export function checkNamespaceExists({ view }: SecretContext, namespace: string): void {
  if (view.namespace(namespace) === undefined) throw notFound('namespace', namespace)
}
