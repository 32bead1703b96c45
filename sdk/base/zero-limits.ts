// The API reads a limit of 0 as "not set", which usually means unlimited, whereas a caller who
// writes `perSecond: 0` means "none". The generated checks and conversions call these functions to
// keep the two apart.

import { invalidArgument } from './errors.ts'
import { type Check, number, whole } from './shape.ts'

const refuseZero =
  (check: Check, advice: string): Check =>
  (value, field) => {
    if (value === 0) throw invalidArgument(field, `must not be 0: ${advice}`)
    check(value, field)
  }

/**
 * What a result has in place of a limit that is not set. It compares, calculates and serializes as
 * 0, yet can be told from a caller's 0, also after `{ ...limit, concurrency: workerCount }`.
 */
const unsetLimit = -0

const isUnset = (value: unknown): boolean => Object.is(value, unsetLimit)

const orUnlimited =
  (check: Check): Check =>
  (value, field) => {
    if (value !== Infinity && !isUnset(value)) check(value, field)
  }

const pauseAdvice = 'to stop tasks, pause the queue or the key; for no limit, give Infinity'
const attemptsAdvice = 'give 1 for no retries, or -1 with a maximum age for no limit'
const quotaAdvice = "to stop tasks, pause their queues; quotas: {} restores the operator's defaults"

export const rateLimit: Check = orUnlimited(number)
export const concurrencyLimit: Check = orUnlimited(whole)
export const runLimit: Check = orUnlimited(
  refuseZero(whole, 'to stop the runs, pause the schedule; for no limit, give Infinity'),
)
export const concurrentRuns: Check = refuseZero(whole, 'give 1 or more, or pause the schedule')
export const catchupRuns: Check = refuseZero(whole, 'to run none, give the mode that skips them')
export const attemptCount: Check = refuseZero(whole, attemptsAdvice)
export const bulkRate: Check = refuseZero(number, 'give more, or leave it out for the default')
export const bulkBound: Check = refuseZero(whole, 'to change nothing, give dryRun: true')

export const limitOf = (wire: number | string): number => Number(wire) || unsetLimit

export const wireLimit = (limit: number | undefined): number =>
  limit === Infinity ? 0 : limit || 0

/**
 * Refuses a rate or a concurrency of 0. JSON turns `unsetLimit` into a plain 0, so a limit that has
 * all three fields and no `unsetLimit` is taken for a saved copy of a result. A burst has no effect
 * without a rate, so a rate of 0 beside one was meant as a rate.
 */
export function withLimits(check: Check): Check {
  const checkLimit: Check = (value, field) => {
    check(value, field)
    const limit = value as Readonly<Record<string, unknown>>
    const parts = [limit['perSecond'], limit['burst'], limit['concurrency']]
    const isCopy = parts.every((part) => part !== undefined && !isUnset(part))
    if (isCopy && (limit['perSecond'] !== 0 || limit['burst'] === 0)) return
    const zero = ['perSecond', 'concurrency'].find((name) => Object.is(limit[name], 0))
    if (zero !== undefined)
      throw invalidArgument(`${field}.${zero}`, `must not be 0: ${pauseAdvice}`)
  }
  return Object.assign(checkLimit, { fields: check.fields })
}

/**
 * Refuses a zero in the `limits` of a policy whose unset fields are inherited. No other number
 * stands for "inherited", so results have those zeros, and must be accepted when they are written
 * back. A result is recognized by having all the `alwaysRead` fields, which nobody writes by hand.
 */
function refuseWrittenZeros(
  check: Check,
  limits: readonly string[],
  alwaysRead: readonly string[],
  advice: string,
): Check {
  const checkPolicy: Check = (value, field) => {
    check(value, field)
    const policy = (value ?? {}) as Readonly<Record<string, unknown>>
    for (const name of limits) {
      if (policy[name] !== 0 || alwaysRead.every((one) => policy[one] !== undefined)) continue
      throw invalidArgument(`${field}.${name}`, `must not be 0: ${advice}`)
    }
  }
  return Object.assign(checkPolicy, { fields: check.fields })
}

const retryFields = ['backoffMultiplier', 'ignoreRetryAfter', 'rules']

export const withAttempts = (check: Check): Check =>
  refuseWrittenZeros(check, ['maxAttempts'], retryFields, attemptsAdvice)

const dispatchQuotas = ['maxWritesPerSecond', 'maxDispatchesPerSecond', 'maxConcurrentDispatches']
const quotaFields = [...dispatchQuotas, 'maxLiveTasks', 'maxSchedules', 'maxQueues']

export const withQuotas = (check: Check): Check =>
  refuseWrittenZeros(check, dispatchQuotas, quotaFields, quotaAdvice)
