// The lines of all shards that wait at a coordinator, and the choice of the one that gets the next
// permit. Lines with the same target wait in one room. A room is set aside while its queue, host or
// namespace is at its limit, and a single line while its concurrency key is. Blocked work therefore
// costs nothing until the ledger wakes it.
//   LIMIT-21. A permit takes from all of its scopes at once. A task that waits for one limit holds
//       nothing of another, unless other tasks keep both full in turn. Its room may then keep one
//       unit for a short time, since it would otherwise never find both free.

import type { Clock } from '#base/clock'
import { Turns } from '#machine'
import { type Line, WaitingRoom } from '../waiting/waiting-room.ts'
import type { Ledger, Waiter } from './ledger.ts'
import { classifyScope, type LimitScope } from './limit-view.ts'
import type { LineReport } from './permit-calls.ts'

/** A room keeps a unit of one scope once it has been sent from scope to scope this often. */
const missesMax = 3
/** It keeps the unit as long as it had to wait for it, but no longer than this. */
const keepMsMax = 2_000

/** The shard that a line belongs to. */
export interface LineOwner {
  /** True if the shard holds as many unspent permits as it may. */
  readonly isFull: boolean
  /** The lines that are set aside until it has spent some. */
  readonly waiters: Set<Waiter>
  grant(line: QueuedLine): void
  dismiss(line: QueuedLine): void
}

/** A million lines may wait, so each leaves to its room what it has in common with the others. */
export class QueuedLine implements Line, Waiter {
  readonly id: number
  readonly priority: number
  readonly key: string
  readonly weight: number
  readonly dueMs: number
  readonly agingMs: number
  readonly owner: LineOwner
  readonly room: Room
  readonly keyScope: LimitScope | undefined
  count: number
  servedMs = 0
  countInRoom = 0
  heapIndex = -1
  /** The position of `keyScope` among the line's scopes, or -1. */
  readonly #keyAt: number

  constructor(report: LineReport, keyAt: number, owner: LineOwner, room: Room) {
    this.id = report.id
    this.priority = report.priority
    this.key = report.key
    this.weight = report.weight
    this.dueMs = report.dueMs
    this.agingMs = report.agingMs
    this.owner = owner
    this.room = room
    this.keyScope = report.scopes[keyAt]
    this.count = report.count
    this.#keyAt = keyAt
  }

  get queue(): string {
    return this.room.queue
  }

  get scopes(): readonly LimitScope[] {
    const { room, keyScope } = this
    return keyScope === undefined ? room.scopes : room.scopes.toSpliced(this.#keyAt, 0, keyScope)
  }

  wake(): void {
    this.room.lines.set(this, this.count)
    this.room.wake()
  }
}

interface Room extends Waiter {
  readonly name: string
  readonly queue: string
  readonly target: string
  /** The scopes that all of its lines have. */
  readonly scopes: readonly LimitScope[]
  readonly lines: WaitingRoom<QueuedLine>
  count: number
  /** The scope that the room has last waited for, and since when on the monotonic clock. */
  waited?: { readonly scope: LimitScope; readonly sinceMs: number } | undefined
  /** How often since its last permit the room had its turn at one scope, but another was full. */
  missCount: number
}

export class PermitQueue {
  readonly #ledger: Ledger
  readonly #turns = new Turns()
  readonly #rooms = new Map<string, Room>()
  /** The rooms that may have a line which can start. */
  readonly #open = new Set<Room>()
  /** The units that rooms keep while they wait for another scope (LIMIT-21). */
  readonly #kept = new Map<Room, { readonly scope: LimitScope; readonly untilMs: number }>()
  readonly #clock: Clock

  constructor(ledger: Ledger, clock: Clock) {
    this.#ledger = ledger
    this.#clock = clock
  }

