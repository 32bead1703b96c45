// What may keep a due task from starting, and where it waits meanwhile.
// Owns: the order in which gates are asked, and who answers for a place.  Does not: hold tasks (the
// machine's places do), release them (leader-scheduler.ts does, as far as `roomAt` says).
// Another reason to wait is another gate in the list of leader-scheduler.ts: nothing else has to
// know of it. Its places are named `kind|…`; those of pauses have no kind.
//   LEADER-9. A gate takes what a start needs (`pass`) only when no gate holds the task back.

import type { Holds } from '#engine/catalog/holds'
import { type Machine, missedStart, orderWaitList, type TaskRecord, workerWaitList } from '#machine'
import type { GrantLimits } from './limits/grant-limits.ts'
import { limitedAt, limitKind, limitWaitList } from './limits/wait-list-names.ts'

export interface Gate {
  /** Kinds of its places. */
  readonly kinds: readonly string[]
  /**
   * Where the task has to wait; undefined: it may pass. Takes nothing. `asOfMs`: where the shard's
   * clock stands when the attempt begins.
   */
  readonly placeFor: (task: TaskRecord, asOfMs: number) => string | undefined
  /** The task starts, and takes what that needs. Absent: nothing. */
  readonly pass?: (task: TaskRecord, asOfMs: number) => void
  /** How many of those that wait at one of its places may try again now. */
  readonly roomAt: (place: string) => number
}

export class Gates {
  private readonly gates: readonly Gate[]
  private readonly byKind = new Map<string, Gate>()

  /** Asked in this order. */
  constructor(gates: readonly Gate[]) {
    this.gates = gates
    for (const gate of gates) for (const kind of gate.kinds) this.byKind.set(kind, gate)
  }

  /** Where a task has to wait; undefined: it may start, and has taken what it needs for that. */
  enter(task: TaskRecord, asOfMs: number): string | undefined {
    const place = this.placeFor(task, asOfMs)
    if (place === undefined) for (const gate of this.gates) gate.pass?.(task, asOfMs)
    return place
  }

  /** As `enter`, and takes nothing. */
  placeFor(task: TaskRecord, asOfMs: number): string | undefined {
    for (const gate of this.gates) {
      const place = gate.placeFor(task, asOfMs)
      if (place !== undefined) return place
    }
    return undefined
  }

  /** How many of those that wait at a place may try again now. */
  roomAt(place: string): number {
    return this.byKind.get(kindOf(place))?.roomAt(place) ?? Number.POSITIVE_INFINITY
  }
}

/** Namespaces have no such character, but keys may. */
function kindOf(place: string): string {
  const end = place.indexOf('|')
  return end === -1 || place.lastIndexOf('/', end) !== -1 ? '' : place.slice(0, end)
}

/** Namespaces, queues and keys that are paused. */
export function pauseGate(holds: Pick<Holds, 'placeOf' | 'isHeld'>): Gate {
  return {
    kinds: [''],
    placeFor: ({ key, definition }) =>
      holds.placeOf(key, definition.queue, definition.extra?.concurrencyKey),
    roomAt: (place) => (holds.isHeld(place) ? 0 : Number.POSITIVE_INFINITY),
  }
}

/**
 * What workers pull waits at their desk until one asks for it, and tasks with an ordering key until
 * the machine itself finds that it is their turn.
 */
export const otherPlaces: Gate = {
  kinds: [workerWaitList, orderWaitList].map((place) => place.slice(0, place.indexOf('|'))),
  placeFor: () => undefined,
  roomAt: () => 0,
}

/** Rates and concurrency. What missed its start is no attempt: it waits for nothing. */
export function limitGate(
  limits: Pick<GrantLimits, 'placesOf' | 'hostPlaceOf' | 'blockedAt' | 'take' | 'roomAt'>,
  machine: () => Pick<Machine, 'heldCount' | 'releasedCount' | 'cameBack'>,
): Gate {
  const placesOf = (task: TaskRecord): readonly string[] => {
    const { key, definition } = task
    const places = limits.placesOf(key, definition.queue, definition.extra?.concurrencyKey)
    const host = limits.hostPlaceOf(task)
    return host === undefined ? places : [host, ...places]
  }
  /** Who comes later stands behind those that wait: the line there knows whose turn it is. */
  const isBehind = ({ key }: TaskRecord, waiting: string): boolean => {
    const { heldCount, releasedCount, cameBack } = machine()
    return !cameBack(key) && (heldCount(waiting) > 0 || releasedCount(waiting) > 0)
  }
  return {
    kinds: [limitKind],
    placeFor: (task, asOfMs) => {
      if (missedStart(task, asOfMs)) return undefined
      for (const place of placesOf(task)) {
        const waiting = limitWaitList(place)
        if (limits.blockedAt(place) !== undefined || isBehind(task, waiting)) return waiting
      }
      return undefined
    },
    pass: (task, asOfMs) => {
      if (!missedStart(task, asOfMs)) limits.take(placesOf(task))
    },
    roomAt: (waiting) => {
      const place = limitedAt(waiting)
      return place === undefined ? 0 : limits.roomAt(place) - machine().releasedCount(waiting)
    },
  }
}
