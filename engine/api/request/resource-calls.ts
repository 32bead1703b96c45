// Helpers for reading and writing the resources of the metadata group, such as queues, with
// optimistic concurrency. They provide linearizable reads, conditional and idempotent writes, etags
// and pagination, and convert refused writes to API errors.

import { compareText } from '#base/order'
import type { ResourceChange, ResourceOutcome } from '#engine/catalog/resource-table'
import { SchedulerError } from '#engine/kernel/errors'
import { hash53 } from '#engine/kernel/hash'
import type { MessageName } from '#proto'
import type { CallContext, ResourceContext } from './context.ts'
import { messagesThatFit, type Paging } from './paging.ts'

/** The maximum number of attempts at a change that conflicts with concurrent writes. */
const changeTriesMax = 8

export interface WriteCall {
  readonly call: CallContext
  /** The client's id for making the write idempotent, or '' if there is none. */
  readonly requestId: string
  /** The method's name. It is hashed with the request id, so different methods can share an id. */
  readonly method: string
}

/** Waits until this node has applied everything that was acknowledged before. */
export async function refresh({ store }: ResourceContext, call: CallContext): Promise<void> {
  await store.refresh(call.timeoutMs)
}

/**
 * Commits the changes that `plan` computes from the current resources. After a conflict with
 * another write, `plan` is called again.
 */
export async function commitChanges(
  context: ResourceContext,
  write: WriteCall,
  plan: () => readonly ResourceChange[],
): Promise<Extract<ResourceOutcome, { ok: true }>> {
  const { store, clock } = context
  const { call } = write
  const requestHash = hashWriteCall(write)
  await store.refresh(call.timeoutMs)
  for (let tries = 1; ; tries += 1) {
    let changes: readonly ResourceChange[]
    try {
      changes = plan()
    } catch (error) {
      // The etag may be out of date only because an earlier try of this request has succeeded.
      const isStale = error instanceof SchedulerError && error.code === 'VERSION_MISMATCH'
      const versions = isStale ? store.table.answerTo(requestHash) : undefined
      if (versions === undefined) throw error
      return { ok: true, repeated: true, versions }
    }
    const set = { changes, requestHash, atMs: clock.wallMs() }
    const outcome = await store.change(set, call.timeoutMs)
    if (outcome.ok) {
      refuseDeleted(context, changes, outcome)
      return outcome
    }
    const isOvertaken =
      outcome.code === 'VERSION_MISMATCH' ||
      // The resource was created concurrently. Retry if the plan would now update it instead.
      (outcome.code === 'EXISTS' && plan()[outcome.position]?.expected !== 'absent')
    if (isOvertaken && tries < changeTriesMax) continue
    throw refusalToError(outcome, changes)
  }
}

/**
 * Throws if this is a retry of a creation whose resource has since been deleted. The retry does not
 * recreate the resource, and the error explains that better than a bare "not found".
 */
function refuseDeleted(
  { store }: ResourceContext,
  changes: readonly ResourceChange[],
  { repeated }: Extract<ResourceOutcome, { ok: true }>,
): void {
  if (!repeated) return
  const gone = changes.find(
    ({ kind, key, expected }) => expected === 'absent' && store.table.get(kind, key) === undefined,
  )
  if (gone === undefined) return
  const { kind, key } = gone
  throw new SchedulerError(
    'RESOURCE_NOT_FOUND',
    `${kind} ${key} was made by an earlier try of this request, and has been deleted since: to ` +
      'create it again, use another request_id',
    { metadata: { kind, id: key } },
  )
}

/** Prefixes a request id with the caller's name, so that no caller can replay another's request. */
export function scopeRequestId(requestId: string, { actor }: CallContext): string {
  return actor === undefined ? requestId : `${actor} ${requestId}`
}

/** Computes the hash by which a retried write is recognised, or 0 if there is no request id. */
export function hashWriteCall({ method, requestId, call }: WriteCall): number {
  return requestId === '' ? 0 : hash53(`${method} ${scopeRequestId(requestId, call)}`)
}

function refusalToError(
  outcome: Extract<ResourceOutcome, { ok: false }>,
  changes: readonly ResourceChange[],
): SchedulerError {
  const refused = changes[outcome.position]
  const { kind, key } = refused ?? { kind: 'resource', key: '' }
  const metadata = { kind, id: key }
  switch (outcome.code) {
    case 'EXISTS': {
      const message = `${kind} ${key} exists already; update it, or choose another id`
      return new SchedulerError('RESOURCE_EXISTS', message, { metadata })
    }
    case 'NOT_FOUND':
      return notFound(kind, key)
    case 'VERSION_MISMATCH':
      return new SchedulerError(
        'VERSION_MISMATCH',
        `${kind} ${key} was changed by someone else meanwhile; read it and try again`,
        { metadata: { ...metadata, etag: etagOf(outcome.version) } },
      )
    case 'LIMIT':
      return new SchedulerError(
        'OVERLOADED',
        `${kind} ${key} would exceed the limit ${outcome.limit ?? ''} of the cluster`,
        { metadata: { limit: outcome.limit ?? '' } },
      )
  }
}

export function notFound(kind: string, key: string): SchedulerError {
  return new SchedulerError('RESOURCE_NOT_FOUND', `there is no ${kind} ${key}`, {
    metadata: { kind, id: key },
  })
}

export function etagOf(version: number): string {
  return version === 0 ? '' : `v${version}`
}

/** Throws unless the caller's etag is empty or names the current version. */
export function checkEtag(etag: string, version: number, what: string): void {
  if (etag === '' || etag === etagOf(version)) return
  throw new SchedulerError(
    'VERSION_MISMATCH',
    `etag ${etag} is not the current etag of ${what}; read it and try again`,
    { metadata: { etag: etagOf(version) } },
  )
}

// ------------------------------------------------------------------------------------------- pages

export interface Page<T> {
  readonly items: readonly T[]
  readonly nextPageToken: string
}

/** Returns one page of the items, sorted by id. The page token is the last id returned. */
export function paginate<T>(
  all: readonly T[],
  request: Paging & { readonly descending?: boolean },
  idOf: (item: T) => string,
): Page<T> {
  const { pageToken, descending = false } = request
  const compare = (a: string, b: string): number => compareText(a, b) * (descending ? -1 : 1)
  const rest = all
    .filter((item) => pageToken === '' || compare(idOf(item), pageToken) > 0)
    .sort((a, b) => compare(idOf(a), idOf(b)))
  const items = rest.slice(0, request.pageSize)
  const last = items.at(-1)
  const isLast = items.length === rest.length || last === undefined
  return { items, nextPageToken: isLast ? '' : idOf(last) }
}

/** Works like `paginate`, but returns API messages and also limits the page to `pageBytesMax`. */
export function paginateMessages<T, M>(
  all: readonly T[],
  request: Paging & { readonly descending?: boolean },
  idOf: (item: T) => string,
  wire: { readonly message: MessageName; readonly toWire: (item: T) => M },
): Page<M> {
  const page = paginate(all, request, idOf)
  const items = messagesThatFit(wire.message, page.items, wire.toWire)
  const cutAfter = items.length < page.items.length ? page.items[items.length - 1] : undefined
  return { items, nextPageToken: cutAfter === undefined ? page.nextPageToken : idOf(cutAfter) }
}
