// Implements ConfigService.DeclareApplication, which keeps an application's jobs, queues and
// schedules as its code declares them. A revision is one deployed version of that code. Two labels
// on each queue and schedule say who has declared it and how, so any node can serve the call.
//   RESOURCE-8. While workers of two revisions of an application are connected, resources are only
//       created, and are not updated or deleted. Revisions therefore need no order, and a rollback
//       is a deploy like any other. If a wrong change is made because a node did not report its
//       workers, the next call corrects it.

import {
  type DeclarationFacts,
  type DeclareRequest,
  revisionLabel,
  rolloutMsMax,
} from '#engine/catalog/declaration-record'
import { applicationLabel, declaredLabel, type JobMessage } from '#engine/catalog/job-record'
import { defaultQueue } from '#engine/kernel/default-names'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import { formatEtag } from '#engine/shard/task-output'
import { idOf, lifeOf, listWaitingForJitter } from '#machine'
import { type MessageOutputs, toJson } from '#proto'
import { callerHasRole } from '../access/guard.ts'
import type { QueueContext } from '../queues/queue-stats-reader.ts'
import type { CallContext } from '../request/context.ts'
import type { Methods, ResponseOf } from '../request/methods.ts'
import { refresh } from '../request/resource-calls.ts'
import { onEveryShard } from '../request/shard-calls.ts'
import { checkNamespace } from '../request/validate.ts'
import type { Warning } from '../request/warnings.ts'
import { isServing, type ServingWorker } from '../workers/worker-versions.ts'
import type { ConfigApply } from './config-apply.ts'
import type { GivenResource } from './config-calls.ts'
import {
  type ConfigKind,
  configKinds,
  type Deletion,
  labelsOf,
  getStringField,
  hashDeclared,
} from './config-kinds.ts'
import type { Plan } from './config-plan.ts'
import { describePlan, describeDeletion, parseGivenResources } from './config-service.ts'
import { repeatAfterLostRace } from './declaration-race.ts'
import {
  type Application,
  compareJobs,
  describeJobChange,
  findHandler,
  isFinalError,
  type JobDifferences,
  parseJobs,
  removeJobs,
  storeJobs,
  withDeclaredForm,
  withDeclaredPolicy,
} from './declared-jobs.ts'
import { type StaleScheduleContext, warnOfStaleSchedules } from './stale-schedules.ts'
import {
  type Declaring as DeclaringIn,
  findSparedResources,
  isStoredAsWaiting,
  storeAsCurrent,
  storeAsWaiting,
} from './stored-declarations.ts'
import { mayBeRetried } from './waiting-declarations.ts'

type Change = MessageOutputs['ResourceChange']
type Context = QueueContext & StaleScheduleContext & { readonly applier: ConfigApply }
type Declaring = DeclaringIn<Context>

/** The value of `declaredLabel` for a queue that was declared with only an id and no settings. */
const idOnlyMarker = 'id'
/** Its value for a queue that a producer has created, and that no declaration has written yet. */
const earlyMarker = 'early'
const namePattern = /^[A-Za-z0-9_.-]{1,63}$/
const workersNamedMax = 10
const schedulesPerRead = 32

interface Write extends GivenResource {
  /** The resource's etag at the time of the comparison, or '' if the resource did not exist. */
  readonly seenEtag: string
}

export interface Existing extends Deletion {
  readonly labels: Readonly<Record<string, string>>
  /** The handler and the queue of a schedule's runs. */
  readonly handler?: string | undefined
  readonly queue?: string
  /** The runs that a schedule's deletion skips. Only those that wait for their jitter are tasks. */
  readonly jitteredCount?: number
  readonly bufferedCount?: number
  /** True for a producer's queue whose declaration is still expected (RESOURCE-10). */
  readonly isExpected?: boolean
}

/** What has to be done to make the cluster match a declaration. */
interface Work {
  readonly writes: Write[]
  readonly deletions: readonly Deletion[]
  readonly jobs: JobDifferences
}

