// Completes a valid task filter with what depends on the caller and on the cluster. A page token is
// bound to the filter as it was given, since these parts may change between two pages.

import { isIP } from 'node:net'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { isTakenForHost } from '#engine/shard/query/task-plan'
import { namePatterns } from '#proto'
import { suffices } from '../access/roles.ts'
import type { CallContext, ServiceContext } from '../request/context.ts'
import { assertInForce, locate, onEveryShard, readShard } from '../request/shard-calls.ts'
import { familyPrefix } from './child-id.ts'

/** The namespace `-` means all of them. */
export async function resolveFilter(
  context: ServiceContext,
  namespace: string,
  filter: TaskFilter,
  call: CallContext,
): Promise<TaskFilter> {
  if (filter.causeId !== undefined) assertInForce(context, 'failureCauses', 'filter.cause_id')
  const parentNumber = await parentNumberOf(context, namespace, filter, call)
  // An older leader would ignore both flags, and an operation would cover only some shards.
  if (!context.router.allows('failureCauses')) return filter
  // Whoever can search a response can read it, letter by letter.
  const searchesResponse = filter.errorContains !== undefined && readsResults(call, namespace)
  const seeksHandler = await isHandler(context, namespace, filter, call)
  return {
    // No index has them, and this keeps the scan to the one family.
    ...(filter.includesDescendants && { idPrefix: familyPrefix(filter.parentId ?? '') }),
    ...filter,
    ...(parentNumber !== undefined && { parentNumber }),
    ...(searchesResponse && { searchesResponse }),
    ...(seeksHandler && { seeksHandler }),
  }
}

async function parentNumberOf(
  context: ServiceContext,
  namespace: string,
  { parentId }: TaskFilter,
  call: CallContext,
): Promise<number | undefined> {
  if (parentId === undefined) return undefined
  assertInForce(context, 'groups', 'filter.parent_id')
  const { shard, key } = locate(context, namespace, parentId)
  return (await readShard(context, shard, { tasks: [key] }, call)).tasks[0]?.number
}

function readsResults({ caller }: CallContext, namespace: string): boolean {
  return caller?.grants.some((grant) => suffices(grant, 'ROLE_EDITOR', namespace)) ?? true
}

/**
 * Handlers have no index, so finding one takes a scan of all tasks. A name that may as well be a
 * host, like `mail.send`, gets that scan only if the index of hosts does not have it.
 */
async function isHandler(
  context: ServiceContext,
  given: string,
  { target = '', targetKinds }: TaskFilter,
  call: CallContext,
): Promise<boolean> {
  const isEither = isTakenForHost(target) && namePatterns.handler.test(target)
  if (!isEither || targetKinds !== undefined || isIP(target.replace(/:\d+$/, ''))) return false
  const namespaces =
    given === '-' ? context.view.namespaces().map(({ message }) => message.namespace) : [given]
  const query = { kind: 'task', filter: { target }, afterId: '', stale: true } as const
  for (const namespace of namespaces) {
    const list = { ...query, namespace, limit: 1, scanMax: 100 }
    const pages = await onEveryShard(context, call, (shard, deadlineMs) =>
      context.router.call(shard, 'list', list, deadlineMs),
    )
    if (pages.some(({ tasks }) => tasks.length > 0)) return false
  }
  return true
}
