// Handles a task that could belong to several jobs, because applications have declared the same
// name and the task's queue does not choose between them. Such a task is never refused, since its
// producer may be older than the second declaration.
//   JOB-5. A task gets every field on which its possible jobs agree. If it leaves a field unset on
//       which they disagree, its creator gets a warning.

import { isDeepStrictEqual } from 'node:util'
import type { JobMessage } from '#engine/catalog/job-record'
import type { WireTask } from '#engine/kernel/wire-types'
import { type MessageOutputs, snakeCase, wholeMessage } from '#proto'
import type { Warning } from '#engine/api/request/warnings'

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

function findDisputedFields(jobs: readonly JobMessage[]): (typeof inheritedFields)[number][] {
  const [first, ...others] = jobs.map(readPolicy)
  return inheritedFields.filter((field) =>
    others.some((other) => !isDeepStrictEqual(other[field], first?.[field])),
  )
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

/** Returns the text of the warning, or undefined if the disagreement does not affect the task. */
export function describeDispute(jobs: readonly JobMessage[], task: WireTask): string | undefined {
  const disputed = findDisputedFields(jobs)
  const open = disputed.filter((field) => !isSet(task[field])).map(snakeCase)
  if (new Set(jobs.map(hasFailureHandler)).size > 1) open.push('the failure handler')
  const [first] = jobs
  if (first === undefined || open.length === 0) return undefined
  const owners = listInWords(jobs.map((job) => `${job.application} (queue ${job.queue})`))
  const cause = `${first.jobId} is a job of ${owners}, which disagree on ${listInWords(open)}`
  if (!disputed.includes('queue')) {
    const fix = 'declare the job alike in each, or rename one'
    return `${cause}; the task gets the policy of ${first.application}, so ${fix}`
  }
  const queue = task.queue || 'default'
  const effect = `the task goes to the queue ${queue} with only what they agree on`
  return `${cause}; ${effect}, so name the queue of the job that you mean`
}

function isSet(value: unknown): boolean {
  if (typeof value === 'object' && value !== null) return Object.keys(value).length > 0
  return Boolean(value) && value !== 'DELIVERY_GUARANTEE_UNSPECIFIED'
}

export function disputeWarnings(path: string, { jobDispute: message }: WireTask): Warning[] {
  const field = `${path}target.worker.handler`
  return message === undefined ? [] : [{ code: 'AMBIGUOUS_JOB', field, message }]
}