export const applicationMethods: Methods<'ConfigService', Context> = {
  DeclareApplication: (context, request, call) =>
    repeatAfterLostRace(() => declareOnce(context, request, call)),
}

async function declareOnce(
  context: Context,
  request: DeclareRequest,
  call: CallContext,
): Promise<ResponseOf<'DeclareApplication'>> {
  const v = new Violations()
  const namespace = checkNamespace(v, 'namespace', request.namespace)
  const application = { namespace, name: request.application }
  const resources = parseDeclaration(v, request, application)
  v.check()
  const [existing, workers] = await Promise.all([
    listExistingResources(context, application, call),
    context.workers(),
  ])
  const { jobs, warnings } = parseJobs(context, v, { application, jobs: request.jobs, resources })
  v.check()
  const declared = resources.map((one) => withDeclaredPolicy(one, jobs))
  const { missing, changed, foreign, undeclared } = compare(declared, existing, application.name)
  const ofJobs = compareJobs(context, application, jobs)

  const here = workers.filter((worker) => worker.namespace === namespace)
  const own = here.filter(({ labels }) => labels[applicationLabel] === application.name)
  const others = own.filter(({ labels }) => labels[revisionLabel] !== request.revision)
  const facts = gatherFacts({ ...request, namespace }, own.length === others.length, call)
  const declaring = { context, request, facts, call }
  // A client that declares no jobs may be older than that kind of resource.
  const isShown = ({ kind }: Change): boolean => jobs.length > 0 || kind !== 'RESOURCE_KIND_JOB'
  const isRepeated = others.length > 0 && isStoredAsWaiting(declaring)
  const stale = isRepeated ? [] : await warnOfStaleSchedules(context, ofJobs.changed, call)
  if (others.length === 0) {
    const spared = findSparedResources(declaring)
    const gone = undeclared.filter(
      ({ kind, id }) => !(kind === kinds.queue ? spared.queue : spared.schedule).has(id),
    )
    const goneJobs = ofJobs.undeclared.filter(({ jobId }) => !spared.job.has(jobId))
    const made = await applyChanges(declaring, {
      writes: [...missing, ...changed],
      deletions: planDeletions(declaring, gone, { workers: here, jobs, declared }),
      jobs: { ...ofJobs, undeclared: goneJobs },
    })
    if (!made.some(mayBeRetried)) await storeAsCurrent(declaring, spared)
    // Only the first call can be a rollback's. Old workers repeat theirs during every deploy.
    const kept = facts.isAhead ? reportSparedSchedules(undeclared, spared.schedule) : []
    const changes = [...made.filter(isShown), ...stale, ...foreign, ...kept]
    return { changes, deferred: [], otherWorkers: [], knowsJobs: true, warnings }
  }

  const early = missing.map((one) => withDeclaredForm(one, request.jobs))
  const newJobs = { ...ofJobs, changed: [], undeclared: [] }
  const made = await applyChanges(declaring, { writes: early, deletions: [], jobs: newJobs })
  const waiting = { writes: changed, deletions: undeclared, jobs: ofJobs }
  // Keep the declaration even if nothing is deferred. Otherwise the old instances would remove
  // what it has just created, if they declared again before its first worker (RESOURCE-10).
  if (!isRepeated) warnings.push(...(await keepDeclaration(declaring, waiting)))
  const deferred = describeDeferred(waiting).filter(isShown)
  const waitedFor = deferred.length === 0 ? [] : new Set(others.map(({ workerId }) => workerId))
  const otherWorkers = [...waitedFor].slice(0, workersNamedMax)
  const changes = [...made, ...stale, ...foreign]
  return { changes, deferred, otherWorkers, knowsJobs: true, warnings }
}

function gatherFacts(
  { namespace, application, revision }: DeclareRequest,
  isAhead: boolean,
  { caller }: CallContext,
): DeclarationFacts {
  const isAdmin = caller === undefined || callerHasRole(caller, 'ROLE_ADMIN', namespace)
  return { namespace, application, revision, isAhead, isAdmin, actor: caller?.actor }
}

