// Gives a task the policy of its job, which is the declared job that has the name of the task's
// handler. The policy is copied when the task is written, as a queue's defaults are, so nothing
// after the API needs to know about jobs.
//   JOB-1. What a task's creator sets wins. The job's declaration comes next, and then the queue.
//   JOB-2. A request for one job is never answered with a task of another.

import { applicationLabel, type JobMessage } from '#engine/catalog/job-record'
import type { ResourceView } from '#engine/catalog/resource-view'
import { defaultNamespace, defaultQueue } from '#engine/kernel/default-names'
import { SchedulerError } from '#engine/kernel/errors'
import type { WireTask } from '#engine/kernel/wire-types'
import { namespaceOf, type Outcome } from '#machine'
import { wholeMessage } from '#proto'
import { describeDispute, mergeDeclarations } from './ambiguous-jobs.ts'
import { mergeRetryPolicies } from './task-defaults.ts'

type Callbacks = NonNullable<WireTask['callbacks']>

/**
 * Returns the task with its job's policy, or the task itself if it belongs to no job. `namespace`
 * applies if the task names none.
 */
export function withJobPolicy(view: ResourceView, namespace: string, task: WireTask): WireTask {
  const jobs = findJobs(view, namespace, task)
  const job = mergeDeclarations(jobs)
  if (job === undefined) return task
  const merged = { ...applyJobPolicy(job, task), asGiven: task }
  return jobs.length === 1 ? merged : { ...merged, jobDispute: describeDispute(jobs, task) }
}

const noJobs: readonly JobMessage[] = []

/** Finds the jobs that the task may belong to. Several are found only if they share a name. */
export function findJobs(
  view: ResourceView,
  around: string,
  task: WireTask,
): readonly JobMessage[] {
  const handler = task.target?.worker?.handler
  if (!handler) return noJobs
  const namespace = task.namespace || around || defaultNamespace
  const jobs = view.jobsNamed(namespace, handler)
  if (jobs.length === 0) return jobs
  const { queue } = task
  const inQueue = jobs.filter((job) => job.queue === (queue || defaultQueue))
  if (inQueue.length > 0) return inQueue
  // Another application may have a handler of the same name in its own queue. Its tasks must not
  // get this job's policy, and least of all a callback to a failure handler that it does not have.
  const owner = queue ? view.queue(namespace, queue)?.message.labels[applicationLabel] : undefined
  return owner === undefined ? jobs : jobs.filter((job) => job.application === owner)
}

/** Fills in what the task leaves unset (JOB-1). */
export function applyJobPolicy(job: JobMessage, task: WireTask): WireTask {
  const declared = job.declaration?.taskTemplate ?? wholeMessage('TaskTemplate')
  const { deliveryGuarantee: guarantee = unsetGuarantee } = task
  return {
    ...task,
    ...mergeAttemptPolicy(job, task),
    queue: task.queue || job.queue,
    priority: task.priority || (bringsOwnPolicy(declared, task) ? 0 : declared.priority),
    deliveryGuarantee: guarantee === unsetGuarantee ? declared.deliveryGuarantee : guarantee,
    labels: { ...declared.labels, ...task.labels },
    metadata: { ...declared.metadata, ...task.metadata },
    concurrencyKey: task.concurrencyKey || declared.concurrencyKey,
    fairness: task.fairness ?? declared.fairness,
    callbacks: mergeCallbacks(job, task.callbacks ?? []),
  }
}

const unsetGuarantee = 'DELIVERY_GUARANTEE_UNSPECIFIED'
const mainFields = ['queue', 'retryPolicy', 'attemptTimeout', 'startDeadline'] as const

/**
 * Decides whether a task's priority 0 is meant, since the API cannot tell 0 from no priority. A
 * client that has the job's code sends the job's whole policy, with its priority. If such a task
 * has 0, the caller has asked for that, for example to let a backfill run last.
 */
function bringsOwnPolicy(declared: WireTask, task: WireTask): boolean {
  const fields = mainFields.filter((field) => declared[field])
  return fields.length === 0 ? Boolean(task.queue) : fields.every((field) => task[field])
}

/**
 * Fills in the fields that revert to the job's value when an update clears them. An update that
 * removes a label or a callback means just that, so the other fields are not filled in again.
 */
export function withJobFallbacks(view: ResourceView, namespace: string, task: WireTask): WireTask {
  const job = mergeDeclarations(findJobs(view, namespace, task))
  return job === undefined ? task : { ...task, ...mergeAttemptPolicy(job, task) }
}

function mergeAttemptPolicy({ declaration }: JobMessage, task: WireTask): WireTask {
  const declared = declaration?.taskTemplate
  return {
    retryPolicy: mergeRetryPolicies(task.retryPolicy ?? null, declared?.retryPolicy ?? null),
    attemptTimeout: task.attemptTimeout ?? declared?.attemptTimeout ?? null,
    startDeadline: task.startDeadline ?? declared?.startDeadline ?? null,
  }
}

/** A client that has the job's code adds the failure callback itself, so it must not be doubled. */
function mergeCallbacks({ jobId, declaration }: JobMessage, own: Callbacks): Callbacks {
  const handler = `${jobId}:failure`
  const isFailure = ({ target }: Callbacks[number]): boolean => target?.worker?.handler === handler
  const declared: Callbacks = declaration?.taskTemplate?.callbacks ?? []
  const others = own.every(isFailure) ? declared : own
  const failure = own.find(isFailure) ?? declared.find(isFailure)
  const implied = declaration?.hasFailureHandler === true ? [buildFailureCallback(handler)] : []
  if (others === own && own.some(isFailure)) return own
  return [...others.filter((one) => !isFailure(one)), ...(failure ? [failure] : implied)]
}

function buildFailureCallback(handler: string): Callbacks[number] {
  return {
    events: ['CALLBACK_EVENT_DEAD_LETTER', 'CALLBACK_EVENT_MISSED'],
    target: { worker: { handler } },
    consecutiveFailures: 0,
    includePayload: true,
    queue: '',
  }
}

/**
 * Throws if a creation found its id taken by a task with another handler, and either of the two
 * belongs to a job (JOB-2). Otherwise KEEP would report work as accepted that is never done.
 */
export function assertSameJob(
  view: ResourceView,
  created: { readonly name: { readonly key: string }; readonly isJob: boolean },
  outcome: Outcome | undefined,
): void {
  if (outcome?.ok !== false || outcome.otherHandler === undefined) return
  const { key } = created.name
  const { otherHandler: job, state = '' } = outcome
  if (!created.isJob && view.jobsNamed(namespaceOf(key), job).length === 0) return
  const owner = job === '' ? 'is not a task of this job' : `belongs to the job ${job}`
  const remedy = 'jobs share their ids, so put the name of the job into the id'
  throw new SchedulerError('TASK_EXISTS', `task ${key} exists already, and ${owner}; ${remedy}`, {
    metadata: { task: key, state, job },
  })
}
