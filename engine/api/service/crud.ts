// Implements create, get, list, update and delete once for all resource types, such as queues and
// connections. It handles names, etags, update masks, `validate_only` and `allow_missing`. Each
// service supplies only the rules of its own type.

import type { ResourceChange, ResourceKind, ResourceRecord } from '#engine/catalog/resource-table'
import type { Resource } from '#engine/catalog/resource-view'
import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import { idOf, joinKey, keyPrefix, type QualifiedName } from '#machine'
import { type MessageName, wholeMessage } from '#proto'
import type { CallContext, ResourceContext } from '../request/context.ts'
import { type MaskedChange, mergeMasked } from '../request/field-mask.ts'
import { checkPaging, messagesThatFit, type Paging } from '../request/paging.ts'
import {
  commitChanges,
  checkEtag,
  etagOf,
  notFound,
  paginate,
  refresh,
} from '../request/resource-calls.ts'
import { isStale } from '../request/shard-calls.ts'
import { checkNamespace, checkNewId, checkRequestId } from '../request/validate.ts'
import { checkResourceId, required, runValidation } from './checks.ts'

export interface ResourceType<M, Context = ResourceContext> {
  /** The kind also names the request fields: for 'queue' they are `queue` and `queue_id`. */
  readonly kind: ResourceKind
  readonly message: MessageName
  readonly find: (context: Context, name: ResourceName) => Resource<M> | undefined
  readonly toWire: (resource: Resource<M>, context: Context) => M
  /** Derives a page token from the key of the page's last resource. The default is its id. */
  readonly pageTokenOf?: (key: string) => string
  /** Refuses a deletion while tasks or schedules use the resource. */
  readonly assertUnused?: (context: Context, name: ResourceName, call: CallContext) => Promise<void>
  /** Returns further changes to commit atomically with a deletion. It may throw to prevent it. */
  readonly cascade?: (context: Context, name: ResourceName) => ResourceChange[]
}

/** A resource type that clients create and update. A write calls these hooks in this order. */
export interface EditableType<M extends object, Context = ResourceContext>
  extends ResourceType<M, Context> {
  /** Normalizes the client's message. */
  readonly parse?: (v: Violations, given: M, context: Context) => M
  /** Returns the full definition for an update to start from, if `find` omits its secrets. */
  readonly decrypt?: (context: Context, record: ResourceRecord) => M
  /** Derives dependent fields of the new definition; `update` is absent on creation. */
  readonly complete?: (next: M, update?: MaskedChange<M>) => M
  readonly check: (v: Violations, next: M, current?: M) => void
  readonly encode: (name: ResourceName, next: M, context: Context) => Uint8Array | undefined
  /** Throws if the cluster's current state forbids the write. */
  readonly admit?: (context: Context, name: ResourceName, next: M, call: CallContext) => void
}

export interface ResourceName extends QualifiedName {
  /** The key in the resource table. */
  readonly key: string
}

type ListRequest = Paging & { readonly namespace: string }

interface WriteRequest {
  readonly requestId: string
  readonly etag?: string
  readonly validateOnly?: boolean
  readonly allowMissing?: boolean
  readonly updateMask?: { readonly paths: readonly string[] } | null
}

export async function createResource<M extends object, C extends ResourceContext>(
  type: EditableType<M, C>,
  context: C,
  request: WriteRequest,
  call: CallContext,
): Promise<{ readonly resource: M; readonly repeated: boolean }> {
  const { v, name, requestId, given } = parseWrite(type, context, request)
  checkNewName(v, type.kind, name)
  const message = type.complete?.(given) ?? given
  type.check(v, message)
  v.check()
  await refresh(context, call)
  if (type.kind !== 'namespace') assertNamespace(context, name.namespace)
  const value = type.encode(name, message, context)
  if (request.validateOnly) {
    return { resource: type.toWire({ record: undefined, message }, context), repeated: false }
  }
  const write = { call, requestId, method: `Create${type.message}` }
  const { repeated } = await commitChanges(context, write, () => {
    type.admit?.(context, name, message, call)
    return [{ kind: type.kind, key: name.key, expected: 'absent', value }]
  })
  return { resource: readResource(type, context, name), repeated }
}

export async function getResource<M, C extends ResourceContext>(
  type: ResourceType<M, C>,
  context: C,
  request: object,
  call: CallContext,
): Promise<M> {
  const name = runValidation((v) => checkName(v, type.kind, request))
  if (!isStale(request)) await refresh(context, call)
  return readResource(type, context, name)
}

/** Creates the List method of a resource type. The response holds the resources in `field`. */
export function listMethod<M, C extends ResourceContext, Field extends string>(
  type: ResourceType<M, C>,
  field: Field,
) {
  return async (context: C, request: ListRequest, call: CallContext) => {
    const { items, nextPageToken } = await listResources(type, context, request, call)
    // The cast is needed because TypeScript widens a computed key to `string`.
    return { ...({ [field]: items } as Record<NoInfer<Field>, M[]>), nextPageToken }
  }
}

async function listResources<M, C extends ResourceContext>(
  type: ResourceType<M, C>,
  context: C,
  request: ListRequest,
  call: CallContext,
): Promise<{ readonly items: M[]; readonly nextPageToken: string }> {
  const v = new Violations()
  const namespace = checkNamespace(v, 'namespace', request.namespace)
  const paging = checkPaging(v, request)
  v.check()
  await refresh(context, call)
  const all = context.store.table.list(type.kind, keyPrefix(namespace))
  const tokenOf = ({ key }: ResourceRecord): string => type.pageTokenOf?.(key) ?? idOf(key)
  const page = paginate(all, paging, tokenOf)
  const names = page.items.map(({ key }) => resourceName(namespace, idOf(key)))
  const items = messagesThatFit(type.message, names, (name) => readResource(type, context, name))
  const cutAfter = items.length < names.length ? page.items[items.length - 1] : undefined
  const nextPageToken = cutAfter === undefined ? page.nextPageToken : tokenOf(cutAfter)
  return { items, nextPageToken }
}