function describeDeferred({ writes, deletions, jobs }: Work): Change[] {
  const removed = jobs.undeclared.filter((job) => !job.removed)
  return [
    ...jobs.changed.map((job) => describeJobChange(job, 'CHANGE_ACTION_UPDATE')),
    ...writes.map((one) => describeChange(one, 'CHANGE_ACTION_UPDATE')),
    ...deletions.map(describeDeletion),
    ...removed.map((job) => describeJobChange(job, 'CHANGE_ACTION_DELETE')),
  ]
}

/**
 * Stores the declaration, so that the server applies it later. If that would fail, it warns now,
 * while the deploy is still listening. It does not throw, since the workers can start regardless.
 */
async function keepDeclaration(declaring: Declaring, waiting: Work): Promise<Warning[]> {
  try {
    await validateWork(declaring, waiting)
    await storeAsWaiting(declaring, describeDeferred(waiting).length)
    return []
  } catch (error) {
    if (!isFinalError(error)) throw error
    const message = `has changes that the server will not apply by itself: ${error.message}`
    return [{ code: 'DECLARATION_NOT_KEPT', field: 'application', message }]
  }
}

/** Decides which of the resources that are no longer declared are deleted, and how. */
function planDeletions(
  { context, facts }: Declaring,
  undeclared: readonly Existing[],
  known: {
    readonly workers: readonly ServingWorker[]
    readonly jobs: readonly JobMessage[]
    readonly declared: readonly GivenResource[]
  },
): Deletion[] {
  const { namespace, application } = facts
  const { workers, jobs, declared } = known
  // An older client declares no jobs. Only its workers show which handlers its code still has.
  const knowsCode =
    jobs.length > 0 || workers.some(({ labels }) => labels[applicationLabel] === application)
  const isOrphaned = ({ handler = '', queue = '' }: Existing): boolean =>
    knowsCode &&
    handler !== '' &&
    !jobs.some(({ jobId }) => jobId === handler) &&
    !declared.some((one) => findHandler(one) === handler) &&
    context.view.jobsNamed(namespace, handler).every((job) => job.application === application) &&
    !workers.some((worker) => isServing(worker, { namespace, queue, handler }))
  // Keep a queue that any worker still polls. Another application may use it without having
  // created it.
  const unused = undeclared.filter(
    ({ kind, id }) => kind.field !== 'queue' || !workers.some(({ queues }) => queues.includes(id)),
  )
  // The runs of a removed job's schedule would wait for ever, since no code can run them any more.
  return unused.map((one) => ({ ...one, cancelsRuns: isOrphaned(one) }))
}

export function checkDeclaredName(v: Violations, field: string, name: string): void {
  if (!namePattern.test(name)) v.add(field, 'must be 1 to 63 of [A-Za-z0-9_.-]')
}

