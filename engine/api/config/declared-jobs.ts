// The part of DeclareApplication that concerns jobs: it validates them, compares them with the
// stored ones, and writes the differences.
//   JOB-3. Removing a job never drops a task that somebody has enqueued. An old instance removes a
//       new job for a moment during an ordinary deploy, and a rollback brings an old job back.

import { buildJobKey, jobCodec, type JobMessage } from '#engine/catalog/job-record'
import { type ResourceChange, resourceLimits } from '#engine/catalog/resource-table'
import { addNamespaceOption, defaultQueue } from '#engine/kernel/default-names'
import { SchedulerError } from '#engine/kernel/errors'
import { computeInputForm, withInputForm } from '#engine/kernel/input-form'
import type { Violations } from '#engine/kernel/violations'
import {
  apiLimits,
  type JsonValue,
  type MessageOutputs,
  namePatterns,
  toJson,
  wholeMessage,
} from '#proto'
import { countJobTasks } from '../jobs/job-stats.ts'
import type { CallContext, ServiceContext } from '../request/context.ts'
import { commitChanges } from '../request/resource-calls.ts'
import { toRichStatus } from '../request/status.ts'
import { tooMany } from '../request/validate.ts'
import type { Warning } from '../request/warnings.ts'
import { adviseOnDifferences, describeDifferences } from '../tasks/input/ambiguous-jobs.ts'
import { applyJobPolicy } from '../tasks/input/job-policy.ts'
import { inputRules } from '../tasks/input/task-defaults.ts'
import { isJson, parseTaskDefinition } from '../tasks/input/task-input.ts'
import type { GivenResource } from './config-calls.ts'
import { diffJson } from './config-diff.ts'
import { hashDeclared } from './config-kinds.ts'

type Change = MessageOutputs['ResourceChange']
type Template = MessageOutputs['TaskTemplate']

/** The number of jobs that one log entry writes, which keeps it below a megabyte or so. */
const jobsPerEntryMax = 50

export interface Application {
  readonly namespace: string
  readonly name: string
}

export interface JobDeclarations {
  readonly application: Application
  readonly jobs: readonly MessageOutputs['JobDeclaration'][]
  /** The queues and schedules that are declared together with the jobs. */
  readonly resources: readonly GivenResource[]
}

/** Validates the jobs, and returns them in their stored form. */
export function parseJobs(
  context: ServiceContext,
  v: Violations,
  { application, jobs, resources }: JobDeclarations,
): { readonly jobs: JobMessage[]; readonly warnings: Warning[] } {
  const { namespace, name } = application
  const warnings: Warning[] = []
  if (jobs.length > apiLimits.applicationJobCountMax) {
    v.add('jobs', tooMany(jobs, apiLimits.applicationJobCountMax))
    return { jobs: [], warnings }
  }
  const named = new Set<string>()
  const rules = { violations: v, nowMs: context.clock.wallMs(), ...inputRules(context, namespace) }
  const hasQueue = (id: string): boolean =>
    context.view.queue(namespace, id) !== undefined ||
    resources.some((one) => one.kind.field === 'queue' && one.id === id)
  let schemaBytesLeft: number = apiLimits.applicationSchemaBytesMax
  const checkQueue = (field: string, queue: string): void => {
    if (hasQueue(queue)) return
    const description = `there is no queue ${queue}: add it to resources`
    v.addViolation({ field, description, missingQueue: queue })
  }
  const parsed = jobs.map((given, at) => {
    const { jobId } = given
    const path = `jobs[${at}].`
    if (!namePatterns.handler.test(jobId) || !namePatterns.handler.test(`${jobId}:failure`)) {
      v.add(`${path}job_id`, 'must be 1 to 120 of [A-Za-z0-9_.:~-]')
    } else if (named.has(jobId)) v.add(`${path}job_id`, `job ${jobId} is given twice`)
    named.add(jobId)
    const content = { target: null, payload: Buffer.alloc(0), contentType: '' }
    const taskTemplate = { ...(given.taskTemplate ?? wholeMessage('TaskTemplate')), ...content }
    const queue = taskTemplate.queue || defaultQueue
    checkQueue(`${path}task_template.queue`, queue)
    for (const [position, { queue: named }] of taskTemplate.callbacks.entries()) {
      if (named) checkQueue(`${path}task_template.callbacks[${position}].queue`, named)
    }
    const problem = findSchemaProblem(given.inputSchema, schemaBytesLeft)
    if (problem !== undefined) {
      const message = `of the job ${jobId} is left out, because ${problem}`
      warnings.push({ code: 'SCHEMA_LEFT_OUT', field: `${path}input_schema`, message })
    }
    const inputSchema = problem === undefined ? given.inputSchema : ''
    schemaBytesLeft -= Buffer.byteLength(inputSchema)
    const scheduleId = resources.find((one) => findHandler(one) === jobId)?.id ?? ''
    const declaration = { ...given, taskTemplate, inputSchema }
    const fields = { namespace, jobId, application: name, queue, declaration, scheduleId }
    const job = { ...wholeMessage('DeclaredJob'), ...fields }
    // Check a task of the job now. Otherwise a mistake in the policy would fail every producer.
    const task = applyJobPolicy(job, { target: { worker: {} }, priority: taskTemplate.priority })
    parseTaskDefinition(task, { ...rules, path: `${path}task_template.` })
    return job
  })
  return { jobs: parsed, warnings }
}

