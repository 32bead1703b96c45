// Names that are held in a shard: dedupe keys, and requests whose record is gone.
// Owns: who holds a name, and until when.  Does not: decide what a second one gets
// (task-commands.ts).
//   DEDUPE-1. A name has one holder at a time; it is free when its time has passed by the shard
//       clock, or its task has ended, whichever the claim says.
//   TASK-4. What was made and removed is not made again by a late try of the same request.
// A claim with a time is looked at when its name is asked for and removed by its timer, so that an
// entry's bound of upkeep never keeps a name held too long.

import type { CreationMemory } from './command.ts'
import { mix } from './digest.ts'
import type { IdempotencyRecord, Reservation, ReservationRecord, TaskRecord } from './records.ts'
import { type State, takeNumber } from './state.ts'
import { timerOfReservation } from './tasks.ts'

/** Who holds the name now. */
export function holderOf(state: State, key: string): ReservationRecord | undefined {
  const claim = state.claims.read(key)
  if (claim === undefined) return undefined
  return claim.untilMs === 0 || claim.untilMs > state.clockMs ? claim : undefined
}

/** The task takes the name that it was made with. */
export function holdClaim(state: State, claim: Reservation, task: string): void {
  hold(state, { key: claim.key, task, windowMs: claim.windowMs })
}

/** A request is remembered beyond the record that it removed, or the end of what it changed. */
export function rememberRequest(
  state: State,
  request: {
    /** Of the record or of the claim: one request id may serve for several. */
    readonly key: string
    /** What it changed; absent: what `key` names. */
    readonly task?: string
    readonly hash: number
    readonly memoryMs: number
    /** It was under way when the record went; 0: none was. */
    readonly attempt?: number
    /** Tasks that went with it. */
    readonly cancelled?: number
  },
): void {
  const { key, hash, memoryMs, task = key, attempt = 0, cancelled = 0 } = request
  if (hash === 0 || memoryMs === 0) return
  hold(state, { key: requestName(key, hash), task, windowMs: memoryMs, attempt, cancelled })
}

/** What a request before removed or changed, with the attempt of then; undefined: nothing. */
export function remembered(state: State, key: string, hash: number): ReservationRecord | undefined {
  return hash === 0 ? undefined : holderOf(state, requestName(key, hash))
}

/**
 * What is removed may be asked for once more, by a try that stood still all the while (TASK-4).
 * `requests`: those that may have made it.
 */
export function rememberCreation(
  state: State,
  removed: {
    readonly key: string
    readonly createdAtMs: number
    readonly requests: readonly IdempotencyRecord[]
  },
  memoryMs: CreationMemory = 0,
): void {
  const { key, createdAtMs, requests } = removed
  const sinceMs = Math.max(0, nowMs(state) - createdAtMs)
  if (requests.length === 0 || sinceMs >= memoryMs) return
  const leftMs = memoryMs - sinceMs
  for (const { hash } of requests) rememberRequest(state, { key, hash, memoryMs: leftMs })
  state.creationsUntilMs = Math.max(state.creationsUntilMs, nowMs(state) + leftMs)
}

/** The request made what `key` names, and it was removed since. No read where nothing was. */
export function wasMade(state: State, key: string, hash: number): boolean {
  return state.creationsUntilMs > state.clockMs && remembered(state, key, hash) !== undefined
}

/** Its task has ended: a name without a time of its own is free. */
export function releaseClaim(state: State, task: TaskRecord): void {
  const claim = task.extra?.claim
  if (claim === undefined) return
  const held = state.claims.read(claim.key)
  if (held?.task === task.key && held.untilMs === 0) removeClaim(state, held)
}

export function removeClaim(state: State, claim: ReservationRecord): void {
  state.claims.remove(claim)
  mix(state.digest, claim.number)
  mix(state.digest, 0)
}

function hold(
  state: State,
  name: {
    readonly key: string
    readonly task: string
    readonly windowMs: number
    readonly attempt?: number
    readonly cancelled?: number
  },
): void {
  const { key, task, windowMs, attempt = 0, cancelled = 0 } = name
  const untilMs = windowMs === 0 ? 0 : nowMs(state) + windowMs
  const old = state.claims.read(key)
  if (old !== undefined) removeClaim(state, old)
  const plain: ReservationRecord = { key, number: takeNumber(state), task, untilMs }
  const told = attempt === 0 ? plain : { ...plain, attempt }
  const claim = cancelled === 0 ? told : { ...told, attempt, cancelled }
  state.claims.insert(claim)
  mix(state.digest, claim.number)
  mix(state.digest, untilMs)
  const timer = timerOfReservation(claim)
  if (timer !== undefined) state.timers.set(timer)
}

/** The shard clock may lag behind when nothing was due for long. */
function nowMs({ clockMs, atMs }: State): number {
  return Math.max(clockMs, atMs)
}

function requestName(key: string, hash: number): string {
  return `${key}\n${hash}`
}
