// Implements ConfigService.DeclareApplication, which keeps an application's queues and schedules as
// its code declares them. A revision is one deployed version of that code. The only stored state is
// two labels on each resource, so any node can serve the call.
//   RESOURCE-8. While workers of two revisions of an application are connected, resources are only
//       created, and are not updated or deleted. Revisions therefore need no order, and a rollback
//       is a deploy like any other. If a wrong change is made because a node did not report its
//       workers, the next call corrects it.

import { compareText } from '#base/order'
import { defaultQueue } from '#engine/kernel/default-names'
import { SchedulerError } from '#engine/kernel/errors'
import { hash53 } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import { formatEtag } from '#engine/shard/task-output'
import { idOf } from '#machine'
import { type MessageOutputs, toJson } from '#proto'
import { callerHasRole } from '../access/guard.ts'
import { isMessage } from '../access/request-scope.ts'
import type { QueueContext } from '../queues/queue-stats-reader.ts'
import type { CallContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { refresh } from '../request/resource-calls.ts'
import { onEveryShard } from '../request/shard-calls.ts'
import { checkNamespace } from '../request/validate.ts'
import type { ConfigApply } from './config-apply.ts'
import type { GivenResource } from './config-calls.ts'
import {
  type ConfigKind,
  configKinds,
  type Deletion,
  labelsOf,
  getStringField,
} from './config-kinds.ts'
import { describePlan, describeDeletion, parseGivenResources } from './config-service.ts'

type Change = MessageOutputs['ResourceChange']
type Context = QueueContext & { readonly applier: ConfigApply }

const applicationLabel = 'schedd/application'
const revisionLabel = 'schedd/revision'
/** The label that holds a hash of the declaration from which the resource was last written. */
const declaredLabel = 'schedd/declared'
/** The value of `declaredLabel` for a queue that was declared with only an id and no settings. */
const idOnlyMarker = 'id'
const namePattern = /^[A-Za-z0-9_.-]{1,63}$/
const workersNamedMax = 10
const schedulesPerRead = 32

interface Application {
  readonly namespace: string
  readonly name: string
}

interface Write extends GivenResource {
  /** The resource's etag at the time of the comparison, or '' if the resource did not exist. */
  readonly seenEtag: string
}

interface Existing extends Deletion {
  readonly labels: Readonly<Record<string, string>>
}

export const applicationMethods: Methods<'ConfigService', Context> = {
  async DeclareApplication(context, request, call) {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const application = { namespace, name: request.application }
    const declared = parseDeclaration(v, request, application)
    v.check()
    const [existing, workers] = await Promise.all([
      listExistingResources(context, application, call),
      context.workers(),
    ])
    const here = workers.filter((worker) => worker.namespace === namespace)
    const others = here.filter(
      ({ labels }) =>
        labels[applicationLabel] === application.name && labels[revisionLabel] !== request.revision,
    )
    const { missing, changed, foreign, undeclared } = compare(declared, existing, application.name)
    // Keep a queue that any worker still polls. Another application may use it without having
    // created it.
    const unused = undeclared.filter(
      ({ kind, id }) => kind.field !== 'queue' || !here.some(({ queues }) => queues.includes(id)),
    )
    const work = { namespace, call, context }
    if (others.length === 0) {
      const changes = await applyChanges([...missing, ...changed], unused, work)
      return { changes: [...changes, ...foreign], deferred: [], otherWorkers: [] }
    }
    const updates = changed.map((one) => describeChange(one, 'CHANGE_ACTION_UPDATE'))
    const deferred = [...updates, ...undeclared.map(describeDeletion)]
    const waitedFor = deferred.length === 0 ? [] : new Set(others.map(({ workerId }) => workerId))
    return {
      changes: [...(await applyChanges(missing, [], work)), ...foreign],
      deferred,
      otherWorkers: [...waitedFor].slice(0, workersNamedMax),
    }
  },
}

function parseDeclaration(
  v: Violations,
  request: MessageOutputs['DeclareApplicationRequest'],
  { namespace, name }: Application,
): GivenResource[] {
  for (const field of ['application', 'revision'] as const) {
    if (!namePattern.test(request[field])) v.add(field, 'must be 1 to 63 of [A-Za-z0-9_.-]')
  }
  const given = parseGivenResources(v, request.resources, namespace)
  for (const { kind, id, path, message } of given) {
    if (kind.field !== 'queue' && kind.field !== 'schedule') {
      v.add(path, 'is not for an application to declare; use ApplyResources')
    } else if (kind.field === 'schedule' && !(id.startsWith(`${name}:`) && id !== `${name}:`)) {
      v.add(`${path}.schedule_id`, `must be "${name}:" followed by a name`)
    } else if (message['completion']) {
      v.add(
        `${path}.completion`,
        'would delete the schedule, and the next declaration would run it again',
      )
    }
  }
  return given
}

/**
 * Returns all queues of the namespace, and the schedules whose ids begin with the application's
 * name.
 */
async function listExistingResources(
  context: Context,
  { namespace, name }: Application,
  call: CallContext,
): Promise<Existing[]> {
  const prefix = `${name}:`
  const ofShards = await onEveryShard(context, call, async (shard, deadlineMs) => {
    const found: Existing[] = []
    // Scan only the ids with this prefix. The namespace may hold millions of other schedules, which
    // are then never read.
    const page = { kind: 'schedule', namespace, filter: {}, stale: false } as const
    const bounds = { scanMax: schedulesPerRead, limit: schedulesPerRead }
    for (let afterId = prefix; ; ) {
      const list = { ...page, ...bounds, afterId }
      const { schedules, nextAfterId } = await context.router.call(shard, 'list', list, deadlineMs)
      for (const { key, spec, version } of schedules) {
        const { labels } = decodeSchedule(spec).message
        const id = idOf(key)
        if (id.startsWith(prefix))
          found.push({ kind: kinds.schedule, id, etag: formatEtag(version), labels })
      }
      if (nextAfterId === undefined || !nextAfterId.startsWith(prefix)) return found
      afterId = nextAfterId
    }
  })
  await refresh(context, call)
  const queues = context.view.queues(namespace).map(({ message, record }): Existing => {
    const etag = record === undefined ? '' : formatEtag(record.version)
    return { kind: kinds.queue, id: message.queueId, etag, labels: message.labels }
  })
  // Schedules come first, because they must be deleted before their queues.
  return [...ofShards.flat(), ...queues]
}

const kinds = Object.fromEntries(configKinds.map((kind) => [kind.field, kind])) as Readonly<
  Record<ConfigKind['field'], ConfigKind>
>

function compare(declared: readonly GivenResource[], existing: readonly Existing[], name: string) {
  const nameOf = ({ kind, id }: GivenResource | Existing): string => `${kind.field} ${id}`
  const left = new Map(existing.map((one) => [nameOf(one), one]))
  const [missing, changed, foreign] = [[], [], []] as [Write[], Write[], Change[]]
  for (const given of declared) {
    const found = left.get(nameOf(given))
    left.delete(nameOf(given))
    const json = toJson(given.kind.message, given.message) as object
    const isNamed = Object.keys(json).every((field) => ['queueId', 'namespace'].includes(field))
    const isBare = isNamed && given.keys.length === 0
    const digest = isBare
      ? idOnlyMarker
      : hash53(JSON.stringify([json, given.keys], sortedKeys)).toString(36)
    const labels = { ...labelsOf(given.message), [applicationLabel]: name, [declaredLabel]: digest }
    const stamped = { ...given, message: { ...given.message, labels }, seenEtag: found?.etag ?? '' }
    const owner = found?.labels[applicationLabel]
    // The queue `default` exists without a record until somebody gives it settings.
    if (found === undefined || (found.etag === '' && !isBare)) missing.push(stamped)
    else if (owner === name && found.labels[declaredLabel] !== digest) changed.push(stamped)
    else if (owner === name || isBare) continue
    // Take over a queue that another application declared without settings. Otherwise a shared
    // queue's settings would depend on which application started first.
    else if (found.labels[declaredLabel] === idOnlyMarker) changed.push(stamped)
    else foreign.push(reportForeignResource(given, name, owner))
  }
  const undeclared = [...left.values()].filter(
    ({ labels, id }) =>
      labels[applicationLabel] === name && declaredLabel in labels && id !== defaultQueue,
  )
  return { missing, changed, foreign, undeclared }
}

/**
 * A `JSON.stringify` replacer that sorts keys. Clients send map entries in any order, and the hash
 * must not depend on it.
 */
function sortedKeys(_key: string, value: unknown): unknown {
  if (!isMessage(value) || Array.isArray(value)) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => compareText(a, b)))
}

