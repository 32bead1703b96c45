// The one rule by which a node shares each kind of memory for backlogs: listed tasks, lines, and
// fairness keys. It is the "longest queue drop" of switches with a shared buffer.
//   BACKLOG-5. While accounts want more than the limit, it is divided fairly among namespaces, and
//       within each among queues, handlers, priorities, fairness keys and shards. An account stops
//       growing at its share. Shares follow from the present counts alone, so they end with the
//       shortage.
//   BACKLOG-6. An account below its share grows into a reserve. Once half of that is used, the
//       accounts that exceed their shares most are evicted from. So the sum is bounded, and the
//       tenant that came first keeps no advantage.

import { type MemoryAccount, type MemoryPool, namespaceOf } from '#machine'
import { divideFairly } from './fair-shares.ts'

/** The size of the reserve, as a part of the limit. It must last from one tick to the next. */
export const reserveShare = 0.1
/**
 * An eviction scans its shard, so it frees at least this part of the reserve. Otherwise a tenant
 * that grows by one task at each tick would cause a scan at each tick.
 */
const evictedShareMin = 1 / 32

/** Sets the shares of all accounts in the pools of a node's shards, and returns those accounts. */
export function applyMemoryRule(pools: readonly MemoryPool[], limit: number): MemoryAccount[] {
  const shards = pools.map((pool) => ({ pool, accounts: pool.listAccounts() }))
  const all = shards.flatMap(({ accounts }) => accounts)
  for (const account of all) account.share = Infinity
  const wantedCount = sum(shards, ({ pool, accounts }) =>
    sum(accounts, (account) => pool.countWanted(account)),
  )
  if (wantedCount <= limit) return all

  const reserve = limit * reserveShare
  setShares(shards, limit, reserve / 2)
  const countExcess = (): number => sum(all, ({ count }) => count) - limit - reserve / 2
  const bySurplus = shards
    .map((shard) => ({ ...shard, surplus: sum(shard.accounts, countSurplus) }))
    .sort((a, b) => b.surplus - a.surplus)
  for (const shard of bySurplus) {
    const excess = countExcess()
    if (excess <= 0 || shard.surplus === 0) break
    evictLargest(shard, Math.ceil(Math.max(excess, reserve * evictedShareMin)))
  }
  return all
}

interface ShardAccounts {
  readonly pool: MemoryPool
  readonly accounts: readonly MemoryAccount[]
}

function setShares(shards: readonly ShardAccounts[], limit: number, spare: number): void {
  const claims = shards.flatMap(({ pool, accounts }) =>
    accounts.map((account) => {
      const { queue, handler, lane, key } = account
      const path = [namespaceOf(queue), queue, handler, lane, key]
      return { account, path, wantedCount: pool.countWanted(account) }
    }),
  )
  for (const [{ account }, share] of divideFairly(claims, limit)) account.share = share
  // A namespace may have more accounts than its share has units. Those that got nothing could never
  // start a task, so each gets one unit of the reserve, as far as that goes.
  const empty = claims
    .filter(({ account }) => account.share === 0)
    .map((claim) => ({ ...claim, wantedCount: 1 }))
  const refused = divideFairly(empty, spare)
  for (const claim of empty) claim.account.share = refused.get(claim) ?? 1
}

function evictLargest({ pool, accounts }: ShardAccounts, total: number): void {
  const counts = new Map<MemoryAccount, number>()
  let left = total
  for (const account of accounts.toSorted((a, b) => countSurplus(b) - countSurplus(a))) {
    const count = Math.min(left, countSurplus(account))
    if (count === 0) break
    counts.set(account, count)
    left -= count
  }
  pool.evict(counts)
}

function countSurplus({ count, share }: MemoryAccount): number {
  return Math.max(0, count - share)
}

function sum<T>(items: readonly T[], measure: (item: T) => number): number {
  return items.reduce((total, item) => total + measure(item), 0)
}
