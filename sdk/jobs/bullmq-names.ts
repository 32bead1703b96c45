// Tells people who come from BullMQ what its options and states are called here. BullMQ's names are
// refused instead of translated, because most of them differ in their units or defaults too.

import { invalidArgument } from '../base/errors.ts'
import type { Check } from '../base/shape.ts'

const dedupe = "pass dedupe: { key, onConflict: 'return-existing' } to enqueue"

/** The advice names the place of each option, so that it is right wherever the name was used. */
const optionAdvice = new Map([
  ['jobId', "pass id to enqueue, with ifExists: 'keep' to ignore a duplicate"],
  ['delay', "pass in to enqueue, as in { in: '5s' }; the wait before a retry is retry.minBackoff"],
  ['attempts', 'write retry: { attempts: 3 }'],
  ['backoff', "write retry: { minBackoff: '2s' }, with backoffMultiplier: 1 for a fixed wait"],
  ['backoffStrategy', "list the waits, as in retry: { after: ['1m', '3m'] }"],
  ['settings', "for a backoffStrategy, give the job retry: { after: ['1m', '3m'] }"],
  [
    'removeOnComplete',
    "give the queue retention: { maxAgeByState: { completed: '1m' } } or { maxCount }",
  ],
  ['removeOnFail', "give the queue deadLetters: { retention: '1d' } or { maxCount }"],
  ['deduplication', dedupe],
  ['debounce', dedupe],
  ['repeat', 'give the job cron or every, or call job.schedule(id, when, input)'],
  ['pattern', 'write cron'],
  ['tz', 'write timeZone'],
  ['startDate', 'write startTime'],
  ['endDate', 'write endTime'],
  ['immediately', 'call job.schedule(id, { cron, immediately: true }, input)'],
  ['lifo', 'give urgent jobs a higher priority, up to 9'],
  ['parent', 'build a group with all(children).next(parent)'],
  ['defaultJobOptions', 'give the application defaults'],
  ['connection', 'give the application client: { endpoints }, or set SCHEDD_ENDPOINTS'],
  ['prefix', 'give the application client: { namespace }, or set SCHEDD_NAMESPACE'],
  ['limiter', "give the queue limit: { perSecond }, in the application's queues"],
  ['concurrency', 'pass queueConcurrency to app.work(), or give the queue limit: { concurrency }'],
  ['lockDuration', 'pass leaseTtl to app.work()'],
  ['stalledInterval', 'pass leaseTtl to app.work()'],
  ['maxStalledCount', 'only the first lost worker costs no attempt, so set retry: { attempts }'],
  ['useWorkerThreads', 'pass processes to app.work(), which runs jobs in child processes'],
  ['workerForkOptions', "job processes get the worker's own flags and environment"],
  ['autorun', 'a worker runs only once you call app.work() or app.start()'],
  ['metrics', 'the cluster always counts, so call app.client.history({ queue })'],
])

const stateAdvice = new Map([
  ['delayed', "'pending' and 'retrying'"],
  ['waiting-children', "'pending'"],
  ['wait', "'ready'"],
  ['waiting', "'ready'"],
  ['paused', "'ready'"],
  ['prioritized', "'ready'"],
  ['active', "'claimed' and 'running'"],
])

/** Throws if the options have a name of BullMQ's that is not among the fields of `check`. */
export function refuseBullmqOptions(options: unknown, check: Check, field: string): void {
  if (typeof options !== 'object' || options === null) return
  for (const name in options) {
    const advice = optionAdvice.get(name)
    if (advice === undefined || check.fields?.has(name)) continue
    const path = field === '' ? name : `${field}.${name}`
    throw invalidArgument(path, `is not a field, but BullMQ's name: ${advice}`)
  }
}

/** Extends the check of an object, so that it explains BullMQ's names. */
export function explainBullmqOptions(check: Check): Check {
  const explaining: Check = (options, field) => {
    refuseBullmqOptions(options, check, field)
    check(options, field)
  }
  return Object.assign(explaining, { fields: check.fields })
}

export function refuseBullmqState(state: string, field: string): void {
  const ours = stateAdvice.get(state)
  if (ours !== undefined) throw invalidArgument(field, `"${state}" is BullMQ's name: write ${ours}`)
}