export async function updateResource<M extends { etag: string }, C extends ResourceContext>(
  type: EditableType<M, C>,
  context: C,
  request: WriteRequest,
  call: CallContext,
): Promise<M> {
  const { kind, message } = type
  const { v, name, requestId, given: changes } = parseWrite(type, context, request)
  v.check()
  const plan = (): ResourceChange[] => {
    const { record, message: shown } = type.find(context, name) ?? {}
    if (record === undefined) assertNamespace(context, name.namespace)
    if (shown === undefined && !request.allowMissing) throw notFound(kind, name.key)
    if (shown === undefined) checkNewName(v, kind, name)
    checkEtag(changes.etag, record?.version ?? 0, `${kind} ${name.key}`)
    const stored = (record && type.decrypt?.(context, record)) ?? shown
    const current = stored ?? (wholeMessage(message) as M)
    const update = { message, current, changes, mask: request.updateMask?.paths ?? [] }
    const merged = mergeMasked(v, update)
    const next = type.complete?.(merged, update) ?? merged
    type.check(v, next, current)
    v.check()
    const value = type.encode(name, next, context)
    type.admit?.(context, name, next, call)
    return [{ kind, key: name.key, expected: record?.version ?? 'absent', value }]
  }
  if (request.validateOnly) await refresh(context, call).then(plan)
  else await commitChanges(context, { call, requestId, method: `Update${message}` }, plan)
  return readResource(type, context, name)
}

export async function deleteResource<M, C extends ResourceContext>(
  type: ResourceType<M, C>,
  context: C,
  request: WriteRequest,
  call: CallContext,
): Promise<Record<string, never>> {
  const { kind, message } = type
  const v = new Violations()
  const requestId = checkRequestId(v, request.requestId)
  const name = checkName(v, kind, request)
  v.check()
  await refresh(context, call)
  const find = () => type.find(context, name)
  const assertEtag = (): void =>
    checkEtag(request.etag ?? '', find()?.record?.version ?? 0, `${kind} ${name.key}`)
  if (find() === undefined && request.allowMissing) return {}
  assertEtag()
  if (find() !== undefined) await type.assertUnused?.(context, name, call)
  await commitChanges(context, { call, requestId, method: `Delete${message}` }, () => {
    assertEtag()
    const dependents = type.cascade?.(context, name) ?? []
    return [{ kind, key: name.key, expected: 'any', value: undefined }, ...dependents]
  })
  return {}
}

/** Reads this node's state, without waiting for the leader. */
export function readResource<M, C>(type: ResourceType<M, C>, context: C, name: ResourceName): M {
  const found = type.find(context, name)
  if (found === undefined) throw notFound(type.kind, name.key)
  return type.toWire(found, context)
}

function parseWrite<M extends object, C>(type: EditableType<M, C>, context: C, request: object) {
  const v = new Violations()
  const requestId = checkRequestId(v, (request as WriteRequest).requestId)
  const given = required(v, type.kind, (request as Record<string, M>)[type.kind] ?? null)
  const name = checkName(v, type.kind, given, `${type.kind}.`)
  return { v, requestId, name, given: type.parse?.(v, given, context) ?? given }
}

/** Validates the fields `namespace` and `KIND_id` of a request or definition. */
export function checkName(v: Violations, kind: string, named: object, path = ''): ResourceName {
  const { namespace: given, [`${kind}Id`]: id = '' } = named as Record<string, string>
  const namespace = checkNamespace(v, `${path}namespace`, given)
  if (kind === 'namespace') return { namespace, id: namespace, key: namespace }
  checkResourceId(v, `${path}${kind}_id`, id)
  return resourceName(namespace, id)
}

function checkNewName(v: Violations, kind: string, { id }: ResourceName): void {
  checkNewId(v, `${kind}.${kind}_id`, id)
  if (kind === 'namespace' && id === '-') {
    v.add('namespace.namespace', 'cannot be "-", which stands for all namespaces; add a letter')
  }
}

export function resourceName(namespace: string, id: string): ResourceName {
  return { namespace, id, key: joinKey(namespace, id) }
}

export function assertNamespace({ view }: ResourceContext, namespace: string): void {
  if (view.namespace(namespace) === undefined) throw notFound('namespace', namespace)
}

/** Clears the fields that are derived from a record's version and times, before it is encoded. */
export const noRecordFields = { etag: '', createTime: null, updateTime: null } as const

export function withRecordFields<M>({ record, message }: Resource<M>): M {
  const { version = 0, createdMs = 0, updatedMs = 0 } = record ?? {}
  const times = { createTime: toTimestamp(createdMs), updateTime: toTimestamp(updatedMs) }
  return { ...message, etag: etagOf(version), ...times }
}

/** Creates a `find` hook for a kind of resource that ResourceView does not decode. */
export function findRecord<M>(
  kind: ResourceKind,
  decode: (record: ResourceRecord) => M,
): ResourceType<M>['find'] {
  return ({ store }, { key }) => {
    const record = store.table.get(kind, key)
    return record && { record, message: decode(record) }
  }
}
