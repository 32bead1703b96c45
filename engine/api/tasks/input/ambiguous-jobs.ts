// Handles a task that could belong to several jobs, because applications have declared the same
// name and the task's queue does not choose between them. Such a task is never refused, since its
// producer may be older than the second declaration.
//   JOB-5. A task gets every field on which its possible jobs agree. If it leaves a field unset on
//       which they disagree, its creator gets a warning.

import { isDeepStrictEqual } from 'node:util'
import type { JobMessage } from '#engine/catalog/job-record'
import type { WireTask } from '#engine/kernel/wire-types'
import { type MessageOutputs, type RetryPolicy, snakeCase, toJson, wholeMessage } from '#proto'
import type { Warning } from '#engine/api/request/warnings'
import { mergeRetryPolicies } from './task-defaults.ts'

type Template = MessageOutputs['TaskTemplate']

/** The fields that a task takes from its job's template. */
const inheritedFields = [
  'queue',
  'priority',
  'retryPolicy',
  'attemptTimeout',
  'startDeadline',
  'deliveryGuarantee',
  'concurrencyKey',
  'fairness',
  'labels',
  'metadata',
  'callbacks',
] as const

function readPolicy({ declaration, queue }: JobMessage): Template {
  return { ...(declaration?.taskTemplate ?? wholeMessage('TaskTemplate')), queue }
}

type InheritedField = (typeof inheritedFields)[number]

const differ = ([first, ...others]: readonly unknown[]): boolean =>
  others.some((other) => !isDeepStrictEqual(other, first))

function findDisputedFields(jobs: readonly JobMessage[]): InheritedField[] {
  const policies = jobs.map(readPolicy)
  return inheritedFields.filter((field) => differ(policies.map((one) => one[field])))
}

const hasFailureHandler = (job: JobMessage): boolean => job.declaration?.hasFailureHandler === true

/**
 * Returns the job whose policy the task gets. Jobs in one queue are run by the same workers, so the
 * first stands for all. Otherwise a limit of 2 attempts and one of 3 would result in no limit.
 */
export function mergeDeclarations(jobs: readonly JobMessage[]): JobMessage | undefined {
  const [first] = jobs
  if (first === undefined || jobs.every(({ queue }) => queue === first.queue)) return first
  const unset = wholeMessage('TaskTemplate')
  const taskTemplate = readPolicy(first)
  for (const field of findDisputedFields(jobs))
    Object.assign(taskTemplate, { [field]: unset[field] })
  const agreed = { taskTemplate, hasFailureHandler: jobs.every(hasFailureHandler) }
  return { ...first, queue: '', declaration: { ...wholeMessage('JobDeclaration'), ...agreed } }
}

const listInWords = (items: readonly string[]): string => new Intl.ListFormat('en-GB').format(items)

const deletionAdvice =
  'if one of the applications is no longer used, "schedctl application delete NAME" removes it'

/** Names everything in which the jobs differ, or returns undefined if they agree. */
export function describeDifferences(jobs: readonly JobMessage[]): string | undefined {
  const names = findDisputedFields(jobs).map(snakeCase)
  if (disputeFailureHandler(jobs)) names.push('the failure handler')
  return names.length === 0 ? undefined : listInWords(names)
}

/** Returns the end of a warning, which helps the reader to find the difference and remove it. */
export function adviseOnDifferences(jobs: readonly JobMessage[]): string {
  const parts = findDisputedRetryFields(jobs)
  if (parts.length === 0) return deletionAdvice
  return `their retry policies differ in ${listInWords(parts)}; ${deletionAdvice}`
}

function findDisputedRetryFields(jobs: readonly JobMessage[]): string[] {
  const policies = jobs.map((job) => toJson('RetryPolicy', readPolicy(job).retryPolicy ?? {}))
  const byField = policies as Readonly<Record<string, unknown>>[]
  const fields = new Set(byField.flatMap(Object.keys))
  return [...fields]
    .filter((field) => differ(byField.map((one) => one[field])))
    .map(snakeCase)
    .sort()
}

const disputeFailureHandler = (jobs: readonly JobMessage[]): boolean =>
  differ(jobs.map(hasFailureHandler))

/** Returns whether the task leaves the field, or a part of it, to jobs that disagree on that. */
function dependsOnJob(jobs: readonly JobMessage[], task: WireTask, field: InheritedField): boolean {
  const policies = jobs.map(readPolicy)
  if (field === 'labels' || field === 'metadata') {
    return differ(policies.map((one) => ({ ...one[field], ...task[field] })))
  }
  if (field !== 'retryPolicy') return !isSet(task[field])
  const merged = policies.map((one) =>
    mergeRetryPolicies(task.retryPolicy ?? null, one.retryPolicy),
  )
  return differ(merged.map((one) => toJson('RetryPolicy', (one ?? {}) as RetryPolicy)))
}

/** Returns the text of the warning, or undefined if the disagreement does not affect the task. */
export function describeDispute(jobs: readonly JobMessage[], task: WireTask): string | undefined {
  const disputed = findDisputedFields(jobs)
  const isAffected =
    disputeFailureHandler(jobs) || disputed.some((field) => dependsOnJob(jobs, task, field))
  const [first] = jobs
  if (first === undefined || !isAffected) return undefined
  const owners = listInWords(jobs.map((job) => `${job.application} (queue ${job.queue})`))
  const differences = describeDifferences(jobs)
  const cause = `${first.jobId} is a job of ${owners}, which disagree on ${differences}`
  const effect = disputed.includes('queue')
    ? `the task goes to the queue ${task.queue || 'default'} with only what they agree on, so ` +
      'name the queue of the job that you mean'
    : `the task gets the policy of ${first.application} where it sets nothing itself, so ` +
      'declare the job alike in each, or rename one'
  return `${cause}; ${effect}; ${adviseOnDifferences(jobs)}`
}

function isSet(value: unknown): boolean {
  if (typeof value === 'object' && value !== null) return Object.keys(value).length > 0
  return Boolean(value) && value !== 'DELIVERY_GUARANTEE_UNSPECIFIED'
}

export function disputeWarnings(path: string, { jobDispute: message }: WireTask): Warning[] {
  const field = `${path}target.worker.handler`
  return message === undefined ? [] : [{ code: 'AMBIGUOUS_JOB', field, message }]
}
