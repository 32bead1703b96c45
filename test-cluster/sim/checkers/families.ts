// Judges families by what their client asked for and their receivers saw: a waiter begins after its
// time, its seal and those it waits for (GROUP-2), and nothing begins below a cancel (GROUP-3).
// Tallies equal a recount, which also fails if a needed record is gone (GROUP-1, GROUP-4).

import { hasEnded, TallyRecount } from '#machine'
import type { Arrival } from '../receivers.ts'
import type { WorkloadSight } from '../workload/extra-workload.ts'

/** No healthy clock is further ahead. */
const aheadMsMax = 50

export interface Member {
  readonly key: string
  readonly name: string
  readonly body: string
  readonly dueMs: number
  /** Its children or predecessors. */
  readonly awaited: Member[]
  /** The children of its attempts, once acknowledged. */
  readonly started: Member[]
  readonly arrivals: Arrival[]
  toleratedFailures: number
  /** Nobody has asked for its seal yet. */
  isOpen: boolean
}

export class FamilyChecker {
  /** By body; also those that may never have been added. */
  readonly members = new Map<string, Member>()
  private readonly sim: WorkloadSight

  constructor(sim: WorkloadSight) {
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

  /** Under faults, the replica that has applied its end may be down. */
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
      const fault = recount.fault()
      if (fault !== undefined) violated(fault)
    }
  }

  /** By the records: an attempt that the sweep cuts short may never arrive. */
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
