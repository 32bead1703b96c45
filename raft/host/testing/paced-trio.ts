// A test cluster of three Raft hosts with manual clocks. The test decides when each node ticks.

import { assert } from '#base/assert'
import { type Clock, systemClock, type Timer } from '#base/clock'
import { MemoryNetwork, nextTurn, nodeIds } from './memory-ports.ts'
import { startNode, type TrioNode } from './trio.ts'

/** A clock whose time moves only when the test advances it. `soon` uses the real event loop. */
class PacedClock implements Clock {
  private nowMs = 1_000
  private waiting: { atMs: number; act: () => void }[] = []

  monotonicMs(): number {
    return this.nowMs
  }

  wallMs(): number {
    return this.nowMs
  }

  after(delayMs: number, act: () => void): Timer {
    const timer = { atMs: this.nowMs + delayMs, act }
    this.waiting.push(timer)
    return { cancel: () => void (this.waiting = this.waiting.filter((one) => one !== timer)) }
  }

  soon(act: () => void): void {
    systemClock.soon(act)
  }

  advance(): void {
    this.nowMs += 1
    const due = this.waiting.filter(({ atMs }) => atMs <= this.nowMs)
    this.waiting = this.waiting.filter(({ atMs }) => atMs > this.nowMs)
    for (const { act } of due) act()
  }
}

/** Enough event-loop turns for all effects of a tick: three network hops and their writes. */
const settleTurns = 16

export const pacedElectionTicks = 12

export class PacedTrio {
  readonly network: MemoryNetwork = new MemoryNetwork()
  readonly nodes: TrioNode[]
  /** The ids of the nodes that get no ticks. */
  readonly stalled: Set<number> = new Set()
  mayPostpone = false
  private readonly clocks: readonly PacedClock[]

  constructor(seed: number, followsLazily = false) {
    this.clocks = nodeIds.map(() => new PacedClock())
    this.nodes = nodeIds.map((id, i) =>
      startNode(id, this.network, {
        clock: this.clocks[i] as PacedClock,
        seed,
        electionTicks: pacedElectionTicks,
        followsLazily,
        mayPostpone: () => this.mayPostpone,
      }),
    )
  }

  node(id: number): TrioNode {
    return this.nodes[id - 1] as TrioNode
  }

  async settle(): Promise<void> {
    for (let turn = 0; turn < settleTurns; turn += 1) await nextTurn()
    assert(this.network.problems.length === 0, String(this.network.problems[0]))
    for (const { fatal } of this.nodes) assert(fatal.length === 0, String(fatal[0]))
  }

  /** Ticks every node that is not stalled `count` times, and waits for the effects of each tick. */
  async tick(count = 1): Promise<void> {
    for (let i = 0; i < count; i += 1) {
      for (const { id } of this.nodes) if (!this.stalled.has(id)) this.clocks[id - 1]?.advance()
      await this.settle()
    }
  }

  /** Ticks until `holds` returns true, and returns the number of ticks that it took. */
  async ticksUntil(what: string, holds: () => boolean, ticksMax = 300): Promise<number> {
    for (let ticks = 0; ticks <= ticksMax; ticks += 1) {
      if (holds()) return ticks
      await this.tick()
    }
    throw new Error(`${what}: not within ${ticksMax} ticks`)
  }

  isAsleep(node: TrioNode): boolean {
    return node.host.stats().groupsAsleep === 1
  }

  get allAsleep(): boolean {
    return this.nodes.every((node) => this.isAsleep(node))
  }

  async tickUntilAsleep(): Promise<TrioNode> {
    await this.ticksUntil('everybody sleeps', () => this.allAsleep)
    return this.leader()
  }

  leader(): TrioNode {
    const found = this.nodes.filter(({ core, id }) => {
      return core.role === 'leader' && !this.network.cutOff.has(id) && !this.stalled.has(id)
    })
    assert(found.length === 1, 'one leads', () => found.length)
    return found[0] as TrioNode
  }

  followers(): TrioNode[] {
    const leader = this.leader()
    return this.nodes.filter((node) => node !== leader)
  }

  async stop(): Promise<void> {
    for (const { host } of this.nodes) await host.stop()
  }
}
