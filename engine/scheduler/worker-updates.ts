// Renewals of workers' sessions, and what workers say of their attempts, as commands of one entry.
// Owns: how they are put and answered.  Does not: queue them (worker-matcher.ts).
//   LEADER-7. A report counts under the lease in the record (LEASE-4), at whichever node it came;
//       one that was recorded before is taken as recorded, so that it can be told again.

import { type Command, limits, type Machine, noSession, type Outcome } from '#machine'
import {
  type HeldTask,
  isWorkerSession,
  type StandingLease,
  type TouchWorkAnswer,
  type TouchWorkRequest,
} from './work-calls.ts'
import { itemBytes } from './work-plan.ts'
import { resultOf, wasRecorded } from './work-results.ts'

interface PlannedTouch {
  readonly commands: readonly Command[]
  readonly bytes: number
  readonly answer: (outcomes: readonly Outcome[]) => TouchWorkAnswer
}

/** In this order: renewals, touches, results; one command for each. */
export function planTouch(
  { sessions, touches, results }: TouchWorkRequest,
  of: { readonly machine: () => Machine; readonly random: () => number },
): PlannedTouch {
  const machine = of.machine()
  const commands: Command[] = sessions.map(({ id: sessionId, ttlMs }) => {
    const nodeId = machine.sessions.get(sessionId)?.nodeId
    if (ttlMs === undefined || nodeId === undefined) return { type: 'RenewSession', sessionId }
    return { type: 'OpenSession', sessionId, nodeId, ttlMs }
  })
  const put = (sessionIds: readonly number[], of: (sessionId: number) => Command): number[] =>
    sessionIds.map((sessionId) => commands.push(of(sessionId)) - 1)
  const touchedAt = touches.map((touched) => {
    const { token, started, progress } = touched
    const { task, sessionIds } = leaseOf(machine, touched)
    const items = [{ task, token, started, progress }]
    return put(sessionIds, (sessionId) => ({ type: 'TouchLeases', sessionId, items }))
  })
  let bytes = commands.length * itemBytes
  const reportedAt = results.map((reported) => {
    const { key, report } = reported
    const { sessionIds, task } = leaseOf(machine, reported)
    const record = task === 0 ? undefined : machine.readTask(key)
    const told = record === undefined ? [] : [resultOf(record, report, of.random())]
    for (const { error, response } of told) bytes += itemBytes + error.length + response.length
    return put(sessionIds, (sessionId) => ({ type: 'CompleteAttempts', sessionId, results: told }))
  })
  const answer = (outcomes: readonly Outcome[]): TouchWorkAnswer => {
    // A snapshot may have put another machine in its place.
    const now = of.machine()
    const counts = (places: readonly number[] = []): boolean =>
      places.some((at) => {
        const outcome = outcomes[at]
        return outcome?.ok === true && (outcome.granted ?? []).length > 0
      })
    return {
      tasks: [...touches, ...results].map(({ key }) => now.readTask(key)),
      schedules: [],
      sessions: sessions.map(({ id }, at) => ({
        isAlive: outcomes[at]?.ok === true,
        ttlMs: now.sessions.get(id)?.ttlMs ?? 0,
        leases: standing(now, id),
      })),
      touches: touches.map((_, at) => counts(touchedAt[at])),
      results: results.map(
        ({ key, token, report }, at) =>
          counts(reportedAt[at]) || wasRecorded(now.readTask(key), token, report),
      ),
      clockMs: now.clockMs,
    }
  }
  return { commands, bytes, answer }
}

/**
 * Task number 0: there is no such lease of a worker. A node's own attempts are its to report, or
 * their receivers': one that is fast reports before its answer has arrived (LEASE-6). That answer
 * may share the entry, and hand the lease over in front of the report: so it is tried as both.
 */
function leaseOf(
  machine: Machine,
  { key, token, byReceiver }: HeldTask,
): { readonly task: number; readonly sessionIds: readonly number[] } {
  const record = machine.readTask(key)
  const lease = record?.lease
  const isTheirs =
    lease?.token === token && isWorkerSession(lease.sessionId) !== (byReceiver === true)
  if (record === undefined || lease === undefined || !isTheirs) {
    return { task: 0, sessionIds: [noSession] }
  }
  const { sessionId } = lease
  const isOnItsWay = byReceiver === true && sessionId !== noSession
  return { task: record.number, sessionIds: isOnItsWay ? [sessionId, noSession] : [sessionId] }
}

function standing(machine: Machine, sessionId: number): StandingLease[] {
  return machine.leasesOf(sessionId).map(({ key, token }) => {
    const deadlineMs = machine.readTask(key)?.lease?.deadlineMs ?? 0
    return { key, token, timeoutAtMs: deadlineMs - limits.leaseGraceMs }
  })
}
