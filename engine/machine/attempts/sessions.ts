// Opens, renews, closes and expires sessions. A node or worker has one session per shard, and one
// renewal keeps all its leases there alive. An expired or closed session may still hold leases for
// a few log entries, because each entry releases only a bounded number. Meanwhile it gets no new
// leases, and cannot be renewed or reopened.

import { sortedNumberKeys } from '#base/order'
import { loseLease } from './attempts.ts'
import type { CloseSession, OpenSession, Outcome, RenewSession } from '../command.ts'
import { computeSizeSurcharge } from '../entry-budget.ts'
import type { SessionRecord } from '../records/records.ts'
import { ok, putSession, removeSession, type State } from '../state.ts'

const notFound: Outcome = { ok: false, code: 'SESSION_NOT_FOUND', version: 0 }

export function findLiveSession(state: State, id: number): SessionRecord | undefined {
  const session = state.sessions.byId.get(id)
  return session !== undefined && session.expiresAtMs > state.clockMs ? session : undefined
}

export function openSession(state: State, command: OpenSession): Outcome {
  const { sessionId, nodeId, ttlMs } = command
  const isDying =
    state.sessions.byId.has(sessionId) && findLiveSession(state, sessionId) === undefined
  if (isDying) return notFound
  putSession(state, { id: sessionId, nodeId, ttlMs, expiresAtMs: state.clockMs + ttlMs })
  return ok(0)
}

export function renewSession(state: State, command: RenewSession): Outcome {
  const session = findLiveSession(state, command.sessionId)
  if (session === undefined) return notFound
  putSession(state, { ...session, expiresAtMs: state.clockMs + session.ttlMs })
  return ok(0)
}

export function closeSession(state: State, command: CloseSession): Outcome {
  const session = state.sessions.byId.get(command.sessionId)
  if (session === undefined) return notFound
  const closed = { ...session, expiresAtMs: Math.min(session.expiresAtMs, state.clockMs) }
  putSession(state, closed)
  releaseSessionLeases(state, closed)
  return ok(0)
}

/** Extends all live sessions before the clock jumps, so that they keep their remaining time. */
export function extendLiveSessions(state: State, jumpMs: number): void {
  for (const id of sortedNumberKeys(state.sessions.byId)) {
    const session = findLiveSession(state, id)
    if (session === undefined) continue
    putSession(state, { ...session, expiresAtMs: session.expiresAtMs + jumpMs })
  }
}

/**
 * Releases the leases of expired sessions. It goes by session id and then by task number, so that
 * all replicas use the same order.
 */
export function expireSessions(state: State): void {
  if (state.sessions.earliestExpiryMs() > state.clockMs) return
  for (const id of sortedNumberKeys(state.sessions.byId)) {
    const session = state.sessions.byId.get(id)
    if (session !== undefined && session.expiresAtMs <= state.clockMs)
      releaseSessionLeases(state, session)
  }
}

function releaseSessionLeases(state: State, session: SessionRecord): void {
  if (state.leasesLostLeft <= 0 && state.leases.countOf(session.id) > 0) return
  for (const { key } of state.leases.listBySession(session.id)) {
    if (state.leasesLostLeft <= 0) return
    state.leasesLostLeft -= 1 + computeSizeSurcharge(state, state.tasks.read(key))
    loseLease(state, key)
  }
  removeSession(state, session)
}
