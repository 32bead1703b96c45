// Extends a validated task filter with fields that depend on the caller's permissions and on the
// cluster's state. These may change between two pages, so page tokens are bound to the original
// filter instead.

import { isIP } from 'node:net'
import { SchedulerError } from '#engine/kernel/errors'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { looksLikeHost } from '#engine/shard/query/task-plan'
import { namePatterns } from '#proto'
import { grantsRole } from '#engine/api/access/roles'
import type { CallContext, ServiceContext } from '#engine/api/request/context'
import { locate, onEveryShard, readShard } from '#engine/api/request/shard-calls'
import { familyPrefix } from '../groups/child-id.ts'

/** Returns the filter to send to the shards. The namespace `-` means all namespaces. */
export async function resolveFilter(
  context: ServiceContext,
  namespace: string,
  filter: TaskFilter,
  call: CallContext,
): Promise<TaskFilter> {
  if (filter.payload !== undefined) admitPayloadSearch(namespace, call)
  const parentNumber = await readParentNumber(context, namespace, filter, call)
  // Searching response bodies requires the right to read them, since repeated searches would reveal
  // a response letter by letter. The same holds for a command's output in an error.
  const searchesResponse = filter.errorContains !== undefined && mayReadResults(call, namespace)
  const searchesRedacted = filter.errorContains !== undefined && !searchesResponse
  const seeksHandler = await isHandler(context, namespace, filter, call)
  return {
    // Descendants have no index, so use their common id prefix to limit the scan.
    ...(filter.includesDescendants && { idPrefix: familyPrefix(filter.parentId ?? '') }),
    ...filter,
    ...(parentNumber !== undefined && { parentNumber }),
    ...(searchesResponse && { searchesResponse }),
    ...(searchesRedacted && { searchesRedacted }),
    ...(seeksHandler && { seeksHandler }),
    ...(filter.overdueByMs !== undefined && { askedAtMs: context.clock.wallMs() }),
  }
}

/** Even a count needs the right to read payloads, since counts reveal one letter by letter. */
function admitPayloadSearch(namespace: string, call: CallContext): void {
  if (!mayReadResults(call, namespace)) {
    const where = namespace === '-' ? 'all namespaces' : `namespace ${namespace}`
    const message = `${call.actor} may not search payloads: it needs the role editor in ${where}`
    const metadata = { role: 'editor', namespace: namespace === '-' ? '' : namespace }
    throw new SchedulerError('PERMISSION_DENIED', message, { metadata })
  }
}

async function readParentNumber(
  context: ServiceContext,
  namespace: string,
  { parentId }: TaskFilter,
  call: CallContext,
): Promise<number | undefined> {
  if (parentId === undefined) return undefined
  const { shard, key } = locate(context, namespace, parentId)
  return (await readShard(context, shard, { tasks: [key] }, call)).tasks[0]?.number
}

function mayReadResults({ caller }: CallContext, namespace: string): boolean {
  return caller?.grants.some((grant) => grantsRole(grant, 'ROLE_EDITOR', namespace)) ?? true
}

/**
 * Decides whether the filter's target is the name of a worker's handler. Handlers have no index, so
 * searching for one scans all tasks. A name that could also be a host, such as `mail.send`, counts
 * as a handler only if the index of hosts does not contain it.
 */
async function isHandler(
  context: ServiceContext,
  given: string,
  { target = '', targetKinds }: TaskFilter,
  call: CallContext,
): Promise<boolean> {
  const isEither = looksLikeHost(target) && namePatterns.handler.test(target)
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
