// Counts how much of one kind of memory each part of a queue takes in a shard. The node divides its
// budget among these accounts (dispatch/memory/memory-rule.ts). Nothing here is replicated.
//
// A queue may have millions of fairness keys, so only the frequent ones get their own accounts, and
// the others share one. Whoever charges an account keeps a reference to it, which keeps the counts
// exact when a key gets its own account later.

export interface MemoryAccount {
  /** The `namespace/queue`. */
  readonly queue: string
  /** The handler of lines. Timers do not name theirs, so it is '' for tasks. */
  readonly handler: string
  /** The ready lane, which stands for a priority of jobs or of webhooks and messages. */
  readonly lane: number
  /** The fairness key, or undefined in the account that the infrequent keys share. */
  readonly key: string | undefined
  count: number
  /** The count at which the account stops growing. The node sets it while memory is short. */
  share: number
  /** Some tasks of a `capped` account wait for memory. A `reloading` one reads them from disk. */
  state: 'complete' | 'capped' | 'reloading'
}

/** A key is found to be frequent if it has more than one in this many of the shared charges. */
const candidatesMax = 32
/**
 * The charges that a key needs for an account double with every so many accounts of its lane. So
 * the first keys get theirs at once, and a million tasks cannot open more than about 130.
 */
const accountsPerDoubling = 8
/** A key whose tasks wait for memory needs this many, since an account lets it pass other keys. */
const waitingChargesMin = 16

/** The accounts of one queue, handler and lane. */
class LaneAccounts {
  readonly shared: MemoryAccount
  readonly byKey = new Map<string, MemoryAccount>()
  readonly #candidates = new Map<string, number>()

  constructor(queue: string, handler: string, lane: number) {
    const state = 'complete'
    this.shared = { queue, handler, lane, key: undefined, count: 0, share: Infinity, state }
  }

  /** Returns the account that a key's next charge goes to. */
  choose(key: string): MemoryAccount {
    const own = this.byKey.get(key)
    if (own !== undefined) return own
    // With a new account, the key's next task would pass its earlier ones that wait for memory.
    if (this.shared.state !== 'complete') return this.shared
    return this.openIfFrequent(key, 1)
  }

  /** Counts a charge of a key without an account, and returns its new one or the shared one. */
  openIfFrequent(key: string, chargesMin: number): MemoryAccount {
    const neededCount = Math.max(chargesMin, 1 << Math.ceil(this.byKey.size / accountsPerDoubling))
    if (this.#countCandidate(key) < neededCount) return this.shared
    const account: MemoryAccount = {
      ...this.shared,
      key,
      count: 0,
      share: Infinity,
      state: 'complete',
    }
    this.#candidates.delete(key)
    this.byKey.set(key, account)
    return account
  }

  /** Returns a lower bound on the key's charges, by the Misra-Gries summary of frequent items. */
  #countCandidate(key: string): number {
    const count = (this.#candidates.get(key) ?? 0) + 1
    this.#candidates.set(key, count)
    if (this.#candidates.size <= candidatesMax) return count
    for (const [other, otherCount] of this.#candidates) {
      if (otherCount === 1) this.#candidates.delete(other)
      else this.#candidates.set(other, otherCount - 1)
    }
    return count
  }
}

export class MemoryAccounts {
  readonly #byQueue = new Map<string, Map<number | string, LaneAccounts>>()

  /** Returns the account to charge. The caller changes its count. */
  choose(queue: string, lane: number, key: string, handler = ''): MemoryAccount {
    return this.#findOrAddLane(queue, lane, handler).choose(key)
  }

  /**
   * Counts a task of `key` that has to wait at a shared account. If that earns the key its own
   * account, which is then returned, the caller must move the key's earlier waiting tasks there.
   */
  chooseForWaiting({ queue, lane, handler }: MemoryAccount, key: string): MemoryAccount {
    return this.#findOrAddLane(queue, lane, handler).openIfFrequent(key, waitingChargesMin)
  }

  /** Returns the account that a key has now, for a caller that charges nothing. */
  find(queue: string, lane: number, key: string | undefined, handler = ''): MemoryAccount {
    const { byKey, shared } = this.#findOrAddLane(queue, lane, handler)
    return (key === undefined ? undefined : byKey.get(key)) ?? shared
  }

  /** Lists the accounts that are in use, and closes the others. */
  list(): MemoryAccount[] {
    const inUse: MemoryAccount[] = []
    for (const [queue, lanes] of this.#byQueue) {
      for (const [name, { shared, byKey }] of lanes) {
        byKey.forEach((account, key) =>
          isInUse(account) ? inUse.push(account) : byKey.delete(key),
        )
        if (isInUse(shared)) inUse.push(shared)
        else if (byKey.size === 0) lanes.delete(name)
        else shared.share = Infinity
      }
      if (lanes.size === 0) this.#byQueue.delete(queue)
    }
    return inUse
  }

  #findOrAddLane(queue: string, lane: number, handler: string): LaneAccounts {
    let lanes = this.#byQueue.get(queue)
    if (lanes === undefined) this.#byQueue.set(queue, (lanes = new Map()))
    const name = handler === '' ? lane : `${lane} ${handler}`
    let accounts = lanes.get(name)
    if (accounts === undefined) lanes.set(name, (accounts = new LaneAccounts(queue, handler, lane)))
    return accounts
  }
}

function isInUse({ count, state }: MemoryAccount): boolean {
  return count > 0 || state !== 'complete'
}

/** One kind of memory in one shard, as the node sees it. */
export interface MemoryPool {
  listAccounts(): MemoryAccount[]
  /** Counts what the account would hold if memory were ample. */
  countWanted(account: MemoryAccount): number
  /** Frees up to the given amount of each account. It may use up the map's counts. */
  evict(counts: Map<MemoryAccount, number>): void
}
