// The rule that decides which waiting task goes next. A queue's tasks are spread over all shards,
// so each shard describes its most urgent ones as "heads". Whoever holds a scarce thing, such as a
// worker's slot or a limit's token, compares the heads with this rule.
//   TURN-1. The highest priority goes first.
//   TURN-2. A task gains one level for each aging interval that it waits. Tasks that are ahead only
//       because of that get one start in five.
//   TURN-3. Within a priority, queues take turns. Within a queue, fairness keys take turns of as
//       many starts as their weight.
//   TURN-4. Within a fairness key, the task that was due first goes first.
//
// `Rotation` implements TURN-3, and is the only place where a turn ends. Lanes and lines know all
// their members, so they take a rotation's first. Heads come and go with each message, so `Turns`
// looks up their places in its rotations, and adds the other three rules.
//
// The rule reads no clock. Its time is the latest of the shards' clocks, which a majority has
// approved, so one node's wrong clock cannot change the order.

import { Heap, type HeapItem } from '#base/heap'

/** Describes the first of some waiting tasks that are alike. It is sent between nodes. */
export interface Head {
  /** The tasks' `namespace/queue`. */
  readonly queue: string
  readonly priority: number
  /** The tasks' fairness key, which is '' if they have none. */
  readonly key: string
  readonly weight: number
  /** When the first task was due. */
  readonly dueMs: number
  /**
   * This is set if the head stands for so many fairness keys that they are not named one by one.
   * Their owner then lets them take turns, and this is when the next one began to wait for its own.
   */
  readonly turnMs?: number | undefined
  /** The wait after which a task of this queue has gained one level. */
  readonly agingMs: number
  /** The shard's clock when it described the tasks. */
  readonly clockMs: number
}

/** Aged tasks get one of this many starts (TURN-2). */
export const agedShareOneIn = 5
/** The number of queues, and of each queue's keys, whose last turn is remembered. */
const rememberedMax = 2_000
/** Keeps apart the turns that end within one millisecond. */
const tickMs = 0.001

/** A queue or a fairness key. */
export interface TurnTaker extends HeapItem {
  /** When it began to wait for its turn. The one that has waited longest goes first. */
  turnMs: number
  /** The starts that it has had in its current turn. */
  startCount: number
}

const byTurn = (a: TurnTaker, b: TurnTaker): number => a.turnMs - b.turnMs

/** Keeps queues, or the fairness keys of one queue, in the order of their turns. */
export class Rotation<T extends TurnTaker> {
  readonly #members = new Heap<T>(byTurn)
  #latestMs = 0

  first(): T | undefined {
    return this.#members.first()
  }

