// Implements NamespaceService. A namespace is a tenant with its own quotas and defaults. The
// namespace `default` always exists, and a namespace that is not empty cannot be deleted.

import { clusterPauseInForce } from '#engine/catalog/cluster-pause'
import { buildTargetRemovals } from '#engine/catalog/disabled-targets'
import { buildKeyRemovals } from '#engine/catalog/key-record'
import { buildRemovals } from '#engine/catalog/resource-table'
import { ResourceView } from '#engine/catalog/resource-view'
import { secretCount } from '#engine/catalog/secrets/secret-records'
import { defaultNamespace } from '#engine/kernel/default-names'
import { invalid, Violations } from '#engine/kernel/violations'
import { rateLimits } from '#engine/shard/queue-rates'
import { keyPrefix } from '#machine'
import { apiCodec, apiLimits, type MessageOutputs, snakeCase } from '#proto'
import { planGrantRemovals } from '../access/access-records.ts'
import type { ServiceContext } from '../request/context.ts'
import { checkLabels } from '../request/label-input.ts'
import type { Methods } from '../request/methods.ts'
import { checkPaging } from '../request/paging.ts'
import { checkHosts, checkRange, checkRetention, checkText } from '../request/policy-input.ts'
import { paginateMessages, refresh } from '../request/resource-calls.ts'
import { findFirstMatches } from '../request/shard-calls.ts'
import { runValidation } from '../service/checks.ts'
import {
  createResource,
  deleteResource,
  type EditableType,
  getResource,
  noRecordFields,
  updateResource,
  withRecordFields,
} from '../service/crud.ts'
import { busyError } from '../service/errors.ts'
import { usageReader } from '../tasks/calls/usage-reader.ts'

type Namespace = MessageOutputs['Namespace']

const codec = apiCodec('Namespace')
const allowedHostsMax = 100

const namespaces: EditableType<Namespace, ServiceContext> = {
  kind: 'namespace',
  message: 'Namespace',
  find: ({ view }, { id }) => view.namespace(id),
  toWire: withRecordFields,
  check: checkDefinition,
  encode: (_, namespace) => codec.encode({ ...namespace, ...noRecordFields }),

  /**
   * Throws if the namespace has any schedule or task, including finished tasks. Reading one of each
   * per shard is enough to decide that, but gives only a lower bound for the message.
   */
  async assertUnused(context, { namespace }, call) {
    const list = (kind: 'task' | 'schedule') =>
      findFirstMatches(context, call, { kind, namespace, filter: {}, limit: 1 })
    const pages = (await Promise.all([list('task'), list('schedule')])).flat()
    const count = pages.reduce((sum, page) => sum + page.tasks.length + page.schedules.length, 0)
    assertNone(namespace, count, 'or more tasks or schedules')
  },

  cascade({ view, store: { table } }, { id }) {
    const others = queueCount(view, id) + view.calendars(id).length + view.connections(id).length
    assertNone(
      id,
      others,
      others === 1 ? 'queue, calendar or connection' : 'queues, calendars or connections',
    )
    const secrets = secretCount(table, id)
    assertNone(id, secrets, secrets === 1 ? 'secret or credential' : 'secrets or credentials')
    const notifying =
      table.list('rule', keyPrefix(id)).length + table.list('channel', keyPrefix(id)).length
    assertNone(
      id,
      notifying,
      notifying === 1 ? 'notification rule or channel' : 'notification rules or channels',
    )
    const keys = buildKeyRemovals(table, { namespace: id })
    const declared = (['job', 'declaration', 'seenForms'] as const).flatMap((kind) =>
      buildRemovals(table.list(kind, keyPrefix(id))),
    )
    return [
      ...keys,
      ...declared,
      ...buildTargetRemovals(table, id),
      ...planGrantRemovals(table, id),
    ]
  },
}

export const namespaceMethods: Methods<'NamespaceService'> = {
  CreateNamespace: async (...args) => ({
    namespace: (await createResource(namespaces, ...args)).resource,
  }),
  GetNamespace: async (context, ...args) => ({
    namespace: await getResource(namespaces, context, ...args),
    clusterPaused: clusterPauseInForce(context.store.table, context.clock.wallMs()) !== null,
  }),
  UpdateNamespace: async (...args) => ({ namespace: await updateResource(namespaces, ...args) }),

  async ListNamespaces(context, request, call) {
    const paging = runValidation((v) => checkPaging(v, request))
    await refresh(context, call)
    const page = paginateMessages(
      context.view.namespaces(),
      paging,
      ({ message }) => message.namespace,
      { message: 'Namespace', toWire: withRecordFields },
    )
    return { namespaces: page.items, nextPageToken: page.nextPageToken }
  },

  async DeleteNamespace(context, request, call) {
    if ((request.namespace || defaultNamespace) === defaultNamespace) {
      throw invalid('namespace', 'the namespace default can not be deleted')
    }
    return await deleteResource(namespaces, context, request, call)
  },

  async GetNamespaceUsage(context, request, call) {
    const { namespace, quotas } = await getResource(namespaces, context, request, call)
    const used = await usageReader(context)({ namespace, queue: '', countsSchedules: true }, call)
    const perSecond = (count: number): number => count / (rateLimits.windowMs / 1_000)
    const usage: MessageOutputs['NamespaceUsage'] = {
      liveTasks: String(used.waiting + used.inFlight),
      schedules: String(used.scheduleCount),
      queues: queueCount(context.view, namespace),
      writesPerSecond: perSecond(used.written),
      dispatchesPerSecond: perSecond(used.started),
      concurrentDispatches: used.inFlight,
      payloadBytes: String(used.payloadBytes),
    }
    return { usage, quotas }
  },
}

/** Counts the namespace's queues, excluding the implicit default queue. */
function queueCount(view: ResourceView, namespace: string): number {
  return view.queues(namespace).filter(({ record }) => record !== undefined).length
}

function assertNone(id: string, count: number, contents: string): void {
  if (count === 0) return
  throw busyError(
    'namespace',
    id,
    `namespace ${id} still holds ${count} ${contents}; delete them first`,
  )
}

function checkDefinition(v: Violations, namespace: Namespace): void {
  if (namespace.namespace === '') v.add('namespace.namespace', 'is required')
  const at = (name: string) => ({ v, field: `namespace.${name}` })
  checkText(at('description'), namespace.description, apiLimits.descriptionCharsMax)
  checkLabels(namespace.labels, { violations: v, path: 'namespace.', nowMs: 0 })
  checkRetention(at('retention'), namespace.retention)
  const { quotas, allowedHosts } = namespace
  const counts = { min: 0, max: Number.MAX_SAFE_INTEGER }
  for (const [name, value] of Object.entries(quotas ?? {})) {
    checkRange(at(`quotas.${snakeCase(name)}`), value, counts)
  }
  checkHosts(at('allowed_hosts'), allowedHosts, allowedHostsMax)
}
