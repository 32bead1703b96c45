// Implements ConfigService.DeleteApplication. It plans first, and a dry run returns that same plan.
//   RESOURCE-11. Deleting an application removes only what it has declared, and no task (JOB-3) but
//       the runs that a schedule's deletion skips. A queue stays while anything else needs it.
//
// The deletion is several writes, of kinds that every version knows. If it is interrupted, another
// call finds what is left.

import { listDeclarations } from '#engine/catalog/declaration-record'
import { applicationLabel, declaredLabel, type JobMessage } from '#engine/catalog/job-record'
import { buildRemovals } from '#engine/catalog/resource-table'
import { addNamespaceOption, defaultQueue } from '#engine/kernel/default-names'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { joinKey } from '#machine'
import type { MessageOutputs } from '#proto'
import { formatCount, formatNames } from '../problems/problem.ts'
import type { QueueContext } from '../queues/queue-stats-reader.ts'
import type { CallContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { commitChanges, notFound } from '../request/resource-calls.ts'
import { toRichStatus } from '../request/status.ts'
import { checkNamespace } from '../request/validate.ts'
import type { Warning } from '../request/warnings.ts'
import { busyError } from '../service/errors.ts'
import { checkDeclaredName, type Existing, listExistingResources } from './application-service.ts'
import { ApplicationUsers } from './application-users.ts'
import type { ConfigApply } from './config-apply.ts'
import { describeDeletion } from './config-service.ts'
import { type Application, type JobWrite, planJobRemovals, writeJobs } from './declared-jobs.ts'

type Change = MessageOutputs['ResourceChange']
type Context = QueueContext & { readonly applier: ConfigApply }

const workersNamedMax = 10
/** This many records of input forms are removed by one log entry. */
const formsPerEntryMax = 100

interface Plan {
  readonly declarations: ReturnType<typeof listDeclarations>
  /** The schedules come first, because they must be deleted before their queues. */
  readonly deletions: readonly Existing[]
  readonly jobs: readonly JobWrite[]
  /** The queues that stay, each with its reason. */
  readonly kept: readonly Change[]
  readonly workers: string[]
}

export const applicationDeletionMethods: Methods<'ConfigService', Context> = {
  async DeleteApplication(context, request, call) {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    checkDeclaredName(v, 'application', request.application)
    v.check()
    const application = { namespace, name: request.application }
    const key = joinKey(namespace, application.name)
    const plan = await planDeletion(context, application, call)
    const { deletions, jobs, kept } = plan
    const revisions = plan.declarations.map(({ revision }) => revision)
    const workers = plan.workers.slice(0, workersNamedMax)
    const findings = { revisions, workers, warnings: warnOfSilentNodes(context) }
    const planned = [...deletions.map(describeWithRuns), ...jobs.flatMap((one) => one.change ?? [])]
    const isMissing = revisions.length + planned.length + kept.length === 0
    if (isMissing && !request.allowMissing) throw notFound('application', key)
    if (request.dryRun || isMissing) return { changes: [...planned, ...kept], ...findings }
    if (workers.length > 0) {
      const count = formatCount(plan.workers.length, 'connected worker')
      const problem = `application ${key} has ${count} (${formatNames(plan.workers)})`
      throw busyError(
        'application',
        key,
        `${problem}, which would declare it again; stop them first`,
      )
    }
    const made = await applyDeletion(context, application, plan, call)
    return { changes: [...made, ...kept], ...findings }
  },
}

async function planDeletion(
  context: Context,
  application: Application,
  call: CallContext,
): Promise<Plan> {
  const { namespace, name } = application
  const [existing, connected] = await Promise.all([
    listExistingResources(context, application, call),
    context.workers(),
  ])
  const own = existing.filter(
    ({ labels, kind, id }) =>
      labels[applicationLabel] === name &&
      declaredLabel in labels &&
      !(kind.field === 'queue' && id === defaultQueue),
  )
  const schedules = own.filter(({ kind }) => kind.field === 'schedule')
  const queues = own.filter(({ kind }) => kind.field === 'queue')
  // Both are read before the next wait, so that the writes can tell whether a deploy came between.
  const declarations = listDeclarations(context.store.table, namespace, name)
  const jobs = context.view.jobs(namespace).filter(({ message }) => message.application === name)
  const countSkipped = (queue: string, handler?: string): number =>
    schedules
      .filter((one) => one.queue === queue && (handler === undefined || one.handler === handler))
      .reduce((sum, { jitteredCount = 0 }) => sum + jitteredCount, 0)
  const here = connected.filter((worker) => worker.namespace === namespace)
  const isOwn = ({ labels }: (typeof here)[number]): boolean => labels[applicationLabel] === name
  const users = new ApplicationUsers(context, application, {
    workers: here.filter((worker) => !isOwn(worker)),
    call,
  })
  if (queues.length + jobs.length > 0) await users.readSchedules(schedules.map(({ id }) => id))

  const deletions = [...schedules]
  const kept: Change[] = []
  for (const queue of queues) {
    const reason = await users.findReasonToKeep(queue.id, countSkipped(queue.id))
    if (reason === undefined) deletions.push(queue)
    else {
      const warnings = [`stays, because ${reason}`]
      kept.push({ ...describeDeletion(queue), action: 'CHANGE_ACTION_NONE', warnings })
    }
  }
  const messages = jobs.map(({ message }) => message)
  const removals = await planJobRemovals(context, messages, call, (job) =>
    countSkipped(job.queue, job.jobId),
  )
  return {
    declarations,
    deletions,
    jobs: removals.map((write, at) => ({
      ...warnOfSchedules(write, users),
      version: jobs[at]?.record.version,
    })),
    kept,
    workers: [...new Set(here.filter(isOwn).map(({ workerId }) => workerId))].sort(),
  }
}

function describeWithRuns(resource: Existing): Change {
  const count = (resource.jitteredCount ?? 0) + (resource.bufferedCount ?? 0)
  const warnings = count === 0 ? [] : [`its deletion skips ${formatCount(count, 'waiting run')}`]
  return { ...describeDeletion(resource), warnings }
}

/** This is no reason to refuse, or one dead node would prevent every deletion. */
function warnOfSilentNodes(context: Context): Warning[] {
  return (context.listSilentNodes?.() ?? []).map((id) => ({
    code: 'WORKERS_UNKNOWN',
    field: 'application',
    message: `may still have workers on node ${id}, which does not answer`,
  }))
}

function warnOfSchedules(write: JobWrite, users: ApplicationUsers): JobWrite {
  const { job, change } = write
  const count = users.countSchedulesOf(job)
  if (change === undefined || count === 0) return write
  const list = `schedctl schedule list --filter target=${job.jobId}`
  const warning =
    `is still run by ${formatCount(count, 'schedule')} that the application has not declared; ` +
    `"${addNamespaceOption(list, job.namespace)}" lists them`
  return { ...write, change: { ...change, warnings: [...change.warnings, warning] } }
}

async function applyDeletion(
  context: Context,
  { namespace, name }: Application,
  { declarations, deletions, jobs }: Plan,
  call: CallContext,
): Promise<Change[]> {
  const write = { call, requestId: '', method: 'DeleteApplication' }
  // The declarations go first. The server would apply one that waits, and create everything again.
  const listStored = () => listDeclarations(context.store.table, namespace, name)
  const planned = new Set(declarations.map(({ record }) => record.version))
  const planRemovals = () => {
    const records = listStored().map(({ record }) => record)
    if (records.every(({ version }) => planned.has(version))) return buildRemovals(records)
    const problem = `application ${joinKey(namespace, name)} has just been declared again`
    throw new SchedulerError('VERSION_MISMATCH', `${problem}, so nothing was deleted`)
  }
  if (listStored().length > 0) await commitChanges(context, write, planRemovals)
  const what = { plans: [], deletions, namespace, requestId: '' }
  const errors = await context.applier.applyPlans(what, call)
  const deleted = deletions.map((one, at) => ({
    ...(errors[at] ? describeDeletion(one) : describeWithRuns(one)),
    error: errors[at] ?? null,
  }))
  // A schedule that is left would go on making runs of a job that nobody has declared.
  if (deleted.some(({ kind, error }) => kind === 'RESOURCE_KIND_SCHEDULE' && error !== null)) {
    const busy = busyError('application', name, 'a schedule of its application is still there')
    const { code, message } = toRichStatus(busy)
    const error = { code, message, details: [] }
    const held = jobs.flatMap(({ change }) => (change ? { ...change, warnings: [], error } : []))
    return [...deleted, ...held]
  }
  const listForms = () =>
    listUnusedForms(
      context,
      jobs.map(({ job }) => job),
    )
  while (listForms().length > 0) {
    await commitChanges(context, write, () => buildRemovals(listForms().slice(0, formsPerEntryMax)))
  }
  return [...deleted, ...(await writeJobs(context, jobs, call))]
}

/** The forms of a job's input are recorded by its name, which another application may share. */
function listUnusedForms({ store, view }: Context, jobs: readonly JobMessage[]) {
  return jobs.flatMap(({ namespace, jobId, application }) => {
    const isShared = view.jobsNamed(namespace, jobId).some((one) => one.application !== application)
    return isShared ? [] : (store.table.get('seenForms', joinKey(namespace, jobId)) ?? [])
  })
}
