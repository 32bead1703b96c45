// Changes the membership of each Raft group that this node leads until it matches the placement
// that the metadata group has decided. It takes one step (membership-step.ts) at a time, and
// retries with exponential backoff. It also reports to the metadata group when a replica has left
// its Raft group, and when its node no longer has it (TOPOLOGY-9).

import { type RaftGroupId, type NodeId, nodeOf } from '#base/brand'
import type { Clock } from '#base/clock'
import type { RaftGroupHandle } from '#raft/host'
import type { Propose } from '../metadata/metadata-machine.ts'
import type { LeavingReplica, WantedMembers } from '../metadata/topology.ts'
import {
  type RaftGroupView,
  type MembershipStep,
  nextStep,
  type ShareMachine,
} from './membership-step.ts'

/** Each Raft group is checked this often. */
export const reconcileEveryMs = 500
/** Longest backoff of a step that had no effect. */
const tryAgainMsMax = 10_000
const reportTimeoutMs = 3_000

export type DrivenRaftGroup = Pick<RaftGroupHandle, 'id' | 'isLeader' | 'proposeMembership'> & {
  status(): RaftGroupView
}

export interface MembershipDriverOptions {
  readonly self: NodeId
  readonly clock: Clock
  readonly wanted: (raftGroup: RaftGroupId) => WantedMembers
  /** Returns whether two nodes run on the same machine. By default none do. */
  readonly shareMachine?: ShareMachine
  /** Receives a description of each step, for the log. */
  readonly onStep: (raftGroup: RaftGroupId, step: string) => void
  readonly leaving: () => readonly LeavingReplica[]
  readonly propose: Propose
}

/** The last membership change that this node proposed in a Raft group. */
interface LastStep {
  readonly text: string
  readonly waitMs: number
  readonly notBeforeMs: number
}

export class MembershipDriver {
  private readonly options: MembershipDriverOptions
  private readonly last = new Map<RaftGroupId, LastStep>()
  private readonly reporting = new Set<string>()

  constructor(options: MembershipDriverOptions) {
    this.options = options
  }

  /** Takes the next step in each Raft group that this node leads, and reports removed replicas. */
  reconcile(handles: Iterable<DrivenRaftGroup>): void {
    const nowMs = this.options.clock.monotonicMs()
    const here = new Set<number>()
    for (const handle of handles) {
      here.add(handle.id)
      if (handle.isLeader) this.takeNextStep(handle, nowMs)
      else this.last.delete(handle.id)
    }
    for (const replica of this.options.leaving()) {
      const isOurs = replica.node === this.options.self && replica.hasLeft === true
      if (isOurs && !here.has(replica.group)) this.report('ReplicaGone', replica)
    }
  }

  private report(type: 'ReplicaLeft' | 'ReplicaGone', { group, node }: LeavingReplica): void {
    const name = `${type} ${group} ${node}`
    if (this.reporting.has(name)) return
    this.reporting.add(name)
    // A failed report is repeated by the next check.
    const done = (): boolean => this.reporting.delete(name)
    this.options.propose({ type, group, node }, reportTimeoutMs).then(done, done)
  }

  private takeNextStep(handle: DrivenRaftGroup, nowMs: number): void {
    const wanted = this.options.wanted(handle.id)
    if (wanted.voters.length === 0) return
    const step = nextStep(handle.status(), wanted, this.options.shareMachine)
    if (step.type === 'wait') {
      // A replica has left only once the wanted membership is committed.
      if (step.reason !== 'settled') return
      for (const replica of this.options.leaving()) {
        if (replica.group === handle.id && !replica.hasLeft) this.report('ReplicaLeft', replica)
      }
      return
    }
    const last = this.last.get(handle.id)
    if (last !== undefined && nowMs < last.notBeforeMs) return
    const text = describe(step)
    const isAgain = last?.text === text
    const waitMs = isAgain ? Math.min(2 * last.waitMs, tryAgainMsMax) : reconcileEveryMs
    this.last.set(handle.id, { text, waitMs, notBeforeMs: nowMs + waitMs })
    const result = handle.proposeMembership(step.change)
    if (result.ok && !isAgain) this.options.onStep(handle.id, text)
  }
}

function describe(step: MembershipStep & { readonly type: 'change' }): string {
  const words = {
    addVoter: 'becomes a voter',
    addLearner: 'becomes a learner',
    remove: 'leaves',
  } as const
  return step.change.changes
    .map(({ node, action }) => `node ${nodeOf(node)} (member ${node}) ${words[action]}`)
    .join(', ')
}
