// What attempts and claims tell beside the essentials, as msgpack arrays that commands and records
// share. A code keeps its meaning and a field its place; new ones go to the end.

import { assert } from '#base/assert'
import type {
  AttemptDetails,
  DedupeConflict,
  FailureKind,
  Reservation,
  ReservationRecord,
  ResultDetails,
} from '#machine'

const failureKinds: readonly FailureKind[] = [
  'NONE',
  'HTTP_STATUS',
  'TIMEOUT',
  'CONNECT',
  'DNS',
  'TLS',
  'BLOCKED',
  'BROKER',
  'WORKER',
  'LEASE_LOST',
  'CONFIGURATION',
  'TARGET_DISABLED',
]

const conflicts: readonly DedupeConflict[] = ['REJECT', 'RETURN_EXISTING', 'REPLACE', 'DEBOUNCE']

/** [kind, errorType, contentType, truncated] */
export type ResultDetailFields = [number, string, string, number]

export function resultDetailsToFields(details: ResultDetails): ResultDetailFields {
  const { kind, errorType, contentType, truncated } = details
  return [failureKinds.indexOf(kind), errorType, contentType, truncated ? 1 : 0]
}

export function resultDetailsFromFields(fields: ResultDetailFields): ResultDetails {
  const kind = failureKinds[fields[0]]
  assert(kind !== undefined, 'a stored kind of failure is known')
  return { kind, errorType: fields[1], contentType: fields[2], truncated: fields[3] === 1 }
}

/** [...of the result, grantedAtMs, retryAfterMs, nextAttemptAtMs] */
export type AttemptDetailFields = [number, string, string, number, number, number, number]

export function attemptDetailsToFields(details: AttemptDetails): AttemptDetailFields {
  const { grantedAtMs, retryAfterMs, nextAttemptAtMs } = details
  return [...resultDetailsToFields(details), grantedAtMs, retryAfterMs, nextAttemptAtMs]
}

export function attemptDetailsFromFields(fields: AttemptDetailFields): AttemptDetails {
  const [kind, errorType, contentType, truncated, ...times] = fields
  return {
    ...resultDetailsFromFields([kind, errorType, contentType, truncated]),
    grantedAtMs: times[0],
    retryAfterMs: times[1],
    nextAttemptAtMs: times[2],
  }
}

/** [key, windowMs, onConflict] */
/** [key, windowMs, conflict, maxWaitMs?] */
export type ReservationFields = [string, number, number, number?]

export function reservationToFields(claim: Reservation): ReservationFields {
  const { key, windowMs, onConflict, maxWaitMs } = claim
  const fields: ReservationFields = [key, windowMs, conflicts.indexOf(onConflict)]
  if (maxWaitMs !== undefined) fields.push(maxWaitMs)
  return fields
}

export function reservationFromFields(fields: ReservationFields): Reservation {
  const onConflict = conflicts[fields[2]]
  assert(onConflict !== undefined, 'a stored answer to a conflict is known')
  const claim = { key: fields[0], windowMs: fields[1], onConflict }
  return fields[3] === undefined ? claim : { ...claim, maxWaitMs: fields[3] }
}

/** [key, number, task, untilMs, attempt?] */
export type ClaimRecordFields = [string, number, string, number, number?, number?]

export function claimRecordToFields(claim: ReservationRecord): ClaimRecordFields {
  const { key, number, task, untilMs, attempt, cancelled } = claim
  if (cancelled !== undefined) return [key, number, task, untilMs, attempt ?? 0, cancelled]
  return attempt === undefined
    ? [key, number, task, untilMs]
    : [key, number, task, untilMs, attempt]
}

export function claimRecordFromFields(fields: ClaimRecordFields): ReservationRecord {
  const claim = { key: fields[0], number: fields[1], task: fields[2], untilMs: fields[3] }
  const [, , , , attempt, cancelled] = fields
  if (attempt === undefined) return claim
  return cancelled === undefined ? { ...claim, attempt } : { ...claim, attempt, cancelled }
}
