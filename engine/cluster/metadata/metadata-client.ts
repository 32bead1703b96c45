// Proposes commands to the metadata group from any node. It forwards them to the leader, and
// retries until the deadline. After OUTCOME_UNKNOWN a command may have been applied; commands are
// conditional, so the caller can check and retry.

import { detachIfSmall } from '#base/own-bytes'
import { pack, unpack } from 'msgpackr'
import { type NodeId, nodeOf } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import type { ResourceStore } from '#engine/catalog/resource-store'
import type {
  ChangeResources,
  ResourceOutcome,
  ResourceTable,
} from '#engine/catalog/resource-table'
import { afterWrite, SchedulerError } from '#engine/kernel/errors'
import type { RaftGroupHandle, ProposalOutcome } from '#raft/host'
import type { Known } from './feature-levels.ts'
import {
  encodeMetadataCommand,
  type MetadataCommand,
  type MetadataMachine,
  type MetadataOutcome,
} from './metadata-machine.ts'
import type { Topology } from './topology.ts'

/** The delay between two tries while the metadata group has no leader. */
const retryDelayMs = 50

export interface MetadataClientOptions {
  readonly machine: MetadataMachine
  readonly handle: RaftGroupHandle
  readonly clock: Clock
  /** Throws if some node may not support the command or feature yet (TOPOLOGY-13). */
  readonly assertKnown: (type: Known) => void
  /** Calls the metadata leader; rejects with a SchedulerError. */
  readonly askLeader: (leader: NodeId, body: Uint8Array, timeoutMs: number) => Promise<Uint8Array>
}

export class MetadataClient implements ResourceStore {
  private readonly options: MetadataClientOptions

  constructor(options: MetadataClientOptions) {
    this.options = options
  }

  get table(): ResourceTable {
    return this.options.machine.resources
  }

  get topology(): Topology {
    return this.options.machine.state
  }

  /** Returns the current time, against which the expiry of join tokens is checked. */
  wallMs(): number {
    return this.options.clock.wallMs()
  }

  refresh(timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.options.handle.read(this.options.clock.monotonicMs() + timeoutMs, (outcome) => {
        if (outcome.type === 'ready') resolve()
        else
          reject(new SchedulerError('NO_LEADER', 'the metadata group has no leader at the moment'))
      })
    })
  }

  async change(set: ChangeResources, timeoutMs: number): Promise<ResourceOutcome> {
    for (const { kind } of set.changes) this.options.assertKnown(kind)
    const outcome = await this.propose({ type: 'ChangeResources', set }, timeoutMs)
    if (typeof outcome === 'string' || 'admission' in outcome) {
      throw new SchedulerError('INTERNAL', `answered ${JSON.stringify(outcome)}`)
    }
    // The leader may respond before this node has applied the entry. Catch up, so that the caller
    // can read its own write.
    await afterWrite(this.refresh(timeoutMs))
    return outcome
  }

  /** Proposes a command, and resolves when it is committed and the leader has applied it. */
  async propose(command: MetadataCommand, timeoutMs: number): Promise<MetadataOutcome> {
    const { clock, handle, askLeader } = this.options
    this.options.assertKnown(command.type)
    const body = encodeMetadataCommand(command)
    const deadlineMs = clock.monotonicMs() + timeoutMs
    for (;;) {
      const leftMs = Math.max(1, deadlineMs - clock.monotonicMs())
      try {
        if (handle.isLeader) return await this.proposeHere(body, leftMs)
        const leader = nodeOf(handle.leader)
        if (leader === 0) throw createNoLeaderError()
        return unpack(await askLeader(leader, body, leftMs)) as MetadataOutcome
      } catch (error) {
        const again = error instanceof SchedulerError && error.tryAgain === 'yes'
        if (!again || deadlineMs - clock.monotonicMs() <= retryDelayMs) throw error
        await pause(clock, retryDelayMs)
      }
    }
  }

  /** Handles a proposal forwarded by another node. */
  async serve(body: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    if (!this.options.handle.isLeader) throw createNoLeaderError(nodeOf(this.options.handle.leader))
    return pack(await this.proposeHere(detachIfSmall(body), timeoutMs))
  }

  private proposeHere(body: Uint8Array, timeoutMs: number): Promise<MetadataOutcome> {
    return new Promise((resolve, reject) => {
      const deadlineMs = this.options.clock.monotonicMs() + timeoutMs
      this.options.handle.propose(body, deadlineMs, (outcome) => {
        if (outcome.type === 'applied') resolve(outcome.result as MetadataOutcome)
        else reject(toProposalError(outcome))
      })
    })
  }
}

function toProposalError(outcome: Exclude<ProposalOutcome, { type: 'applied' }>): SchedulerError {
  switch (outcome.type) {
    case 'refused':
      return createNoLeaderError(nodeOf(outcome.leader))
    case 'dropped':
      return new SchedulerError(
        'PROPOSAL_DROPPED',
        'the metadata group dropped the change; try again',
      )
    case 'unknown':
      return new SchedulerError(
        'OUTCOME_UNKNOWN',
        'the metadata group did not confirm the change in time; it may still happen: check ' +
          'before you repeat it, or repeat it with the same request_id',
      )
  }
}

function createNoLeaderError(leader: number = 0): SchedulerError {
  const metadata = leader === 0 ? {} : { leader: String(leader) }
  const code = leader === 0 ? 'NO_LEADER' : 'NOT_LEADER'
  return new SchedulerError(code, 'the metadata group is led by another node, or by none', {
    metadata,
  })
}