  /** Adds a member behind all others, or ahead of them. */
  add(member: T, isFirst: boolean): void {
    const first = isFirst ? this.first() : undefined
    this.put(member, first === undefined ? (this.#latestMs += tickMs) : first.turnMs - tickMs)
  }

  /** Adds or moves a member that has waited since `turnMs`. */
  put(member: T, turnMs: number): void {
    member.turnMs = turnMs
    this.#members.put(member)
  }

  remove(member: T): void {
    this.#members.remove(member)
  }

  /** Counts a start, and returns whether it has ended the member's turn. */
  charge(member: T, weight: number, clockMs = 0): boolean {
    // A member that is alone has nobody to go behind, unless its owner keeps the time.
    if (clockMs === 0 && weight === 1 && this.#members.size === 1) return true
    member.startCount += 1
    if (member.startCount < weight) return false
    member.startCount = 0
    this.#latestMs = Math.max(this.#latestMs, clockMs) + tickMs
    this.put(member, this.#latestMs)
    return true
  }

  /** Lists up to `limit` members in the order of their turns. */
  listNext(limit: number): T[] {
    const next: T[] = []
    for (let member = this.first(); member && next.length < limit; member = this.first()) {
      next.push(member)
      this.remove(member)
    }
    for (const member of next) this.#members.put(member)
    return next
  }
}

/** The queues of one priority, or the keys of one queue, that have had a start lately. */
interface Served {
  readonly byName: Map<string, ServedMember>
  readonly rotation: Rotation<ServedMember>
}

interface ServedMember extends TurnTaker {
  readonly name: string
  /** Only a queue has keys. */
  keys: Served | undefined
}

/** Chooses among the heads that compete for one scarce thing. */
export class Turns {
  readonly #levels: Served[] = []
  /**
   * The number of starts that have passed a queue's aged tasks since one of those started. With a
   * single count, five queues that never compete could leave every fifth start to the same one.
   */
  readonly #passedCounts = new Map<string, number>()
  #latestMs = 0

  /** Returns the head whose task goes next. Call `charge` if that task gets the start. */
  choose<H extends Head>(heads: readonly H[]): H | undefined {
    if (heads.length < 2) return heads[0]
    const aged = findAged(heads)
    const passedCount = this.#passedCounts.get(aged[0]?.queue ?? '') ?? 0
    const isTurnOfAged = aged.length > 0 && passedCount >= agedShareOneIn - 1
    return (isTurnOfAged ? aged : heads).reduce((best, head) =>
      this.#compare(head, best) < 0 ? head : best,
    )
  }

  /**
   * Records that a task of `head`, which is one of `heads`, has got a start. Call the result if the
   * task does not start after all, so that the share of aged tasks counts only real starts.
   */
  charge(head: Head, heads: readonly Head[]): (() => void) | undefined {
    this.#endTurn(head, heads)
    const aged = findAged(heads)[0]
    return aged && this.#countPassed(aged, head)
  }

  /** Counts the start for or against the aged head, and returns the function that undoes that. */
  #countPassed(aged: Head, head: Head): () => void {
    const change = aged.priority === head.priority ? 1 - agedShareOneIn : 1
    const count = (by: number): void => {
      this.#passedCounts.set(aged.queue, (this.#passedCounts.get(aged.queue) ?? 0) + by)
    }
    count(change)
    return () => count(-change)
  }

  #endTurn(head: Head, heads: readonly Head[]): void {
    this.#latestMs = Math.max(this.#latestMs, findLatestMs(heads)) + tickMs
    const queues = (this.#levels[head.priority] ??= createServed())
    const queue = remember(queues, head.queue)
    queues.rotation.charge(queue, 1, this.#latestMs)
    if (head.turnMs !== undefined) return
    queue.keys ??= createServed()
    queue.keys.rotation.charge(remember(queue.keys, head.key), head.weight, this.#latestMs)
  }

  /** Returns a negative number if `a` goes before `b` (TURN-1, TURN-3 and TURN-4). */
  #compare(a: Head, b: Head): number {
    if (a.priority !== b.priority) return b.priority - a.priority
    const queueOfA = this.#levels[a.priority]?.byName.get(a.queue)
    const queueOfB = this.#levels[b.priority]?.byName.get(b.queue)
    return (
      (queueOfA?.turnMs ?? 0) - (queueOfB?.turnMs ?? 0) ||
      findTurnMs(a, queueOfA) - findTurnMs(b, queueOfB) ||
      a.dueMs - b.dueMs
    )
  }
}

/** Returns when the head's fairness key began to wait for its turn. */
function findTurnMs(head: Head, queue: ServedMember | undefined): number {
  return head.turnMs ?? Math.max(head.dueMs, queue?.keys?.byName.get(head.key)?.turnMs ?? 0)
}

function findLatestMs(heads: readonly Head[]): number {
  return heads.reduce((latest, { clockMs, dueMs }) => Math.max(latest, clockMs, dueMs), 0)
}

/**
 * Returns the heads that have caught up with the highest priority by aging. If those have several
 * priorities, only the priority that is furthest ahead counts. The highest priority ages too, or
 * else a task could pass older and more urgent ones by having a lower priority.
 */
function findAged<H extends Head>(heads: readonly H[]): H[] {
  return heads.every(hasFirstPriority) ? [] : findAgedAmongSeveral(heads)
}

function hasFirstPriority({ priority }: Head, _: number, heads: readonly Head[]): boolean {
  return priority === heads[0]?.priority
}

function findAgedAmongSeveral<H extends Head>(heads: readonly H[]): H[] {
  const top = heads.reduce((highest, { priority }) => Math.max(highest, priority), 0)
  const nowMs = findLatestMs(heads)
  const levelOf = ({ priority, dueMs, agingMs }: Head): number =>
    priority + Math.floor((nowMs - dueMs) / agingMs)
  let topLevel = top
  for (const head of heads) if (head.priority === top) topLevel = Math.max(topLevel, levelOf(head))
  const aged = heads.filter((head) => head.priority < top && levelOf(head) >= topLevel)
  const [first] = aged.sort((a, b) => levelOf(b) - levelOf(a) || a.dueMs - b.dueMs)
  return aged.filter(({ priority }) => priority === first?.priority)
}

function createServed(): Served {
  return { byName: new Map(), rotation: new Rotation() }
}

/** Finds or adds a member. A full rotation first forgets the half whose turns are longest ago. */
function remember({ byName, rotation }: Served, name: string): ServedMember {
  const known = byName.get(name)
  if (known !== undefined) return known
  for (const old of byName.size < rememberedMax ? [] : rotation.listNext(rememberedMax / 2)) {
    rotation.remove(old)
    byName.delete(old.name)
  }
  const member = { name, keys: undefined, turnMs: 0, startCount: 0, heapIndex: -1 }
  byName.set(name, member)
  rotation.put(member, 0)
  return member
}
