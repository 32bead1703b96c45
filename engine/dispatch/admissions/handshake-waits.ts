// Holds back one shard's webhooks to cold hosts while the node's queue of TLS handshakes is full
// (delivery/handshake-backlog.ts). They all share one wait list, in which priorities, queues and
// fairness keys keep their turns. With a list for each host, one tenant's 3,000 hosts would get
// 3,000 turns for each turn of another tenant.
//   REUSE-8. Only a task that needs a handshake waits for one, and beyond the queue it holds no
//       lease or slot. It goes on when the queue has room, or as soon as its host is warm.

import { assert } from '#base/assert'
import type { HandshakeBacklog } from '#engine/delivery/handshake-backlog'
import { hostOfTask } from '#engine/shard/task-host'
import { handshakeWaitList } from '#engine/dispatch/lanes/wait-list'
import { idOf, isTooLateToStart, type TaskRecord } from '#machine'
import { HostLanes, type HostTurns } from './host-lanes.ts'
import type { LeadingShard } from '../slots/lane-turns.ts'
import type { StartCondition } from '../pass/start-conditions.ts'

/** The queue gains room although no attempt ends, so a shard with waiting tasks polls it. */
const recheckMs = 20
/**
 * A shard releases at most this many tasks for the queue's room, because all shards see the same
 * room. If sixteen of them each filled it, the tasks of fifteen would be read and parked again. The
 * next pass releases more if room is left.
 */
const releasedMax = 64

/** The shards of a node share these. */
export interface NodeHandshakes {
  readonly backlog: HandshakeBacklog
  readonly turns: HostTurns
}

interface ColdHost {
  /** These tasks were put on the wait list. Some may have left it since. */
  readonly keys: Set<string>
  readonly wake: () => void
}

export class HandshakeWaits implements StartCondition {
  readonly #backlog: HandshakeBacklog
  readonly #shard: LeadingShard
  readonly #lanes: HostLanes
  readonly #wakeIn: (ms: number) => void
  readonly #hosts = new Map<string, ColdHost>()
  /** The hosts that have become warm, and whose tasks have not all been released yet. */
  readonly #warmed = new Set<ColdHost>()
  /** The number of keys in `#hosts` when it was last pruned, plus those added since. */
  #keyCount = 0
  /** The cold origins of the grants that are planned or proposed, by task key. */
  readonly #planned = new Map<string, string>()
  #nowMs = 0
  #isRemote = false

  constructor(
    { backlog, turns }: NodeHandshakes,
    shard: LeadingShard,
    wakeIn: (ms: number) => void,
  ) {
    this.#wakeIn = wakeIn
    this.#backlog = backlog
    this.#shard = shard
    this.#lanes = new HostLanes(shard, turns)
  }

  get waitingCount(): number {
    return this.#shard.due().lanes.parkedCount(handshakeWaitList)
  }

  /** Starts a scheduler pass. */
  begin(nowMs: number): void {
    this.#nowMs = nowMs
    this.#lanes.begin()
  }

  /**
   * Releases tasks for a node that steals work. That node makes its own handshakes, so nothing is
   * held back or reserved here until `endRemote`.
   */
  beginRemote(count: number): void {
    const due = this.#shard.due()
    this.#isRemote = true
    if (this.waitingCount > 0) due.release(handshakeWaitList, count)
  }

  endRemote(): void {
    this.#isRemote = false
  }

