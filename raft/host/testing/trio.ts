// A test cluster of three Raft hosts, with an in-memory log, network and state machine.

import { assert } from '#base/assert'
import type { LogIndex, NodeId } from '#base/brand'
import { type Clock, systemClock } from '#base/clock'
import { createRaftNode, defaultRaftConfig, type RaftNode } from '#raft/core'
import type { RaftGroupHandle } from '../handle.ts'
import { createHost, type Host } from '../host.ts'
import type { ProposalOutcome, ReadOutcome } from '../pending.ts'
import {
  group1,
  HeldLog,
  ListMachine,
  membership,
  MemoryNetwork,
  nodeIds,
  toLogStore,
  until,
} from './memory-ports.ts'

export interface TrioNode {
  readonly id: NodeId
  readonly disk: HeldLog
  readonly core: RaftNode
  readonly machine: ListMachine
  readonly host: Host
  readonly handle: RaftGroupHandle
  readonly fatal: unknown[]
}

export interface TrioOptions {
  readonly clock?: Clock
  readonly seed: number
  /** The election timeout in ticks of one millisecond. */
  readonly electionTicks?: number
  readonly followsLazily?: boolean
  readonly mayPostpone?: () => boolean
  readonly keptAfter?: () => number
  readonly catchUpBytesMax?: number
}

export function startNode(
  id: NodeId,
  network: MemoryNetwork,
  options: TrioOptions & { readonly disk?: HeldLog },
): TrioNode {
  const disk = options.disk ?? new HeldLog()
  const {
    electionTicks = 100,
    clock = systemClock,
    followsLazily = false,
    mayPostpone = () => false,
  } = options
  const machine = new ListMachine()
  const fatal: unknown[] = []
  const core = createRaftNode(
    { ...defaultRaftConfig, self: id, seed: options.seed + id, electionTicks },
    {
      hardState: disk.hardState,
      snapshot: disk.snapshot,
      entries: disk.entries,
      applied: 0 as LogIndex,
      membership,
    },
  )
  const host = createHost({
    self: id,
    log: toLogStore(disk),
    transport: network.createTransport(id, disk),
    clock,
    tickMs: 1,
    electionTicks,
    heartbeatTicks: defaultRaftConfig.heartbeatTicks,
    keptAfter: options.keptAfter ?? (() => Infinity),
    catchUpBytesMax: options.catchUpBytesMax ?? Infinity,
    onFatal: (error) => fatal.push(error),
  })
  const handle = host.addRaftGroup({
    id: group1,
    core,
    machine,
    followsLazily,
    mayPostpone,
    onLeadership: () => {},
  })
  machine.bind(handle)
  host.start()
  return { id, disk, core, machine, host, handle, fatal }
}

export class Trio {
  readonly network: MemoryNetwork = new MemoryNetwork()
  readonly nodes: TrioNode[]

  constructor(options: TrioOptions) {
    this.nodes = nodeIds.map((id) => startNode(id, this.network, options))
  }

  node(id: number): TrioNode {
    const node = this.nodes[id - 1]
    assert(node !== undefined, 'there are three nodes')
    return node
  }

  /** A leader that has committed an entry of its own term and is not cut off. */
  get leader(): TrioNode | undefined {
    return this.nodes.find(
      ({ id, core }) =>
        core.role === 'leader' &&
        !this.network.cutOff.has(id) &&
        core.termAt(core.committed) === core.term,
    )
  }

  async waitForLeader(): Promise<TrioNode> {
    await until(() => {
      this.check()
      return this.leader !== undefined
    })
    return this.leader as TrioNode
  }

  async stop(): Promise<void> {
    for (const { disk } of this.nodes) disk.release()
    for (const { host } of this.nodes) await host.stop()
  }

  /** Asserts that no message was sent before its write, and that no host had a fatal error. */
  check(): void {
    assert(this.network.problems.length === 0, String(this.network.problems[0]))
    for (const { fatal } of this.nodes) assert(fatal.length === 0, String(fatal[0]))
  }
}

const farMs = 1e12

/** Proposes `text` and resolves with the outcome. By default there is no deadline. */
export function propose(
  node: TrioNode,
  text: string,
  deadlineMs: number = farMs,
): Promise<ProposalOutcome> {
  return new Promise((resolve) => {
    node.handle.propose(Buffer.from(text), deadlineMs, resolve)
  })
}

export function read(node: TrioNode, deadlineMs: number = farMs): Promise<ReadOutcome> {
  return new Promise((resolve) => node.handle.read(deadlineMs, resolve))
}