  /** The monotonic time at which `grantAll` has to be called, to free a kept unit. */
  get nextReleaseMs(): number {
    return Math.min(...[...this.#kept.values()].map(({ untilMs }) => untilMs))
  }

  /** Queues a line. `servedMs` is that of the line's previous report. */
  add(report: LineReport, owner: LineOwner, servedMs: number): QueuedLine {
    const keyAt = report.scopes.findIndex((scope) => classifyScope(scope) === 'KEY')
    const shared = report.scopes.filter((_, at) => at !== keyAt)
    const line = new QueuedLine(report, keyAt, owner, this.#findOrCreateRoom(report, shared))
    line.servedMs = servedMs
    line.room.count += line.count
    if (line.keyScope === undefined || !this.#ledger.waitIfBlocked(line.keyScope, line)) line.wake()
    return line
  }

  remove(line: QueuedLine): void {
    if (line.keyScope !== undefined) this.#ledger.stopWaiting(line.keyScope, line)
    line.owner.waiters.delete(line)
    this.#shorten(line, line.count)
  }

  /**
   * Sends away the lines of a target that could start, because its workers are all busy. Otherwise
   * a permit would go from one line to the next, and a worker that became free would get whichever
   * task had it just then.
   */
  dismiss(target: string): void {
    for (const room of this.#open) {
      if (room.target !== target) continue
      for (const line of room.lines.listLines()) {
        this.remove(line)
        line.owner.dismiss(line)
      }
    }
  }

  /** Hands out permits, the most urgent first, until no line can get one. */
  grantAll(clockMs: number): void {
    const ledger = this.#ledger
    const nowMs = this.#clock.monotonicMs()
    for (const [room, { scope, untilMs }] of this.#kept) {
      if (untilMs > nowMs && room.count > 0) continue
      this.#kept.delete(room)
      ledger.giveBack(scope, 1)
    }
    for (;;) {
      for (const room of this.#open) {
        // A room that may keep a unit must first win its turn at the scope that it waited for.
        if (room.lines.isEmpty) this.#open.delete(room)
        else this.#closeIfBlocked(room, room.missCount >= missesMax ? [] : room.scopes)
      }
      const heads = [...this.#open].flatMap(({ lines }) => lines.listHeads(clockMs))
      const head = this.#turns.choose(heads)
      if (head === undefined) return
      const isCrowded = heads.some(({ turnMs }) => turnMs !== undefined)
      const line = isCrowded ? this.#findOldestOfKey(head.line) : head.line
      if (this.#setAsideIfBlocked(line)) continue
      this.#turns.charge(head, heads)
      const { room } = line
      const { waited } = room
      if (room.missCount >= missesMax && waited && this.#closeIfBlocked(room, room.scopes)) {
        if (this.#kept.has(room)) continue
        ledger.take(waited.scope)
        const untilMs = nowMs + Math.min(nowMs - waited.sinceMs, keepMsMax)
        this.#kept.set(room, { scope: waited.scope, untilMs })
        continue
      }
      // A kept token is taken anew, so that the next one follows a whole period after this start.
      const kept = this.#kept.get(room)
      if (kept !== undefined) ledger.giveBack(kept.scope, 1)
      for (const scope of line.scopes) ledger.take(scope)
      this.#kept.delete(room)
      room.missCount = 0
      room.waited = undefined
      head.line.room.lines.charge(head.line, clockMs)
      if (head.line !== line) head.line.wake()
      this.#shorten(line, 1)
      line.owner.grant(line)
    }
  }

  /**
   * A room with many keys keeps its own turns, and a key may have an older task in another room.
   */
  #findOldestOfKey(inTurn: QueuedLine): QueuedLine {
    let oldest = inTurn
    for (const { lines } of this.#open) {
      const line = lines.findHead(inTurn.priority, inTurn.key, 0)?.line
      if (line?.queue === inTurn.queue && line.dueMs < oldest.dueMs) oldest = line
    }
    return oldest
  }

  #closeIfBlocked(room: Room, scopes: readonly LimitScope[]): boolean {
    const { waited } = room
    const kept = this.#kept.get(room)?.scope
    // A room stays with the scope that it waits for, until that has room.
    const scope = (waited ? [waited.scope, ...scopes] : scopes).find(
      (one) => one !== kept && this.#ledger.waitIfBlocked(one, room),
    )
    if (scope === undefined) return false
    this.#open.delete(room)
    if (scope === waited?.scope) return true
    if (waited !== undefined) room.missCount += 1
    room.waited = { scope, sinceMs: this.#clock.monotonicMs() }
    return true
  }

  #setAsideIfBlocked(line: QueuedLine): boolean {
    const { owner, keyScope, room } = line
    if (owner.isFull) owner.waiters.add(line)
    else if (keyScope === undefined || !this.#ledger.waitIfBlocked(keyScope, line)) return false
    room.lines.set(line, 0)
    return true
  }

  #shorten(line: QueuedLine, count: number): void {
    const { room } = line
    line.count -= count
    room.count -= count
    room.lines.set(line, line.count)
    if (room.count > 0 || count === 0) return
    this.#rooms.delete(room.name)
    this.#open.delete(room)
    for (const scope of room.scopes) this.#ledger.stopWaiting(scope, room)
  }

  #findOrCreateRoom({ queue, target }: LineReport, scopes: readonly LimitScope[]): Room {
    const name = [target, ...scopes].join('\n')
    const known = this.#rooms.get(name)
    if (known !== undefined) return known
    const wake = (): void => void this.#open.add(room)
    const room: Room = {
      name,
      queue,
      target,
      scopes,
      lines: new WaitingRoom(),
      count: 0,
      missCount: 0,
      wake,
    }
    this.#rooms.set(name, room)
    return room
  }
}
