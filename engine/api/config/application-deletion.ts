// Implements ConfigService.DeleteApplication. It plans first, and a dry run returns that same plan.
//   RESOURCE-11. Deleting an application removes only what it has declared, and no task (JOB-3). A
//       queue stays while anything else needs it.
//
// The deletion is several writes, of kinds that every version knows. If it is interrupted, another
// call finds what is left.

import { listDeclarations } from '#engine/catalog/declaration-record'
import { applicationLabel, type JobMessage } from '#engine/catalog/job-record'
import { buildRemovals } from '#engine/catalog/resource-table'
import { defaultQueue } from '#engine/kernel/default-names'
import { Violations } from '#engine/kernel/violations'
import { joinKey } from '#machine'
import type { MessageOutputs } from '#proto'
import { formatCount, formatNames } from '../problems/problem.ts'
import type { QueueContext } from '../queues/queue-stats-reader.ts'
import type { CallContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { commitChanges, notFound } from '../request/resource-calls.ts'
import { checkNamespace } from '../request/validate.ts'
import { busyError } from '../service/errors.ts'
import { checkDeclaredName, declaredLabel, listExistingResources } from './application-service.ts'
import { ApplicationUsers } from './application-users.ts'
import type { ConfigApply } from './config-apply.ts'
import type { Deletion } from './config-kinds.ts'
import { describeDeletion } from './config-service.ts'
import { type Application, type JobWrite, planJobRemovals, writeJobs } from './declared-jobs.ts'

type Change = MessageOutputs['ResourceChange']
type Context = QueueContext & { readonly applier: ConfigApply }

const workersNamedMax = 10
/** This many records of input forms are removed by one log entry. */
const formsPerEntryMax = 100

interface Plan {
  readonly revisions: string[]
  /** The schedules come first, because they must be deleted before their queues. */
  readonly deletions: readonly Deletion[]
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
    const { revisions, deletions, jobs, kept } = plan
    const workers = plan.workers.slice(0, workersNamedMax)
    const planned = [...deletions.map(describeDeletion), ...jobs.flatMap((one) => one.change ?? [])]
    const isMissing = revisions.length + planned.length + kept.length === 0
    if (isMissing && !request.allowMissing) throw notFound('application', key)
    if (request.dryRun || isMissing) return { changes: [...planned, ...kept], revisions, workers }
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
    return { changes: [...made, ...kept], revisions, workers }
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
  const jobs = context.view
    .jobs(namespace)
    .flatMap(({ message }) => (message.application === name ? [message] : []))
  const here = connected.filter((worker) => worker.namespace === namespace)
  const isOwn = ({ labels }: (typeof here)[number]): boolean => labels[applicationLabel] === name
  const users = new ApplicationUsers(context, application, {
    workers: here.filter((worker) => !isOwn(worker)),
    call,
  })
  if (queues.length + jobs.length > 0) await users.readSchedules(schedules.map(({ id }) => id))

  const deletions: Deletion[] = [...schedules]
  const kept: Change[] = []
  for (const queue of queues) {
    const reason = await users.findReasonToKeep(queue.id)
    if (reason === undefined) deletions.push(queue)
    else {
      const warnings = [`stays, because ${reason}`]
      kept.push({ ...describeDeletion(queue), action: 'CHANGE_ACTION_NONE', warnings })
    }
  }
  const removals = await planJobRemovals(context, jobs, call)
  return {
    revisions: listDeclarations(context.store.table, namespace, name).map((one) => one.revision),
    deletions,
    jobs: removals.map((write) => warnOfSchedules(write, users)),
    kept,
    workers: [...new Set(here.filter(isOwn).map(({ workerId }) => workerId))].sort(),
  }
}

function warnOfSchedules(write: JobWrite, users: ApplicationUsers): JobWrite {
  const { job, change } = write
  const count = users.countSchedulesOf(job)
  if (change === undefined || count === 0) return write
  const warning =
    `is still run by ${formatCount(count, 'schedule')} that the application has not declared; ` +
    `"schedctl schedule list --filter target=${job.jobId}" lists them`
  return { ...write, change: { ...change, warnings: [...change.warnings, warning] } }
}

async function applyDeletion(
  context: Context,
  { namespace, name }: Application,
  { deletions, jobs }: Plan,
  call: CallContext,
): Promise<Change[]> {
  const write = { call, requestId: '', method: 'DeleteApplication' }
  // The declarations go first. The server would apply one that waits, and create everything again.
  const listStored = () => listDeclarations(context.store.table, namespace, name)
  if (listStored().length > 0) {
    await commitChanges(context, write, () => buildRemovals(listStored().map((one) => one.record)))
  }
  const what = { plans: [], deletions, namespace, requestId: '' }
  const errors = await context.applier.applyPlans(what, call)
  const deleted = deletions.map((one, at) => ({
    ...describeDeletion(one),
    error: errors[at] ?? null,
  }))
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