function reportForeignResource(
  given: GivenResource,
  name: string,
  owner: string | undefined,
): Change {
  const whose = owner === undefined ? 'was not made by' : `belongs to ${owner}, not to`
  const remedy = `to hand it over, give it the label ${applicationLabel}=${name}`
  const warning = `${whose} the application ${name}, and stays as it is; ${remedy}`
  return { ...describeChange(given, 'CHANGE_ACTION_NONE'), warnings: [warning] }
}

function describeChange({ kind, id }: GivenResource, action: Change['action']): Change {
  return { kind: kind.name, resourceId: id, action, fields: [], error: null, warnings: [] }
}

async function applyChanges(
  given: Write[],
  deletions: readonly Deletion[],
  { context, namespace, call }: { context: Context; namespace: string; call: CallContext },
): Promise<Change[]> {
  if (given.length + deletions.length === 0) return []
  const queue = [...given, ...deletions].find(({ kind }) => kind.field === 'queue')
  const { caller } = call
  if (
    queue !== undefined &&
    caller !== undefined &&
    !callerHasRole(caller, 'ROLE_ADMIN', namespace)
  ) {
    throw new SchedulerError(
      'PERMISSION_DENIED',
      `${caller.actor} may not write the queue ${queue.id}: that needs the role admin in ` +
        `${namespace}; declare the application with such a key, or create the queue beforehand`,
      { metadata: { role: 'admin', namespace } },
    )
  }
  const { applier } = context
  const seen = new Map(given.map(({ path, seenEtag }) => [path, seenEtag]))
  // Skip resources that have changed since the comparison, because they may now belong to someone
  // else. The next call compares them again.
  const plans = (await applier.planAll(given, namespace, call)).filter(
    ({ given: { path }, before }) => getStringField(before, 'etag') === seen.get(path),
  )
  const errors = await applier.applyPlans({ plans, deletions, namespace, requestId: '' }, call)
  const changes = [...plans.map(describePlan), ...deletions.map(describeDeletion)]
  return changes.map((change, at) => ({ ...change, error: errors[at] ?? null }))
}
