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
const attemptsAdvice =
  'give 1 for no retries, or -1 with a maximum age for no limit, or leave it out'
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

/** Refuses a caller's 0 in these fields of an object. The `unsetLimit` of a result passes. */
const refuseWrittenZeros =
  (limits: readonly string[], advice: string) =>
  (check: Check): Check => {
    const checkLimits: Check = (value, field) => {
      check(value, field)
      const given = (value ?? {}) as Readonly<Record<string, unknown>>
      const zero = limits.find((name) => Object.is(given[name], 0))
      if (zero !== undefined) throw invalidArgument(`${field}.${zero}`, `must not be 0: ${advice}`)
    }
    return Object.assign(checkLimits, { fields: check.fields })
  }

type Decorator = (check: Check) => Check

export const withLimits: Decorator = refuseWrittenZeros(['perSecond', 'concurrency'], pauseAdvice)
export const withAttempts: Decorator = refuseWrittenZeros(['maxAttempts'], attemptsAdvice)
export const withQuotas: Decorator = refuseWrittenZeros(
  ['maxWritesPerSecond', 'maxDispatchesPerSecond', 'maxConcurrentDispatches'],
  quotaAdvice,
)
