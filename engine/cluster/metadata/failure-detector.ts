// Failure detector: the metadata leader records which nodes are down or have skewed clocks, and
// each node's feature level for the times when it is unreachable.
//   LIVENESS-1. A status change and its event are one entry, so the next leader repeats neither.

import { isDeepStrictEqual } from 'node:util'
import type { Clock } from '#base/clock'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import type { LoggedEvent } from '#engine/shard/event-log'
import { metadataEvent, type NodeHealth, type NodeLevel } from './journal.ts'
import type { MetadataClient } from './metadata-client.ts'

/** A new leader needs this long to hear from every node. */
const settleMs = 5_000
const intervalMs = 1_000
const timeoutMs = 5_000

/** A clock is skewed above this offset, until it is back below `clockWellMs`. */
export const clockOffMs = 200
const clockWellMs = 100

export interface FailureDetectorOptions {
  readonly client: Pick<MetadataClient, 'propose'>
  readonly clock: Clock
  readonly leads: () => boolean
  readonly health: () => NodeHealth
  readonly nodes: () => readonly number[]
  readonly isAlive: (node: number) => boolean
  /** The node's feature level (TOPOLOGY-13); undefined if it has not answered. */
  readonly levelOf: (node: number) => number | undefined
  /** The node's clock minus ours, if known. */
  readonly offsetMs: (node: number) => number | undefined
}

export class FailureDetector {
  private readonly options: FailureDetectorOptions
  /** Infinity: this node does not lead. */
  private settledMs = Number.POSITIVE_INFINITY

  constructor(options: FailureDetectorOptions) {
    this.options = options
  }

  backgroundJobs(): BackgroundJob[] {
    const { leads } = this.options
    return [
      { name: 'time the metadata leadership', run: () => this.noteLeadership() },
      {
        name: 'record node health',
        everyMs: intervalMs,
        isEnabled: leads,
        run: () => this.record(),
      },
    ]
  }

  private noteLeadership(): void {
    const { leads, clock } = this.options
    if (leads()) this.settledMs = Math.min(this.settledMs, clock.monotonicMs() + settleMs)
    else this.settledMs = Number.POSITIVE_INFINITY
  }

  private async record(): Promise<void> {
    const { clock, client } = this.options
    const nowMs = clock.monotonicMs()
    // Levels do not wait: a node that dies without a recorded one holds back all newer features.
    const { events, health } =
      nowMs < this.settledMs
        ? { events: [], health: { ...this.options.health(), levels: this.levels() } }
        : this.look(clock.wallMs())
    if (isDeepStrictEqual(health, { levels: [], ...this.options.health() })) return
    await client
      .propose({ type: 'Note', events, audits: [], signs: health }, timeoutMs)
      .catch(retryAtNextRun)
  }

  private look(atMs: number): { events: LoggedEvent[]; health: NodeHealth } {
    const { nodes, isAlive, offsetMs, health } = this.options
    const { down, skewed } = health()
    const events: LoggedEvent[] = []
    const downNow: number[] = []
    const skewedNow: number[] = []
    for (const node of nodes()) {
      const wasDown = down.includes(node)
      const isDown = !isAlive(node)
      if (isDown) downNow.push(node)
      if (isDown !== wasDown) {
        const message = `node ${node} ${isDown ? 'is not heard' : 'is heard again'}`
        events.push(metadataEvent(isDown ? 'NODE_DOWN' : 'NODE_UP', atMs, { message }))
      }
      const offset = offsetMs(node) ?? 0
      const wasOff = skewed.includes(node)
      const isOff = Math.abs(offset) > (wasOff ? clockWellMs : clockOffMs)
      if (isOff) skewedNow.push(node)
      if (isOff && !wasOff) {
        const message = `the clock of node ${node} is off by ${Math.round(offset)} ms`
        events.push(metadataEvent('CLOCK_SKEW', atMs, { message }))
      }
    }
    return { events, health: { down: downNow, skewed: skewedNow, levels: this.levels() } }
  }

  private levels(): readonly NodeLevel[] {
    const { nodes, levelOf, health } = this.options
    const before = new Map((health().levels ?? []).map(({ node, level }) => [node, level]))
    return nodes().flatMap((node) => {
      const level = levelOf(node) ?? before.get(node)
      return level === undefined ? [] : [{ node, level }]
    })
  }
}