/** A schema only helps people to run a job, so a bad one must not keep it from being declared. */
function findSchemaProblem(schema: string, bytesLeft: number): string | undefined {
  const bytes = Buffer.from(schema)
  if (bytes.length === 0) return undefined
  if (bytes.length > apiLimits.jobSchemaBytesMax) return 'it is larger than 16 KiB'
  if (bytes.length > bytesLeft) return "the application's schemas are larger than 1 MiB in all"
  return isJson(bytes) ? undefined : 'it is not JSON'
}

const templateOf = ({ message }: GivenResource): Template | undefined =>
  (message['taskTemplate'] as Template | null | undefined) ?? undefined

/** Returns the handler that a declared schedule runs, if it runs one. */
export function findHandler(resource: GivenResource): string | undefined {
  return templateOf(resource)?.target?.worker?.handler
}

/**
 * Copies the policy of a job into the schedule that runs it. A change of the policy then changes
 * the schedule's declaration too, so that the schedule is written again.
 */
export function withDeclaredPolicy(
  resource: GivenResource,
  jobs: readonly JobMessage[],
): GivenResource {
  const template = templateOf(resource)
  const job = template && jobs.find(({ jobId }) => jobId === findHandler(resource))
  if (template === undefined || job === undefined) return resource
  const merged = applyJobPolicy(job, template)
  // An empty queue already means `default`. Spelling it out would change the schedule's hash, and
  // so undo an operator's edits when an application begins to declare its jobs.
  const queue = job.queue === defaultQueue ? template.queue : merged.queue
  return { ...resource, message: { ...resource.message, taskTemplate: { ...merged, queue } } }
}

/**
 * Names the form of the input in a schedule that is created while older workers still run. Clients
 * leave it out, since each change of a schema would otherwise undo an operator's edits.
 */
export function withDeclaredForm<Resource extends GivenResource>(
  resource: Resource,
  jobs: JobDeclarations['jobs'],
): Resource {
  const template = templateOf(resource)
  const job = template && jobs.find(({ jobId }) => jobId === findHandler(resource))
  if (template === undefined || job === undefined) return resource
  const contentType = withInputForm(template.contentType, computeInputForm(job.inputSchema))
  const taskTemplate = { ...template, contentType }
  return { ...resource, message: { ...resource.message, taskTemplate } }
}

