// A page of what a namespace has of one kind: disabled targets, limits of hosts.

import { Violations } from '#engine/kernel/violations'
import { checkPaging } from '../request/paging.ts'
import { type Page, pageOf, refresh, type ResourceContext } from '../request/resource-calls.ts'
import type { CallContext } from '../request/status.ts'
import { checkNamespace } from '../request/validate.ts'

/** In the order of the keys, as the codec of the kind reads them. */
export async function pageOfKind<T>(
  context: ResourceContext,
  call: CallContext,
  asked: Parameters<typeof checkPaging>[1] & { readonly namespace: string },
  {
    kind,
    decode,
  }: {
    readonly kind: 'disabledTarget' | 'hostLimit'
    readonly decode: (value: Uint8Array) => T
  },
): Promise<Page<T>> {
  const v = new Violations()
  const namespace = checkNamespace(v, 'namespace', asked.namespace)
  const paging = checkPaging(v, asked)
  v.check()
  await refresh(context, call)
  const all = context.door.table.list(kind).filter(({ key }) => key.startsWith(`${namespace}/`))
  const { items, nextPageToken } = pageOf(all, paging, ({ key }) => key)
  return { items: items.map(({ value }) => decode(value)), nextPageToken }
}