function parseDeclaration(
  v: Violations,
  request: DeclareRequest,
  { namespace, name }: Application,
): GivenResource[] {
  checkDeclaredName(v, 'application', request.application)
  checkDeclaredName(v, 'revision', request.revision)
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
export async function listExistingResources(
  context: QueueContext,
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
    for (let afterId = prefix; ;) {
      const list = { ...page, ...bounds, afterId }
      const { schedules, nextAfterId } = await context.router.call(shard, 'list', list, deadlineMs)
      for (const schedule of schedules) {
        const { key, spec, version, template } = schedule
        const { labels } = decodeSchedule(spec).message
        const id = idOf(key)
        if (!id.startsWith(prefix)) continue
        const life = lifeOf(schedule)
        const runs = {
          handler: template.extra?.handler,
          queue: template.queue,
          jitteredCount: listWaitingForJitter(life, context.clock.wallMs()).length,
          bufferedCount: life.buffer.length,
        }
        found.push({ kind: kinds.schedule, id, etag: formatEtag(version), labels, ...runs })
      }
      if (nextAfterId === undefined || !nextAfterId.startsWith(prefix)) return found
      afterId = nextAfterId
    }
  })
  await refresh(context, call)
  const queues = context.view.queues(namespace).map(({ message, record }): Existing => {
    const etag = record === undefined ? '' : formatEtag(record.version)
    const { queueId: id, labels } = message
    const isRecent = context.clock.wallMs() < (record?.createdMs ?? 0) + rolloutMsMax
    const isExpected = isRecent && labels[declaredLabel] === earlyMarker
    return { kind: kinds.queue, id, etag, labels, isExpected }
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
    const digest = isBare ? idOnlyMarker : hashDeclared([json, given.keys])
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
    // A producer may have another name than its workers, and never declare anything.
    else if (found.labels[declaredLabel] === earlyMarker) changed.push(stamped)
    else foreign.push(reportForeignResource(given, name, owner))
  }
  const undeclared = [...left.values()].filter(
    ({ labels, id, isExpected }) =>
      !isExpected &&
      labels[applicationLabel] === name &&
      declaredLabel in labels &&
      id !== defaultQueue,
  )
  return { missing, changed, foreign, undeclared }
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

function reportSparedSchedules(
  undeclared: readonly Existing[],
  spared: ReadonlySet<string>,
): Change[] {
  const warning =
    `was declared by a newer version, and keeps running for up to ${rolloutMsMax / 60_000} ` +
    'minutes; if this is a rollback, you can delete it now'
  return undeclared
    .filter(({ kind, id }) => kind === kinds.schedule && spared.has(id))
    .map((one) => ({ ...describeChange(one, 'CHANGE_ACTION_NONE'), warnings: [warning] }))
}

function describeChange({ kind, id }: GivenResource | Existing, action: Change['action']): Change {
  return { kind: kind.name, resourceId: id, action, fields: [], error: null, warnings: [] }
}

/** Throws if the caller may not do the work, or if any of it is invalid. Returns the plans. */
async function validateWork(
  { context, facts, call }: Declaring,
  { writes, deletions }: Work,
): Promise<Plan[]> {
  const { namespace, actor, isAdmin } = facts
  const queue = [...writes, ...deletions].find(({ kind }) => kind.field === 'queue')
  if (queue !== undefined && !isAdmin) {
    throw new SchedulerError(
      'PERMISSION_DENIED',
      `${actor} may not write the queue ${queue.id}: that needs the role admin in ` +
        `${namespace}; declare the application with such a key, or create the queue beforehand`,
      { metadata: { role: 'admin', namespace } },
    )
  }
  if (writes.length === 0) return []
  const seen = new Map(writes.map(({ path, seenEtag }) => [path, seenEtag]))
  // Skip resources that have changed since the comparison, because they may now belong to someone
  // else. The next call compares them again.
  return (await context.applier.planAll(writes, namespace, call)).filter(
    ({ given: { path }, before }) => getStringField(before, 'etag') === seen.get(path),
  )
}

async function applyChanges(declaring: Declaring, work: Work): Promise<Change[]> {
  const { context, call } = declaring
  const { namespace } = declaring.facts
  const plans = await validateWork(declaring, work)
  // Jobs are written before the schedules, which would otherwise take from the old declaration what
  // the new one no longer sets. They are removed last, when their runs have been cancelled.
  const stored = await storeJobs(context, work.jobs, call)
  const { deletions } = work
  const what = { plans, deletions, namespace, requestId: '' }
  const errors = await context.applier.applyPlans(what, call)
  const applied = [...plans.map(describePlan), ...deletions.map(describeDeletion)].map(
    (change, at): Change => ({ ...change, error: errors[at] ?? null }),
  )
  const isWhole = !applied.some(mayBeRetried)
  const removed = isWhole ? await removeJobs(context, work.jobs.undeclared, call) : []
  return [...stored, ...applied, ...removed]
}
