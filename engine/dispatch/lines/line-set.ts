// Ranks the tasks that wait for one thing, and describes them as heads for the rule in
// dispatch/lanes/turns.ts. The unit is a "line": tasks that differ only in their due times, so
// that whatever holds back one of them holds back all. A line enters or leaves a set in
// logarithmic time, however long it is. A shard's leader has a set for each queue and handler, and
// the coordinator of limits has sets with the lines of all shards.

import { defined } from '#base/assert'
import { Heap, type HeapItem } from '#base/heap'
import { type Head, Rotation, type TurnTaker } from '#engine/dispatch/lanes/turns'

/**
 * Each fairness key has a head of its own, so that keys can take exact turns across shards. With
 * thousands of customers, every message to a gateway would list them all. So while more keys than
 * this wait at one priority, a single head stands for them, and the set keeps their turns.
 */
export const namedKeysMax = 32

export interface Line extends HeapItem, Omit<Head, 'clockMs' | 'turnMs'> {
  /** The number of tasks with which the line waits in its set. Only the set changes it. */
  countInSet: number
  /**
   * When the line last ended its key's turn. A limited line leaves the set whenever it has no
   * permit. If it forgot this time, it would return with its old due time, and always go first.
   */
  servedMs: number
}

export interface LineHead<L> extends Head {
  /** The number of tasks that the head stands for. */
  readonly count: number
  /** The line with the first of them. */
  readonly line: L
}

/** The lines of one priority and fairness key. */
interface KeyLines<L extends Line> extends TurnTaker {
  readonly lines: Heap<L>
  count: number
  servedMs: number
}

interface Level<L extends Line> {
  readonly keys: Map<string, KeyLines<L>>
  readonly byTurn: Rotation<KeyLines<L>>
  count: number
}

const byDueTime = (a: Line, b: Line): number => a.dueMs - b.dueMs

export class LineSet<L extends Line> {
  readonly #levels = new Map<number, Level<L>>()

  get isEmpty(): boolean {
    return this.#levels.size === 0
  }

  /** Sets how many tasks of the line wait here. Call it again whenever its due time changes. */
  set(line: L, count: number): void {
    if (count === 0 && line.countInSet === 0) return
    const level = this.#findOrCreateLevel(line.priority)
    const ofKey = findOrCreateKey(level, line.key)
    level.count += count - line.countInSet
    ofKey.count += count - line.countInSet
    line.countInSet = count
    if (count > 0) ofKey.lines.put(line)
    else ofKey.lines.remove(line)
    const first = ofKey.lines.first()
    if (first === undefined) {
      level.byTurn.remove(ofKey)
      level.keys.delete(line.key)
      if (level.count === 0) this.#levels.delete(line.priority)
      return
    }
    ofKey.servedMs = Math.max(ofKey.servedMs, line.servedMs)
    level.byTurn.put(ofKey, Math.max(ofKey.servedMs, first.dueMs))
  }

  /**
   * Counts a start towards the turn of the line's key. Call `set` with the new count afterwards.
   */
  charge(line: L, clockMs: number): void {
    const level = this.#levels.get(line.priority)
    const ofKey = level?.keys.get(line.key)
    const nowMs = Math.max(clockMs, line.dueMs)
    if (ofKey && level?.byTurn.charge(ofKey, line.weight, nowMs)) line.servedMs = ofKey.turnMs
  }

  /** Appends the set's heads to `heads`, and returns that list. */
  listHeads(clockMs: number, heads: LineHead<L>[] = []): LineHead<L>[] {
    for (const level of this.#levels.values()) {
      if (level.keys.size > namedKeysMax) heads.push(describeLevel(level, clockMs))
      else level.keys.forEach((ofKey) => heads.push(describeKey(ofKey, clockMs)))
    }
    return heads
  }

  /** Returns the head of one fairness key or, if `key` is undefined, that of all keys. */
  findHead(priority: number, key: string | undefined, clockMs: number): LineHead<L> | undefined {
    const level = this.#levels.get(priority)
    if (key === undefined) return level && describeLevel(level, clockMs)
    const ofKey = level?.keys.get(key)
    return ofKey && describeKey(ofKey, clockMs)
  }

  listLines(): L[] {
    const keys = [...this.#levels.values()].flatMap((level) => [...level.keys.values()])
    return keys.flatMap(({ lines }) => lines.list())
  }

  #findOrCreateLevel(priority: number): Level<L> {
    let level = this.#levels.get(priority)
    if (level === undefined) {
      level = { keys: new Map(), byTurn: new Rotation(), count: 0 }
      this.#levels.set(priority, level)
    }
    return level
  }
}

function findOrCreateKey<L extends Line>({ keys }: Level<L>, key: string): KeyLines<L> {
  let ofKey = keys.get(key)
  if (ofKey === undefined) {
    const lines = new Heap<L>(byDueTime)
    ofKey = { lines, count: 0, servedMs: 0, turnMs: 0, startCount: 0, heapIndex: -1 }
    keys.set(key, ofKey)
  }
  return ofKey
}

function describeKey<L extends Line>({ lines, count }: KeyLines<L>, clockMs: number): LineHead<L> {
  const line = defined(lines.first(), 'a key without lines is removed')
  const { queue, priority, key, weight, dueMs, agingMs } = line
  return { queue, priority, key, weight, dueMs, turnMs: undefined, agingMs, clockMs, count, line }
}

function describeLevel<L extends Line>({ byTurn, count }: Level<L>, clockMs: number): LineHead<L> {
  const ofKey = defined(byTurn.first(), 'an empty level is removed')
  return { ...describeKey(ofKey, clockMs), turnMs: ofKey.turnMs, count }
}