export interface JobDifferences {
  readonly missing: readonly JobMessage[]
  readonly changed: readonly JobMessage[]
  /** The stored jobs that are no longer declared, including those that are marked as removed. */
  readonly undeclared: readonly JobMessage[]
}

export function compareJobs(
  { view }: ServiceContext,
  { namespace, name }: Application,
  declared: readonly JobMessage[],
): JobDifferences {
  const stored = view.jobs(namespace).filter(({ message }) => message.application === name)
  const left = new Map(stored.map(({ message }) => [message.jobId, message]))
  const [missing, changed] = [[], []] as [JobMessage[], JobMessage[]]
  const hash = (job: JobMessage): string => hashDeclared(toJson('DeclaredJob', job))
  for (const job of declared) {
    const found = left.get(job.jobId)
    left.delete(job.jobId)
    if (found === undefined || found.removed) missing.push(job)
    else if (hash(found) !== hash(job)) changed.push(job)
  }
  return { missing, changed, undeclared: [...left.values()] }
}

export function describeJobChange({ jobId }: JobMessage, action: Change['action']): Change {
  const kind = 'RESOURCE_KIND_JOB'
  return { kind, resourceId: jobId, action, fields: [], error: null, warnings: [] }
}

export interface JobWrite {
  readonly job: JobMessage
  readonly deletesRecord?: boolean
  readonly isUnchanged?: boolean
  /** If this is set, the write fails unless the stored job still has this version. */
  readonly version?: number | undefined
  /** What the caller is told. It is absent if only the record of a removed job is cleaned up. */
  readonly change: Change | undefined
}

export function storeJobs(
  context: ServiceContext,
  { missing, changed }: JobDifferences,
  call: CallContext,
): Promise<Change[]> {
  const created = missing.map((job): JobWrite => {
    const change = describeJobChange(job, 'CHANGE_ACTION_CREATE')
    return { job, change: { ...change, warnings: warnOfSharedName(context, job) } }
  })
  const updated = changed.map((job): JobWrite => {
    const stored = context.view.jobsNamed(job.namespace, job.jobId)
    const before = stored.find(({ application }) => application === job.application)
    const fields = diffJson(toShownJson(before), toShownJson(job))
    return { job, change: { ...describeJobChange(job, 'CHANGE_ACTION_UPDATE'), fields } }
  })
  return writeJobs(context, [...created, ...updated], call)
}

/** A schema would fill the deploy's output and the audit log, so only its hash is shown. */
function toShownJson(job: JobMessage | undefined): JsonValue {
  const schema = job?.declaration?.inputSchema ?? ''
  return toJson('JobDeclaration', {
    ...job?.declaration,
    inputSchema: schema && hashDeclared(schema),
  })
}

function warnOfSharedName({ view }: ServiceContext, job: JobMessage): string[] {
  const named = view.jobsNamed(job.namespace, job.jobId)
  return named.flatMap((other) => {
    const differences = describeDifferences([other, job])
    if (other.application === job.application || differences === undefined) return []
    const { application, queue } = other
    const fact = `is also a job of the application ${application}, in the queue ${queue}`
    const [first] = [application, job.application].sort()
    const effect =
      queue === job.queue
        ? `a task gets the policy of ${first}, so declare the job alike in each, or rename one`
        : 'a task of either has to name its queue'
    const advice = adviseOnDifferences([other, job])
    return [`${fact}; ${effect}; they disagree on ${differences}; ${advice}`]
  })
}

/** Finds another application's job that the same tasks belong to, because it has the same queue. */
export function findHeir({ view }: ServiceContext, job: JobMessage): JobMessage | undefined {
  const named = view.jobsNamed(job.namespace, job.jobId)
  return named.find((other) => other.application !== job.application && other.queue === job.queue)
}

