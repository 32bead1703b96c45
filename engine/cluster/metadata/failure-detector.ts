// Which nodes are not heard, and whose clocks are off, told as events by who leads the directory;
// and which commands each node knows, for the time when it is not heard.
// Owns: when a sign changes.  Does not: hear nodes (cluster/peer-registry.ts), act on it.
//   LIVENESS-1. A sign and its event are one entry: whoever leads next tells neither of them again.

import type { Clock } from '#base/clock'
import type { LoggedEvent } from '#engine/shard/event-log'
import type { NodeLevel } from './feature-levels.ts'
import { metadataEvent, type NodeSigns } from './journal.ts'
import type { MetadataClient } from './metadata-client.ts'

/** Who has just begun to lead has not heard everybody yet. */
const settleMs = 5_000
const intervalMs = 1_000
const timeoutMs = 5_000

/** A clock is off from here on, and well again below the second. */
export const clockOffMs = 200
const clockWellMs = 100

export interface NodeWatchOptions {
  readonly door: Pick<MetadataClient, 'propose'>
  readonly clock: Clock
  readonly leads: () => boolean
  readonly signs: () => NodeSigns
  readonly nodes: () => readonly number[]
  readonly isAlive: (node: number) => boolean
  /** Which commands it knows (TOPOLOGY-13); undefined: it was not heard. */
  readonly levelOf: (node: number) => number | undefined
  /** Of its clock to that of this node; undefined: not known. */
  readonly offsetMs: (node: number) => number | undefined
}

export class NodeWatch {
  private readonly o: NodeWatchOptions
  /** Infinity: this node does not lead. */
  private nextMs = Number.POSITIVE_INFINITY
  private isWriting = false

  constructor(options: NodeWatchOptions) {
    this.o = options
  }

  /** Called now and then. */
  maintain(): void {
    const { leads, clock, door } = this.o
    const nowMs = clock.monotonicMs()
    if (!leads()) this.nextMs = Number.POSITIVE_INFINITY
    else if (this.nextMs === Number.POSITIVE_INFINITY) this.nextMs = nowMs + settleMs
    if (nowMs < this.nextMs || this.isWriting) return
    this.nextMs = nowMs + intervalMs
    const { events, signs } = this.look(clock.wallMs())
    if (signs === undefined) return
    this.isWriting = true
    door
      .propose({ type: 'Note', events, audits: [], signs }, timeoutMs)
      .catch(() => {
        // The next look finds the same.
      })
      .finally(() => {
        this.isWriting = false
      })
  }

  /** `signs` undefined: they are as they were. */
  private look(atMs: number): {
    readonly events: readonly LoggedEvent[]
    readonly signs: NodeSigns | undefined
  } {
    const { nodes, isAlive, offsetMs, signs } = this.o
    const { down, skewed } = signs()
    const events: LoggedEvent[] = []
    const downNow: number[] = []
    const skewedNow: number[] = []
    for (const node of nodes()) {
      const wasDown = down.includes(node)
      const isDown = !isAlive(node)
      if (isDown) downNow.push(node)
      if (isDown !== wasDown) {
        const [type, what] = isDown ? (['NODE_DOWN', 'is not heard'] as const) : heardAgain
        events.push(metadataEvent(type, atMs, { message: `node ${node} ${what}` }))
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
    const levels = this.levels()
    const isSame =
      areEqual(down, downNow) &&
      areEqual(skewed, skewedNow) &&
      JSON.stringify(levels) === JSON.stringify(signs().levels ?? [])
    return { events, signs: isSame ? undefined : { down: downNow, skewed: skewedNow, levels } }
  }

  private levels(): readonly NodeLevel[] {
    const { nodes, levelOf, signs } = this.o
    const before = new Map((signs().levels ?? []).map(({ node, level }) => [node, level]))
    return nodes().flatMap((node) => {
      const level = levelOf(node) ?? before.get(node)
      return level === undefined ? [] : [{ node, level }]
    })
  }
}

const heardAgain = ['NODE_UP', 'is heard again'] as const

export const areEqual = (one: readonly number[], other: readonly number[]): boolean =>
  one.length === other.length && one.every((value, at) => value === other[at])
