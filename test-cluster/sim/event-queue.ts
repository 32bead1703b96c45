// The simulation's virtual time. Events run one at a time, ordered by their time and then by the
// order in which they were scheduled.

import type { Timer } from '#base/clock'

/** An event with a shorter delay is just the next turn of an event loop. */
const waitMsMin = 0.1
/** A chain of this many events, each scheduled by the last one without a wait, is a busy loop. */
const chainLengthMax = 10_000

interface QueuedEvent {
  readonly atMs: number
  readonly sequence: number
  readonly chainLength: number
  act: (() => void) | undefined
}

export class EventQueue {
  /** True time of the simulation, in milliseconds since it began; no node knows it. */
  nowMs = 0
  /** The number of events that have run. */
  count = 0
  /** The stack of a busy loop, once one has been detected. */
  spinStack: string | undefined
  private chainLength = 0
  private readonly heap: QueuedEvent[] = []
  private sequence = 0

  /** Schedules `act` for `atMs`, or for now if that time has passed. */
  at(atMs: number, act: () => void): Timer {
    this.sequence += 1
    const chainLength = atMs - this.nowMs < waitMsMin ? this.chainLength + 1 : 0
    if (chainLength > chainLengthMax) this.spinStack ??= new Error('here').stack
    const event: QueuedEvent = {
      atMs: Math.max(atMs, this.nowMs),
      sequence: this.sequence,
      chainLength,
      act,
    }
    this.push(event)
    return {
      cancel: () => {
        event.act = undefined
      },
    }
  }

  after(delayMs: number, act: () => void): Timer {
    return this.at(this.nowMs + delayMs, act)
  }

  /** Runs the next event. Returns false if there is none. */
  step(): boolean {
    for (;;) {
      const event = this.pop()
      if (event === undefined) return false
      this.nowMs = event.atMs
      const { act } = event
      if (act === undefined) continue
      this.count += 1
      this.chainLength = event.chainLength
      act()
      return true
    }
  }

  private push(event: QueuedEvent): void {
    const { heap } = this
    let at = heap.push(event) - 1
    while (at > 0) {
      const parent = (at - 1) >> 1
      const above = heap[parent] as QueuedEvent
      if (!isBefore(event, above)) break
      heap[at] = above
      at = parent
    }
    heap[at] = event
  }

  private pop(): QueuedEvent | undefined {
    const { heap } = this
    const first = heap[0]
    const last = heap.pop()
    if (first === undefined || last === undefined || heap.length === 0) return first
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= heap.length) break
      const right = heap[child + 1]
      if (right !== undefined && isBefore(right, heap[child] as QueuedEvent)) child += 1
      const below = heap[child] as QueuedEvent
      if (!isBefore(below, last)) break
      heap[at] = below
      at = child
    }
    heap[at] = last
    return first
  }
}

function isBefore(a: QueuedEvent, b: QueuedEvent): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence)
}
