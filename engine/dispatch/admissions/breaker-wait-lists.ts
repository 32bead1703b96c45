// Releases one shard's tasks that wait for the circuit breaker of a host or of a throttled key. A
// wait list whose breaker has no room sleeps until one of its attempts ends, or until time may have
// made room.
//   LIMIT-36. A pass visits only the wait lists that are awake, so blocked hosts do not slow it.

import { assert } from '#base/assert'
import { Heap, type HeapItem } from '#base/heap'
import type { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import type { CircuitBreakers } from '#engine/delivery/circuit-breaker'
import type { TaskRecord } from '#machine'
import type { HostLanes } from './host-lanes.ts'

/** The most tasks that a pass releases from a wait list because they now belong on another. */
const refiledPerPassMax = 128
/**
 * A sleeping list looks at its host this often, because a host also gains room without an attempt's
 * end: its throttling wears off, its limit is raised or the node becomes less busy. A host with
 * suspect routes is visited more often. Its slow routes leave connections to the others only for a
 * second after those were last seen waiting (LIMIT-32).
 */
const recheckMs = { plain: 1_000, suspect: 500 } as const
/**
 * A shard that has left a connection to another's more urgent task looks again after this time. If
 * that shard has meanwhile lost the task or its leadership, no event would offer the connection
 * again.
 */
const retryMs = 20

interface WatchedList extends HeapItem {
  readonly waitList: string
  readonly breaker: string
  readonly route: string
  readonly wake: () => void
  wakeAtMs: number
}

/** Returns the suspect route that a task obeys, or ''. */
type FindRoute = (task: TaskRecord, breaker: string) => string

export class BreakerWaitLists {
  readonly lanes: HostLanes
  readonly #breakers: CircuitBreakers
  readonly #findRoute: FindRoute
  readonly #lists = new Map<string, WatchedList>()
  readonly #awake = new Set<WatchedList>()
  readonly #asleep = new Heap<WatchedList>((a, b) => a.wakeAtMs - b.wakeAtMs)

  constructor(breakers: CircuitBreakers, lanes: HostLanes, findRoute: FindRoute) {
    this.#breakers = breakers
    this.lanes = lanes
    this.#findRoute = findRoute
  }

  get size(): number {
    return this.#lists.size
  }

  get hasAwake(): boolean {
    return this.#awake.size > 0
  }

  /** Must be called whenever a task is put on a wait list. */
  wake(waitList: string, breaker: string, route: string): void {
    const known = this.#lists.get(waitList)
    if (known !== undefined) return known.wake()
    const wake = (): void => {
      this.#asleep.remove(list)
      this.#awake.add(list)
    }
    const list: WatchedList = { waitList, breaker, route, wake, wakeAtMs: 0, heapIndex: -1 }
    this.#lists.set(waitList, list)
    wake()
  }

  /** Forgets all wait lists when the leadership ends. */
  clear(): void {
    for (const list of this.#lists.values()) this.#remove(list)
  }

  /**
   * Releases up to `limit` tasks from each wait list, as far as the hosts have room for them.
   * Returns the time until the next pass is needed if no attempt ends, which may be Infinity.
   */
  release(due: DueTasks, limit: number, nowMs: number): number {
    while (this.#nextWakeMs <= nowMs) this.#asleep.first()?.wake()
    let inMs = Infinity
    for (const list of this.#awake) {
      if (due.lanes.parkedCount(list.waitList) === 0) this.#remove(list)
      else if (this.#releaseFrom(list, due, limit, nowMs)) inMs = retryMs
    }
    return Math.min(inMs, this.#nextWakeMs - nowMs)
  }

  audit(waitLists: readonly string[]): void {
    const count = this.#awake.size + this.#asleep.size
    assert(count === this.#lists.size, 'DISPATCH-3: a wait list is awake or has a timer')
    for (const name of waitLists) {
      const wakeAtMs = this.#lists.get(name)?.wakeAtMs ?? Infinity
      assert(wakeAtMs < Infinity, 'DISPATCH-3: a wait list of a breaker wakes up', () => name)
    }
  }

  get #nextWakeMs(): number {
    return this.#asleep.first()?.wakeAtMs ?? Infinity
  }

  /** Returns whether the list must be visited again soon, even if no attempt ends. */
  #releaseFrom(list: WatchedList, due: DueTasks, limit: number, nowMs: number): boolean {
    const { waitList, breaker, route } = list
    const suspects = this.#breakers.suspectsOf(breaker)
    suspects?.noteWaiting(route, nowMs)
    const hasRefiled = suspects !== undefined && this.#refile(list, due)
    const free = this.#breakers.roomAt(breaker, nowMs, route)
    const releasedCount = due.lanes.releasedCount(waitList)
    const room = Math.min(free - releasedCount, limit)
    const target = this.#breakers.findBottleneck(breaker, nowMs, route)
    const hasLeftRoom = this.lanes.release(waitList, target, room, nowMs)
    if (free < 1 && releasedCount === 0) this.#sleep(list, nowMs)
    return hasRefiled || hasLeftRoom || (room >= 1 && suspects !== undefined)
  }

  /**
   * Releases the first tasks of a wait list as long as they obey another route, so that they move
   * to its list. Suppose that a thousand tasks for /report wait ahead of one for /mail, and /report
   * begins to fail. On the shared list, /mail would wait until all of them have been tried. The
   * move ends at the first task that belongs here.
   */
  #refile({ waitList, breaker, route }: WatchedList, due: DueTasks): boolean {
    let hasRefiled = false
    for (const lane of due.lanesInUse(waitList)) {
      for (let count = due.lanes.releasedCount(waitList); count < refiledPerPassMax; count += 1) {
        const task = due.peekLane(lane, waitList)
        if (task === undefined || this.#findRoute(task, breaker) === route) break
        due.release(waitList, 1, lane)
        hasRefiled = true
      }
    }
    return hasRefiled
  }

  #sleep(list: WatchedList, nowMs: number): void {
    const { breaker, route } = list
    const isSuspect = this.#breakers.suspectsOf(breaker) !== undefined
    const periodMs = isSuspect ? recheckMs.suspect : recheckMs.plain
    // All lists wake at the same multiples of the period. Otherwise a thousand full hosts would
    // cause a thousand passes a second.
    const recheckAtMs = (Math.floor(nowMs / periodMs) + 1) * periodMs
    const probeAtMs = this.#breakers.explainWait(breaker, nowMs, route)?.untilMs ?? 0
    // An open breaker admits nothing before its next probe, and that probe must not be late.
    if (probeAtMs <= nowMs) list.wakeAtMs = recheckAtMs
    else list.wakeAtMs = isSuspect ? Math.min(probeAtMs, recheckAtMs) : probeAtMs
    this.#awake.delete(list)
    this.#asleep.put(list)
    this.#breakers.waiters.add(breaker, list.wake)
  }

  #remove(list: WatchedList): void {
    this.#lists.delete(list.waitList)
    this.#awake.delete(list)
    this.#asleep.remove(list)
    this.#breakers.waiters.delete(list.breaker, list.wake)
    this.lanes.leave(list.waitList)
  }
}
