// Hashes the content of a whole request, so that a retry can be told from a reused request id.
//
// A decoded request has every field of its schema, so a new field would change the hash of requests
// that do not use it. During a rolling upgrade, a retry that reaches a node of the other version
// would then be refused although its write was applied. Newer fields therefore count only if set.

import { hashContentExcept } from '#engine/kernel/hash'

/** The fields that 0.8.0 lacked, by the name of the field that holds their message. */
const newerFields: ReadonlyMap<string, readonly string[]> = new Map([
  ['request', ['newIdempotencyKey', 'jobId', 'jobQueue', 'hasRunBefore']],
  [
    'task',
    ['renewedIdempotencyKey', 'contentInDoubt', 'snoozed', 'steps', 'remembered', 'pauseReason'],
  ],
  ['inFlightAttempt', ['earlierTarget']],
  ['overrides', ['newIdempotencyKey', 'attemptTimeout', 'retryPolicy']],
  ['callbacks', ['queue']],
  ['spec', ['endDate', 'excludeDates']],
  ['stats', ['lastSuccess', 'lastFailure', 'recoveredCount', 'expiredCount']],
])

export function hashRequest(request: object): number {
  // Deletes have always had `force`, while redrives and reruns have got it later.
  const { force, ...unforced } = request as { readonly force?: boolean }
  const keepsForce = force === true || 'allowMissing' in request
  return hashContentExcept('request', keepsForce ? request : unforced, isUnsetNewerField)
}

function isUnsetNewerField(holder: string, name: string, field: unknown): boolean {
  return !isSet(field) && newerFields.get(holder)?.includes(name) === true
}

/** A 64-bit integer is decoded as a string, so its zero is truthy. */
const isSet = (field: unknown): boolean =>
  Array.isArray(field) ? field.length > 0 : Boolean(field) && field !== '0'
