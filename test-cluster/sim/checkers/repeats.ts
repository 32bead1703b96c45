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

/** What the faults did to the node that sent an attempt. */
export interface ExecutorFaults {
  hasDied(attempt: Arrival, during: Span): boolean
  /** The total time for which the node was cut off from a majority of the task's shard. */
  measureCutOffMs(attempt: Arrival, during: Span): number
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
    const cutOffMs = faults.measureCutOffMs(success, { fromMs: sentMs - sessionTtlMs, untilMs })
    if (cutOffMs >= sessionTtlMs * cutOffShareMin) {
      saw('success lost by a cut')
      continue
    }
    violated(
      `${key}: attempt ${success.attempt}, sent at ${sentMs.toFixed(0)}, succeeded but ` +
        `${repeat === undefined ? 'became a dead letter' : 'was repeated'} ` +
        `${(untilMs - sentMs).toFixed(0)} ms later (${attempt.outcome}); ` +
        `node ${node} was alive, and cut off for only ${cutOffMs.toFixed(0)} ms`,
    )
  }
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
