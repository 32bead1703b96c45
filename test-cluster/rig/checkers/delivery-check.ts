// Compares the tasks that a cluster acknowledged with the webhooks that arrived and the attempts
// that it recorded. No task may be lost or early, and an attempt may be repeated only if the node
// that executed it was killed. These functions do no I/O.

import type { Arrival } from '../receiver/receiver-arrivals.ts'

export interface DueTask {
  readonly dueMs: number
}

export interface AttemptOnRecord {
  readonly attemptNumber: number
  readonly executor: string
  readonly leaseToken: string
  readonly outcome: string | undefined
  readonly startTime?: Date | undefined
  readonly lateSuccessTime?: Date | undefined
}

export interface Kill {
  readonly nodeId: number
  /** The time on the receiver's clock just after the process was gone. */
  readonly atMs: number
  /** If the process was only paused, the time at which it resumed. */
  readonly untilMs?: number
}

/** An arrival this soon after a kill or a pause was sent before it. */
const readLagMs = 100
/** A busy receiver may take this long to read what a dead process has left in its sockets. */
const busyReadLagMsMax = 3_000

export interface DeliveryReport {
  /** The tasks that were acknowledged but never arrived. */
  readonly missing: string[]
  /** The tasks that arrived although the test never tried to create them. */
  readonly strangers: string[]
  /** A message for each arrival that is invalid, or inconsistent with earlier ones. */
  readonly faults: string[]
  /** Arrivals of the tasks that came more than once, in order. */
  readonly repeated: Map<string, Arrival[]>
}

/** Checks all arrivals. `unknown` tasks got no acknowledgement, so they need not arrive. */
export function checkDeliveries(
  acknowledged: ReadonlyMap<string, DueTask>,
  arrivals: Iterable<Arrival>,
  unknown: ReadonlyMap<string, DueTask> = new Map(),
): DeliveryReport {
  const byTask = new Map<string, Arrival[]>()
  const report: DeliveryReport = { missing: [], strangers: [], faults: [], repeated: new Map() }
  for (const arrival of arrivals) {
    const before = byTask.get(arrival.taskId)
    if (before === undefined) byTask.set(arrival.taskId, [arrival])
    else before.push(arrival)
  }
  for (const taskId of acknowledged.keys()) {
    if (!byTask.has(taskId)) report.missing.push(taskId)
  }
  for (const [taskId, list] of byTask) {
    const due = acknowledged.get(taskId) ?? unknown.get(taskId)
    if (due === undefined) report.strangers.push(taskId)
    else report.faults.push(...arrivalFaults(taskId, list, due))
    if (list.length > 1) report.repeated.set(taskId, list)
  }
  return report
}

function arrivalFaults(taskId: string, list: readonly Arrival[], due: DueTask): string[] {
  const faults: string[] = []
  let before: Arrival | undefined
  for (const arrival of list) {
    if (arrival.scheduledMs !== due.dueMs) {
      faults.push(`${taskId} says it is due at ${arrival.scheduledMs}, not ${due.dueMs}`)
    }
    if (arrival.wallMs < due.dueMs) {
      faults.push(`${taskId} arrived ${due.dueMs - arrival.wallMs} ms early`)
    }
    if (arrival.idempotencyKey !== taskId) {
      faults.push(`${taskId} came under the idempotency key "${arrival.idempotencyKey}"`)
    }
    if (before === undefined && arrival.attempt < 1) faults.push(`${taskId} names no attempt`)
    if (before !== undefined) {
      const was = `after attempt ${before.attempt} with token ${before.token}`
      const is = `attempt ${arrival.attempt} with token ${arrival.token}`
      const grew = arrival.attempt > before.attempt && arrival.token > before.token
      if (!grew) faults.push(`${taskId}: ${is} came ${was}`)
    }
    before = arrival
  }
  return faults
}

/**
 * Returns a message for each unjustified repetition of one task. Every arrival but the last must
 * belong to an attempt whose executor was killed.
 */
export function unexplainedRepetitions(
  arrivals: readonly Arrival[],
  attempts: readonly AttemptOnRecord[],
  kills: readonly Kill[],
): string[] {
  const faults: string[] = []
  for (const [i, arrival] of arrivals.entries()) {
    const { taskId, attempt } = arrival
    const record = attempts.find((a) => a.attemptNumber === attempt)
    if (record === undefined) {
      faults.push(`${taskId}: attempt ${attempt} arrived and is not on record`)
      continue
    }
    if (Number(record.leaseToken) !== arrival.token) {
      faults.push(
        `${taskId}: attempt ${attempt} arrived with token ${arrival.token}, ` +
          `on record is ${record.leaseToken}`,
      )
    }
    const next = arrivals[i + 1]
    if (next === undefined) continue
    const kill = kills.find(
      (one) =>
        record.executor === `node/${one.nodeId}` &&
        wasSentBefore(one, arrival, record) &&
        one.atMs <= next.wallMs,
    )
    if (kill === undefined) {
      const killTimes = [...new Set(kills.map(({ atMs }) => atMs))]
      faults.push(
        `${taskId}: attempt ${attempt} (${record.outcome}, ${record.executor}) was repeated, ` +
          `and its executor was not killed meanwhile (began ${record.startTime?.getTime()}, ` +
          `came ${arrival.wallMs} and ${next.wallMs}, kills ${killTimes.join()})`,
      )
    } else if (record.outcome === 'SUCCEEDED' && !hasSucceededLate(kill, record)) {
      faults.push(`${taskId}: attempt ${attempt} is on record as a success and was repeated`)
    }
  }
  return faults
}

/**
 * Whether the attempt left its node before the kill. The start time on record cannot prove that
 * alone: a restarted node that sent the grants of its previous process would show the same one.
 */
function wasSentBefore(kill: Kill, arrival: Arrival, { startTime }: AttemptOnRecord): boolean {
  if (arrival.wallMs <= kill.atMs + readLagMs) return true
  if (arrival.wallMs > kill.atMs + busyReadLagMsMax) return false
  return kill.untilMs === undefined && startTime !== undefined && startTime.getTime() <= kill.atMs
}

/**
 * A paused node may report its success after the next attempt was granted. If that attempt then
 * fails, the late success completes the task (LEASE-9). A killed node reports nothing.
 */
function hasSucceededLate(kill: Kill, record: AttemptOnRecord): boolean {
  return kill.untilMs !== undefined && record.lateSuccessTime !== undefined
}

/** Formats a list for an error message, as its length and its first few items. */
export function summarizeList(list: readonly string[], shown = 5): string {
  const rest = list.length > shown ? `, and ${list.length - shown} more` : ''
  return `${list.length}: ${list.slice(0, shown).join('; ')}${rest}`
}
