// Records when each node of a simulation was cut off from a majority, for checkers/repeats.ts.
// It samples the machines and links themselves, so it needs no knowledge of the kinds of fault.

import { type RaftGroupId, nodeOf } from '#base/brand'
import {
  type Connectivity,
  type ExecutorFaults,
  isCutOff,
  type Sender,
} from './checkers/repeats.ts'
import type { Span } from './checkers/starts.ts'
import type { EventQueue } from './event-queue.ts'
import type { VirtualMachine } from './virtual-machine.ts'
import type { LostCall, VirtualNetwork } from './virtual-network.ts'

const sampleEveryMs = 50

interface Cluster {
  readonly queue: EventQueue
  readonly network: VirtualNetwork
  readonly machines: readonly VirtualMachine[]
  shardOfKey(key: string): RaftGroupId
}

export class SampledExecutorFaults implements ExecutorFaults {
  private readonly cluster: Cluster
  /** The times of the samples in which a node was cut off, by shard and node. */
  private readonly cutOffTimes = new Map<string, Set<number>>()

  constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  /** Takes samples from now until the simulation ends. */
  watch(): void {
    const { queue, machines } = this.cluster
    queue.after(sampleEveryMs, () => this.watch())
    // While a replica moves, the nodes disagree about the voters, and each of their views counts.
    const replicas = machines.flatMap(({ process }) => [...(process?.node?.shards.handles() ?? [])])
    for (const replica of replicas) {
      const connectivity = this.readConnectivity(replica.voters.map(nodeOf))
      for (const { id } of machines) {
        if (!isCutOff(id, connectivity)) continue
        const name = `${replica.id} ${id}`
        this.cutOffTimes.set(
          name,
          (this.cutOffTimes.get(name) ?? new Set<number>()).add(queue.nowMs),
        )
      }
    }
  }

  private readConnectivity(voters: readonly number[]): Connectivity {
    const { machines, network } = this.cluster
    return {
      voters,
      canVote: (node) => {
        const machine = machines[node - 1]
        return machine?.process !== undefined && !machine.isPaused && !machine.disk.isStalled
      },
      isStalled: (node) => machines[node - 1]?.isStalled === true,
      isOpen: (from, to) => network.isOpen(from, to),
      isCut: (from, to) => !network.isOpen(from, to),
    }
  }

  hasDied({ node }: Sender, during: Span): boolean {
    return countWithin(this.cluster.machines[node - 1]?.deathTimes ?? [], during) > 0
  }

  measureCutOffMs({ node, key }: Sender, during: Span): number {
    const times = this.cutOffTimes.get(`${this.cluster.shardOfKey(key)} ${node}`) ?? []
    return countWithin([...times], during) * sampleEveryMs
  }

  listLostCalls({ node, key }: Sender, { fromMs, untilMs }: Span): LostCall[] {
    const shard = this.cluster.shardOfKey(key)
    return this.cluster.network.lostCalls
      .filter((call) => call.from === node && call.shard === shard)
      .filter(({ atMs }) => fromMs <= atMs && atMs <= untilMs)
  }
}

function countWithin(times: readonly number[], { fromMs, untilMs }: Span): number {
  return times.filter((ms) => fromMs <= ms && ms <= untilMs).length
}
