// Lets a node's replicas borrow the memory that the others leave unused. Each has an equal share of
// the node's budget, but a backlog is often uneven: a group, for example, lies on a single shard.
//
// A replica can always use its own share, even if that is lent. A borrower of queued tasks then
// moves them to the disk, so it may borrow all that is unused. Loaded timers and fronts cannot be
// given back on demand, so all such loans together are limited to half of the node's budget.

/** What one replica holds in memory. */
export interface MemoryUser {
  /** The due tasks outside the fronts. */
  queuedBytes(): number
  /** Those tasks, and the timers of upcoming ones. */
  loadedBytes(): number
  /** The places in fronts that are filled or borrowed. */
  frontTasks(): number
}

export class BudgetPool {
  readonly users: Set<MemoryUser> = new Set()
  readonly #countReplicas: () => number

  /** The count includes the replicas that are placed on the node, but have not opened yet. */
  constructor(countReplicas: () => number = () => 1) {
    this.#countReplicas = countReplicas
  }

  /** Returns how much the user may hold now, which is its share and what it can borrow. */
  computeLimit(user: MemoryUser, kind: keyof MemoryUser, share: number): number {
    if (share === Infinity) return share
    const total = share * this.#countReplicas()
    let unused = total - share
    let lendable = kind === 'queuedBytes' ? Infinity : total / 2
    for (const other of this.users) {
      const used = other === user ? 0 : Math.max(0, other[kind]())
      unused -= used
      lendable -= Math.max(0, used - share)
    }
    return share + Math.max(0, Math.min(unused, lendable))
  }
}

/**
 * Divides `total` by max-min fairness, and returns the most that anyone may take. Those who need
 * less than an equal part leave the rest to the others.
 */
export function computeFairShare(total: number, needs: readonly number[]): number {
  let [left, count] = [total, Math.max(1, needs.length)]
  for (const need of needs.toSorted((a, b) => a - b)) {
    if (count === 1 || need >= left / count) break
    left -= need
    count -= 1
  }
  return left / count
}
