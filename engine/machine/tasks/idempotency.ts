// Recognises repeated requests, and reserves dedupe keys. A task or schedule stores the hashes of
// its own recent requests. A reservation is a separate record that either holds a dedupe key for a
// task, or remembers a request after its task or schedule has been removed.
//   DEDUPE-1. A reserved key has one holder at a time. It is free once its window has passed by the
//       shard clock or, without a window, once its task has ended. A task that is cancelled or
//       deleted before any attempt frees it at once.
//   TASK-4. A record that was created and removed is not created again by a late retry of the same
//       request.
// Expiry is checked on each lookup as well as by a timer, so the bound on maintenance per entry
// never keeps a key reserved too long.

import type { Outcome } from '../command.ts'
import { mix } from '../state-hash.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import type {
  IdempotencyRecord,
  Reservation,
  ReservationRecord,
  TaskRecord,
} from '../records/records.ts'
import { nowMs, type State, takeNumber } from '../state.ts'
import { timerOfReservation } from './task-rules.ts'

/** A task or a schedule. */
export type Versioned = Pick<TaskRecord, 'requests' | 'version'>

/** A request hash modulo this identifies the request id; the higher bits identify the content. */
export const requestSpan: number = 2 ** 32

/**
 * Finds an earlier request with this hash. A hash of 0 means that the client gave no request id.
 */
export function findRequest(record: Versioned, hash: number): IdempotencyRecord | undefined {
  return hash === 0 ? undefined : record.requests.find((request) => request.hash === hash)
}

/** Refuses a request id that was used before with different content. */
export function refuseIfRequestReused(record: Versioned, hash: number): Outcome | undefined {
  if (hash === 0) return undefined
  const isReused = record.requests.some(
    (request) => request.hash !== hash && request.hash % requestSpan === hash % requestSpan,
  )
  return isReused ? { ok: false, code: 'REQUEST_REUSED', version: record.version } : undefined
}

export function withRequest(
  requests: readonly IdempotencyRecord[],
  request: IdempotencyRecord,
): readonly IdempotencyRecord[] {
  if (request.hash === 0) return requests
  if (requests.length === 0) return [request]
  return [...requests, request].slice(-limits.idempotencyRecordsMax)
}

/** Returns the reservation of a key, unless it has expired. */
export function findLiveReservation(state: State, key: string): ReservationRecord | undefined {
  const reservation = state.reservations.read(key)
  if (reservation === undefined) return undefined
  return reservation.untilMs === 0 || reservation.untilMs > state.clockMs ? reservation : undefined
}

/**
 * Returns the dedupe key that the task must hold exclusively. A digest (a task that collects
 * events) has none, because several digests with one key may be unfinished at once.
 */
export function exclusiveKeyOf({ extra }: TaskRecord): Reservation | undefined {
  return extra?.collected === undefined ? extra?.reservation : undefined
}

/** Reserves a dedupe key for a task. */
export function reserve(state: State, reservation: Reservation, task: string): void {
  const { key, windowMs } = reservation
  putReservation(state, { key, task }, windowMs === 0 ? 0 : nowMs(state) + windowMs)
}

/** Makes a reservation whose only purpose is to expire, which gives a task a second timer. */
export function setReminder(
  state: State,
  reminder: Pick<ReservationRecord, 'key' | 'task'>,
  dueMs: number,
): void {
  putReservation(state, reminder, dueMs)
}

/** Remembers a request after the record that it changed has ended or was removed. */
export function rememberRequest(
  state: State,
  request: {
    /**
     * The record's key or the dedupe key. It is part of the lookup, because one request id may be
     * used for several records.
     */
    readonly key: string
    /** The key of the task that the request changed. It defaults to `key`. */
    readonly task?: string
    readonly hash: number
    readonly memoryMs: number
    /** The attempt that was in flight when the record was removed, or 0 if there was none. */
    readonly attempt?: number
    /** The number of tasks that the request cancelled. */
    readonly cancelled?: number
  },
): void {
  const { key, hash, memoryMs, task = key, attempt = 0, cancelled = 0 } = request
  if (hash === 0 || memoryMs === 0) return
  putReservation(
    state,
    { key: buildRequestKey(key, hash), task, attempt, cancelled },
    nowMs(state) + memoryMs,
  )
}

/** Returns the result that `rememberRequest` stored for this request. */
export function findRememberedRequest(
  state: State,
  key: string,
  hash: number,
): ReservationRecord | undefined {
  return hash === 0 ? undefined : findLiveReservation(state, buildRequestKey(key, hash))
}

/** Guards against a delayed retry of any of the `requests` that created a record (TASK-4). */
export function rememberCreation(
  state: State,
  removed: Pick<TaskRecord, 'key' | 'createdAtMs' | 'requests'>,
  memoryMs = 0,
): void {
  const { key, createdAtMs, requests } = removed
  const sinceMs = Math.max(0, nowMs(state) - createdAtMs)
  if (requests.length === 0 || sinceMs >= memoryMs) return
  const leftMs = memoryMs - sinceMs
  for (const { hash } of requests) rememberRequest(state, { key, hash, memoryMs: leftMs })
  state.creationsUntilMs = Math.max(state.creationsUntilMs, nowMs(state) + leftMs)
}

/**
 * Returns whether this request created a record that has since been removed. The lookup is skipped
 * unless some record was removed recently.
 */
export function wasCreated(state: State, key: string, hash: number): boolean {
  return (
    state.creationsUntilMs > state.clockMs && findRememberedRequest(state, key, hash) !== undefined
  )
}

/** Frees the dedupe key of an ended task, unless the reservation has a window. */
export function releaseReservation(state: State, task: TaskRecord): void {
  const reservation = task.extra?.reservation
  if (reservation === undefined) return
  const held = state.reservations.read(reservation.key)
  if (held?.task === task.key && held.untilMs === 0) removeReservation(state, held)
  else if (task.state === 'CANCELLED') releaseUnused(state, task)
}

/**
 * Frees the dedupe key of a task that never reached its target, even within its window. No later
 * task could be a duplicate of it.
 */
export function releaseUnused(state: State, { key, attempts, extra }: TaskRecord): void {
  if (extra?.reservation === undefined || attempts.length > 0 || extra.snoozeCount > 0) return
  if (!isRuleActive(state, 'unusedKeysAreFreed')) return
  const held = state.reservations.read(extra.reservation.key)
  if (held?.task === key) removeReservation(state, held)
}

export function removeReservation(state: State, reservation: ReservationRecord): void {
  state.reservations.remove(reservation)
  state.timers.unreadReservations.valid.delete(reservation.number)
  mix(state.stateHash, reservation.number)
  mix(state.stateHash, 0)
}

function putReservation(
  state: State,
  holder: Omit<ReservationRecord, 'number' | 'untilMs'>,
  untilMs: number,
): void {
  const { key, task, attempt = 0, cancelled = 0 } = holder
  const old = state.reservations.read(key)
  if (old !== undefined) removeReservation(state, old)
  const plain: ReservationRecord = { key, number: takeNumber(state), task, untilMs }
  const withAttempt = attempt === 0 ? plain : { ...plain, attempt }
  const reservation = cancelled === 0 ? withAttempt : { ...plain, attempt, cancelled }
  state.reservations.insert(reservation)
  mix(state.stateHash, reservation.number)
  mix(state.stateHash, untilMs)
  const timer = timerOfReservation(reservation)
  if (timer !== undefined) state.timers.set(timer)
}

/** Builds the key of the reservation that remembers a request. */
export function buildRequestKey(key: string, hash: number): string {
  return `${key}\n${hash}`
}