/** Removes the jobs that a declaration no longer has. It reports each of them only once. */
export async function removeJobs(
  context: ServiceContext,
  jobs: readonly JobMessage[],
  call: CallContext,
): Promise<Change[]> {
  const planned = await planJobRemovals(context, jobs, call)
  const writes = planned.map((one, at) => (jobs[at]?.removed ? { ...one, change: undefined } : one))
  return await writeJobs(context, writes, call)
}

/**
 * Plans one write for each job. A job that still has unfinished tasks is only marked, so that the
 * list of jobs goes on showing that nobody runs them (JOB-3). A later call deletes its record.
 * `countSkipped` says how many of those tasks the caller will have ended by then.
 */
export async function planJobRemovals(
  context: ServiceContext,
  jobs: readonly JobMessage[],
  call: CallContext,
  countSkipped: (job: JobMessage) => number = () => 0,
): Promise<JobWrite[]> {
  const counted = await countJobTasks(context, jobs, call)
  return jobs.map((job, at): JobWrite => {
    const totals = findHeir(context, job) === undefined ? counted[at] : undefined
    const { waiting = 0, running = 0, lowerBound = false } = totals ?? {}
    const count = Math.max(0, waiting - countSkipped(job)) + running
    const deletesRecord = count === 0 && !lowerBound
    const cancel = addNamespaceOption(
      `schedctl task cancel --target ${job.jobId} --queue ${job.queue}`,
      job.namespace,
    )
    const advice = `they wait for a worker that has this job; "${cancel}" cancels them`
    const amount = lowerBound ? `at least ${count}` : count
    const warnings = count === 0 ? [] : [`${amount} of its tasks have not ended: ${advice}`]
    const isUnchanged = job.removed && !deletesRecord
    const action = isUnchanged ? 'CHANGE_ACTION_NONE' : 'CHANGE_ACTION_DELETE'
    const change = { ...describeJobChange(job, action), warnings }
    return { job: { ...job, removed: true, scheduleId: '' }, deletesRecord, isUnchanged, change }
  })
}

export async function writeJobs(
  context: ServiceContext,
  writes: readonly JobWrite[],
  call: CallContext,
): Promise<Change[]> {
  const changes: Change[] = []
  for (let at = 0; at < writes.length; at += jobsPerEntryMax) {
    const some = writes.slice(at, at + jobsPerEntryMax)
    const needed = some.filter(({ isUnchanged }) => isUnchanged !== true)
    const plan = (): ResourceChange[] => needed.flatMap((one) => planWrite(context, one))
    const write = { call, requestId: '', method: 'DeclareApplication' }
    const error =
      needed.length === 0
        ? null
        : await commitChanges(context, write, plan).then(() => null, toFinalStatus)
    for (const { change } of some) if (change !== undefined) changes.push({ ...change, error })
  }
  return changes
}

function planWrite({ store }: ServiceContext, write: JobWrite): ResourceChange[] {
  const { job, deletesRecord, version } = write
  const key = buildJobKey(job)
  const stored = store.table.get('job', key)?.version
  // Whoever has deleted the job meanwhile has done this write's work.
  if (stored === undefined && version !== undefined) return []
  const expected = version ?? stored ?? 'absent'
  if (deletesRecord !== true) return [{ kind: 'job', key, expected, value: jobCodec.encode(job) }]
  return expected === 'absent' ? [] : [{ kind: 'job', key, expected, value: undefined }]
}

/**
 * Returns whether a retry would not cure the error, as with a full catalog. Clients retry a failed
 * declaration before they start their workers, so the call must not fail for such a reason.
 */
export function isFinalError(error: unknown): error is SchedulerError {
  if (!(error instanceof SchedulerError)) return false
  return error.tryAgain === 'no' || Object.hasOwn(resourceLimits, error.metadata['limit'] ?? '')
}

function toFinalStatus(error: unknown): Change['error'] {
  if (!isFinalError(error)) throw error
  const { code, message } = toRichStatus(error)
  return { code, message, details: [] }
}
