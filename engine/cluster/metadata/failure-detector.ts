// Runs on the metadata group's leader, and records which nodes are down or have skewed clocks. It
// also records each node's feature level, so that the level is known while the node is unreachable.
//   LIVENESS-1. A status change and its event are committed in one entry, so the next leader
//       repeats neither.

import { isDeepStrictEqual } from 'node:util'
import type { Clock } from '#base/clock'
import { type BackgroundJob, retryAtNextRun } from '#engine/kernel/background/scheduler'
import type { LoggedEvent } from '#engine/shard/event-log'
import { createMetadataEvent, type NodeHealth, type NodeLevel } from './journal.ts'
import type { MetadataClient } from './metadata-client.ts'

/** A new leader waits this long before it judges nodes, so that all can answer a ping first. */
const settleMs = 5_000
const intervalMs = 1_000
const timeoutMs = 5_000

/**
 * A clock counts as skewed above this offset, until the offset is back below `clockRecoveredMs`.
 */
export const clockOffMs = 200
const clockRecoveredMs = 100

export interface FailureDetectorOptions {
  readonly client: Pick<MetadataClient, 'propose'>
  readonly clock: Clock
  readonly leads: () => boolean
  readonly health: () => NodeHealth
  readonly nodes: () => readonly number[]
  readonly isAlive: (node: number) => boolean
  /** Returns the node's feature level (TOPOLOGY-13), or undefined if it has not answered a ping. */
  readonly levelOf: (node: number) => number | undefined
  /** Returns the node's clock minus this node's, if that is known. */
  readonly offsetMs: (node: number) => number | undefined
}

export class FailureDetector {
  private readonly options: FailureDetectorOptions
  /**
   * The monotonic time from which this leader judges nodes, or Infinity if it is not the leader.
   */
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
    // Feature levels are recorded without that wait: a node that died before its level was recorded
    // would block all newer features.
    const { events, health } =
      nowMs < this.settledMs
        ? { events: [], health: { ...this.options.health(), levels: this.collectLevels() } }
        : this.checkNodes(clock.wallMs())
    if (isDeepStrictEqual(health, { levels: [], ...this.options.health() })) return
    await client
      .propose({ type: 'Note', events, audits: [], signs: health }, timeoutMs)
      .catch(retryAtNextRun)
  }

  private checkNodes(atMs: number): { events: LoggedEvent[]; health: NodeHealth } {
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
        events.push(createMetadataEvent(isDown ? 'NODE_DOWN' : 'NODE_UP', atMs, { message }))
      }
      const offset = offsetMs(node) ?? 0
      const wasOff = skewed.includes(node)
      const isOff = Math.abs(offset) > (wasOff ? clockRecoveredMs : clockOffMs)
      if (isOff) skewedNow.push(node)
      if (isOff && !wasOff) {
        const message = `the clock of node ${node} is off by ${Math.round(offset)} ms`
        events.push(createMetadataEvent('CLOCK_SKEW', atMs, { message }))
      }
    }
    return { events, health: { down: downNow, skewed: skewedNow, levels: this.collectLevels() } }
  }

  private collectLevels(): readonly NodeLevel[] {
    const { nodes, levelOf, health } = this.options
    const before = new Map((health().levels ?? []).map(({ node, level }) => [node, level]))
    return nodes().flatMap((node) => {
      const level = levelOf(node) ?? before.get(node)
      return level === undefined ? [] : [{ node, level }]
    })
  }
}