  waitListFor(task: TaskRecord, asOfMs: number): string | undefined {
    const origin = this.#findColdOrigin(task, asOfMs)
    if (origin === undefined || this.#backlog.room > this.#countAhead(task)) return undefined
    const host = this.#hosts.get(origin) ?? this.#addHost(origin)
    host.keys.add(task.key)
    this.#keyCount += 1
    this.#backlog.waiters.add(origin, host.wake)
    this.#lanes.join(handshakeWaitList, handshakeWaitList)
    this.#wakeIn(recheckMs)
    return handshakeWaitList
  }

  acquire(task: TaskRecord, asOfMs: number): void {
    const origin = this.#findColdOrigin(task, asOfMs)
    if (origin === undefined) return
    this.#backlog.reserve(origin)
    this.#planned.set(task.key, origin)
  }

  /** Called when the entry with the grants is settled. The executor counts those that started. */
  settleGrants(isAsking: (key: string) => boolean = () => false): void {
    for (const key of this.#planned.keys()) if (!isAsking(key)) this.cancelGrant(key)
  }

  cancelGrant(key: string): void {
    const origin = this.#planned.get(key)
    if (origin !== undefined) this.#backlog.release(origin)
    this.#planned.delete(key)
  }

  audit(): void {
    const { lanes } = this.#shard.due()
    for (const key of this.#planned.keys())
      assert(lanes.isTaken(key), 'DISPATCH-2: only a taken task reserves a handshake')
  }

  /** Releases about `limit` tasks at most. */
  release(limit: number): void {
    const due = this.#shard.due()
    this.#releaseWarmed(limit)
    // Pruning visits every key, so it waits until half of them are stale.
    if (this.#keyCount > 2 * this.waitingCount) this.#prune()
    if (this.waitingCount === 0) return this.#lanes.leave(handshakeWaitList)
    this.#wakeIn(recheckMs)
    const room = Math.min(this.#backlog.room, releasedMax)
    // Tasks that were released earlier count against the room, but one more always goes. Released
    // tasks of a low priority may wait long for a slot, and an urgent one would wait behind them.
    const count = Math.max(room - due.lanes.releasedCount(handshakeWaitList), Math.min(room, 1))
    this.#lanes.release(handshakeWaitList, handshakeWaitList, count, this.#nowMs)
  }

  /** Must be called when the leadership ends. Tasks that stay on the list leave it in turn. */
  follow(): void {
    this.settleGrants()
    this.#lanes.leave(handshakeWaitList)
    for (const { keys } of this.#hosts.values()) keys.clear()
    this.#prune()
  }

  /** Returns undefined if the task needs no handshake of this node. */
  #findColdOrigin(task: TaskRecord, asOfMs: number): string | undefined {
    if (this.#isRemote) return undefined
    const origin = idOf(hostOfTask(task))
    const { guarantee, retry } = task.definition
    const isRepeatable = guarantee === 'AT_LEAST_ONCE' && retry.maxAttempts !== 1
    if (!this.#backlog.needsHandshake(origin, isRepeatable, this.#nowMs)) return undefined
    return isTooLateToStart(task, asOfMs, this.#shard.due().machine.level) ? undefined : origin
  }

  /**
   * Counts the waiting tasks to which a new one leaves the queue's room. A task that comes from a
   * wait list has had its turn there. If it queued again, it would lose its place each time.
   */
  #countAhead({ key, definition: { priority } }: TaskRecord): number {
    if (this.#shard.due().lanes.wasReleased(key)) return 0
    return this.#lanes.countAhead(handshakeWaitList, handshakeWaitList, priority, this.#nowMs)
  }

  #addHost(origin: string): ColdHost {
    const host: ColdHost = { keys: new Set(), wake: () => this.#warmed.add(host) }
    this.#hosts.set(origin, host)
    return host
  }

  #releaseWarmed(limit: number): void {
    const due = this.#shard.due()
    let count = 0
    for (const host of this.#warmed) {
      for (const key of host.keys) {
        if ((count += 1) > limit) return
        host.keys.delete(key)
        if (due.lanes.waitListOf(key) === handshakeWaitList) due.lanes.releaseKey(key)
      }
      this.#warmed.delete(host)
    }
  }

  /** Forgets the tasks that have left the wait list. A dead host never becomes warm. */
  #prune(): void {
    const due = this.#shard.due()
    this.#keyCount = 0
    for (const [origin, { keys, wake }] of this.#hosts) {
      for (const key of keys) if (due.lanes.waitListOf(key) !== handshakeWaitList) keys.delete(key)
      this.#keyCount += keys.size
      if (keys.size > 0) continue
      this.#hosts.delete(origin)
      this.#backlog.waiters.delete(origin, wake)
    }
  }
}
