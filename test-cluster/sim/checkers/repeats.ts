// Checks that a success is repeated only if its executor died or was cut off from the majority.
// A success that ends as a dead letter is held to the same rule. The simulation and the chaos tests
// share this checker, and each tells it what its faults did to the nodes.
//
// A node is cut off only while a majority can go on without hearing from it. So a stall of all
// nodes, a hanging disk and a time without a majority excuse nothing, however long they last.

import type { TaskRecord } from '#machine'
import { epochMs } from '../machine-clock.ts'
import type { Arrival } from '../receivers.ts'
import type { Violated } from './raft-log.ts'
import type { Span } from './starts.ts'

/** The node that sent an attempt of a task, or that was to pass on a worker's report. */
export type Sender = Pick<Arrival, 'node' | 'key'>

/** What the faults did to such a node. */
export interface ExecutorFaults {
  hasDied(sender: Sender, during: Span): boolean
  /** The total time for which the node was cut off from a majority of the task's shard. */
  measureCutOffMs(sender: Sender, during: Span): number
  /** The node's calls to the task's shard that the network lost. */
  listLostCalls(sender: Sender, during: Span): readonly { readonly isReport: boolean }[]
}

export interface RepeatContext {
  /** The attempts that their receivers answered with a success, within the attempt timeout. */
  readonly successes: readonly Arrival[]
  readonly arrivals: readonly Arrival[]
  readonly recordOf: (
    key: string,
  ) => Pick<TaskRecord, 'state' | 'endedAtMs' | 'attempts'> | undefined
  readonly faults: ExecutorFaults
  readonly sessionTtlMs: number
  readonly saw: (what: string) => void
}

/** A session must outlive a cut that is shorter than this share of its TTL. */
const cutOffShareMin = 1 / 4
/**
 * Unlike TCP, the simulated network never resends, so it can lose any number of reports in a row. A
 * node has time for at least this many tries before its session or a lease ends.
 */
const lostReportsMin = 4

export function checkRepeats(context: RepeatContext, violated: Violated): void {
  const { faults, sessionTtlMs, saw } = context
  const byTask = Map.groupBy(context.arrivals, ({ key }) => key)
  for (const success of context.successes) {
    const { key, token, node, sentMs } = success
    const record = context.recordOf(key)
    // Without its record, a later arrival may belong to another task that has reused the id.
    const attempt = record?.attempts.find((each) => each.token === token)
    if (record === undefined || attempt === undefined) continue
    const repeat = byTask.get(key)?.find((each) => each.token > token)
    // A parent whose own success has counted can still fail because of its children.
    const isDeadLetter = record.state === 'FAILED' && attempt.outcome !== 'SUCCEEDED'
    if (repeat === undefined && !isDeadLetter) continue
    const untilMs = repeat?.sentMs ?? record.endedAtMs - epochMs
    if (faults.hasDied(success, { fromMs: sentMs, untilMs })) {
      saw('success lost by a death')
      continue
    }
    // A cut that began before the attempt was sent has already used up a part of the session.
    const during = { fromMs: sentMs - sessionTtlMs, untilMs }
    const cutOffMs = faults.measureCutOffMs(success, during)
    const lostReports = faults.listLostCalls(success, during).filter(({ isReport }) => isReport)
    if (cutOffMs >= sessionTtlMs * cutOffShareMin || lostReports.length >= lostReportsMin) {
      saw('success lost by a cut')
      continue
    }
    violated(
      `${key}: attempt ${success.attempt}, sent at ${sentMs.toFixed(0)}, succeeded but ` +
        `${repeat === undefined ? 'became a dead letter' : 'was repeated'} ` +
        `${(untilMs - sentMs).toFixed(0)} ms later (${attempt.outcome}); ` +
        `node ${node} was alive, cut off for only ${cutOffMs.toFixed(0)} ms, ` +
        `and lost ${lostReports.length} report(s)`,
    )
  }
}

/** One call by which a worker tried to report a success. */
export interface ReportTry {
  readonly node: number
  readonly sentMs: number
  /** The call or its answer was lost between the worker and the node, or the node was down. */
  isLost: boolean
}

export interface WorkerSuccess {
  readonly key: string
  readonly token: number
  /** The worker could rely on its lease until this time. */
  readonly trustedMs: number
  readonly tries: readonly ReportTry[]
  /** When the shard's answer arrived. */
  readonly answeredMs: number
}

/** A report may need this much of its lease even if no fault is in its way. */
const reportMsMax = 2_500

/**
 * Applies the rule to a worker. It is cut off for as long as it tries nodes that it cannot reach,
 * or that cannot reach the majority. If enough of its lease is left apart from that time, its
 * success must complete the task. However late it is, it must at least be recorded (LEASE-9).
 */
export function checkWorkerSuccess(
  success: WorkerSuccess,
  { recordOf, faults, saw }: Pick<RepeatContext, 'recordOf' | 'faults' | 'saw'>,
  violated: Violated,
): void {
  const { key, token, tries, trustedMs, answeredMs } = success
  const attempts = recordOf(key)?.attempts ?? []
  const attempt = attempts.find((each) => each.token === token)
  if (attempt === undefined) return
  if (attempt.lateSuccessAtMs !== undefined) saw('late success of a worker')
  if (attempt.outcome === 'SUCCEEDED' && attempt === attempts.at(-1)) return
  const subject = `${key}: the success of a worker under token ${token}`
  if (attempt.lateSuccessAtMs === undefined) violated(`${subject} was not recorded`)
  let leftMs = trustedMs - (tries[0]?.sentMs ?? answeredMs)
  for (const [position, { node, sentMs, isLost }] of tries.entries()) {
    const during = { fromMs: sentMs, untilMs: tries[position + 1]?.sentMs ?? answeredMs }
    const sender = { node, key }
    const isHindered =
      isLost ||
      faults.hasDied(sender, during) ||
      faults.measureCutOffMs(sender, during) > 0 ||
      faults.listLostCalls(sender, during).length > 0
    if (isHindered) leftMs -= during.untilMs - during.fromMs
  }
  if (leftMs < reportMsMax) return
  violated(
    `${subject} was repeated, although the worker could report it for ${leftMs.toFixed(0)} ms ` +
      `of its lease; its tries were ${JSON.stringify(tries)}`,
  )
}

/** The state of a shard's nodes and links at one moment. */
export interface Connectivity {
  readonly voters: readonly number[]
  /** Whether the node can commit entries: it runs, and its disk works. */
  readonly canVote: (node: number) => boolean
  readonly isStalled: (node: number) => boolean
  /** Whether messages get through reliably in this direction. */
  readonly isOpen: (from: number, to: number) => boolean
  /** Whether no message at all gets through in this direction. */
  readonly isCut: (from: number, to: number) => boolean
}

/** Whether another node could lead a majority at this moment without hearing from `executor`. */
export function isCutOff(executor: number, connectivity: Connectivity): boolean {
  const { voters, canVote, isStalled, isOpen, isCut } = connectivity
  const working = voters.filter(canVote)
  return working.some((leader) => {
    if (leader === executor) return false
    const reached = working.filter(
      (id) => id === leader || !(isCut(leader, id) || isCut(id, leader)),
    )
    if (2 * reached.length <= voters.length) return false
    return isStalled(executor) || !isOpen(executor, leader) || !isOpen(leader, executor)
  })
}
