// Checks families (a root task and its descendants) in the simulation. A waiting task starts only
// after its due time, its seal and the tasks that it waits for (GROUP-2). No descendant starts
// after its root was cancelled (GROUP-3). The stored counters equal a recount, which also fails if
// a needed record is missing (GROUP-1, GROUP-4).

import { hasEnded, TallyRecount } from '#machine'
import type { Arrival } from '../receivers.ts'
import type { ShardAwareContext } from '../workload/extra-workload.ts'

/** The most by which a healthy clock can be ahead. */
const aheadMsMax = 50

export interface Member {
  readonly key: string
  readonly name: string
  readonly body: string
  readonly dueMs: number
  /** The children or predecessors that this task waits for. */
  readonly awaited: Member[]
  /** The children that this task's attempts have added, once acknowledged. */
  readonly started: Member[]
  readonly arrivals: Arrival[]
  toleratedFailures: number
  /** True until the client asks to seal the group, which means that no more children follow. */
  isOpen: boolean
}

export class FamilyChecker {
  /** All tasks, keyed by payload, including those whose creation may have failed. */
  readonly members = new Map<string, Member>()
  private readonly sim: ShardAwareContext

  constructor(sim: ShardAwareContext) {
    this.sim = sim
  }

  arrived(arrival: Arrival): Member | undefined {
    const { violated, api } = this.sim
    const { key, body, token, sentMs } = arrival
    const member = this.members.get(body)
    if (member?.key !== key) {
      violated(`${key} arrived as "${body}", which nobody made`)
      return undefined
    }
    member.arrivals.push(arrival)
    if (sentMs + aheadMsMax < member.dueMs) violated(`${body} began before its time`)
    if (member.isOpen) violated(`${body} began before its seal`)
    const failed = member.awaited.filter((one) => !hasSucceeded(one, token))
    if (failed.length > member.toleratedFailures || !failed.every((one) => this.wasOver(one))) {
      violated(`${body} began without ${failed.map(({ name }) => name).join()}`)
    }
    if (member.awaited.length > 0) api.sim.history.saw('waiter began')
    return member
  }

  /** Checks only in runs without faults, because the replica that applied the end may be down. */
  private wasOver({ key }: Member): boolean {
    const record = this.sim.isCalm ? this.sim.recordOf(key) : undefined
    return record === undefined || hasEnded(record) || (record.extra?.redriveCount ?? 0) > 0
  }

  recount(): void {
    const { recordOf, shardOf, violated } = this.sim
    const keys = new Set([...this.members.values()].map(({ key }) => key))
    for (const ofShard of Map.groupBy(keys, shardOf).values()) {
      const recount = new TallyRecount()
      for (const record of ofShard.flatMap((key) => recordOf(key) ?? [])) recount.add(record)
      const fault = recount.describeMismatch()
      if (fault !== undefined) violated(fault)
    }
  }

  /** Checks a cancellation against the records, because an interrupted attempt may never arrive. */
  cancelled(members: readonly Member[], answeredMs: number): void {
    const { recordOf, beganMs, violated, api } = this.sim
    api.sim.history.saw('family cancelled')
    for (const { key, body } of members) {
      const token = recordOf(key)?.attempts.at(-1)?.token
      if (token === undefined || beganMs(key, token) <= answeredMs) continue
      violated(`${body} began after the cancel of its root was answered`)
    }
  }
}

/** Tokens are indexes of the log that a family shares, so they order its attempts. */
export function hasSucceeded({ arrivals, started }: Member, beforeToken = Infinity): boolean {
  const isDone = arrivals.some(({ manner, token }) => manner === 'answers' && token < beforeToken)
  return isDone && started.every((one) => hasSucceeded(one, beforeToken))
}
