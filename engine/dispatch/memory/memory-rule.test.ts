// Tests the rule that shares a node's memory. A failure means that many tenants can exhaust it, or
// that one gets less than its equal part.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPrng } from '#base/prng'
import { type MemoryAccount, MemoryAccounts, type MemoryPool } from '#machine'
import { listSeeds } from '#seeds'
import { applyMemoryRule, reserveShare } from './memory-rule.ts'

const limit = 1_000

/** A pool whose accounts take whatever they want and may have. */
class GreedyPool implements MemoryPool {
  readonly #accounts = new MemoryAccounts()
  readonly #wanted = new Map<MemoryAccount, number>()

  want(queue: string, count: number): MemoryAccount {
    const account = this.#accounts.choose(queue, 0, '')
    this.#wanted.set(account, count)
    return account
  }

  grow(): void {
    for (const [one, wanted] of this.#wanted)
      one.count = Math.min(wanted, Math.max(one.count, one.share))
  }

  listAccounts(): MemoryAccount[] {
    return [...this.#wanted.keys()]
  }

  countWanted(account: MemoryAccount): number {
    return this.#wanted.get(account) ?? 0
  }

  evict(counts: Map<MemoryAccount, number>): void {
    for (const [account, count] of counts) account.count -= count
  }
}

function settle(pools: readonly GreedyPool[]): MemoryAccount[] {
  applyMemoryRule(pools, limit)
  for (const pool of pools) pool.grow()
  return applyMemoryRule(pools, limit)
}

const sum = (counts: number[]): number => counts.reduce((total, count) => total + count, 0)

test('BACKLOG-5, BACKLOG-6: the sum is bounded, and each namespace gets its equal part', () => {
  for (const seed of listSeeds(10)) {
    const prng = createPrng(seed)
    const pools = Array.from({ length: prng.pick([1, 16]) }, () => new GreedyPool())
    for (let round = 0; round < 100; round += 1) {
      // The namespaces with low numbers get far more queues.
      const queue = `n${prng.range(0, prng.range(1, 30))}/q${prng.range(0, 20)}`
      prng.pick(pools).want(queue, prng.pick([0, 1, 30, 400, 5_000]))
      const all = settle(pools)
      assert.ok(sum(all.map(({ count }) => count)) <= limit * (1 + reserveShare), `seed ${seed}`)
      const namespaces = Map.groupBy(all, (account) => account.queue.split('/')[0])
      for (const [name, own] of namespaces) {
        const wanted = sum(own.flatMap((one) => pools.map((pool) => pool.countWanted(one))))
        const owed = Math.min(wanted, Math.floor(limit / namespaces.size))
        assert.ok(sum(own.map(({ count }) => count)) >= owed, `${name} with seed ${seed}`)
      }
    }
  }
})

test('BACKLOG-5: one tenant may have all the memory, and its share ends with the shortage', () => {
  const pool = new GreedyPool()
  const account = pool.want('n/q', 2 * limit)
  settle([pool])
  assert.equal(account.count, limit)
  pool.want('n/q', limit)
  settle([pool])
  assert.equal(account.share, Infinity)
})

test('BACKLOG-6: accounts that would get nothing share half of the reserve', () => {
  const pool = new GreedyPool()
  for (let at = 0; at < 2 * limit; at += 1) pool.want(`n/q${at}`, 5)
  const admitted = settle([pool]).filter(({ count }) => count > 0)
  assert.equal(admitted.length, limit + (limit * reserveShare) / 2)
})

test('a frequent fairness key gets its own account, even after thousands of others', () => {
  const accounts = new MemoryAccounts()
  const charge = (key: string): void => void (accounts.choose('n/q', 0, key).count += 1)
  for (let at = 0; at < 20_000; at += 1) charge(`customer${Math.floor(at / 10)}`)
  for (let at = 0; at < 10_000; at += 1) charge(at % 10 === 0 ? 'large' : `reader${at}`)
  const { key, count } = accounts.find('n/q', 0, 'large')
  assert.ok(key === 'large' && count > 950, `${key} has ${count} of its 1,000 charges`)
  assert.ok(accounts.list().length < 40)
})

test('BACKLOG-6: an eviction frees a batch, since it has to scan its shard', () => {
  const pool = new GreedyPool()
  const account = pool.want('n/q', 5_000)
  const beforeCount = limit * (1 + reserveShare / 2) + 1
  account.count = beforeCount
  applyMemoryRule([pool], limit)
  assert.ok(beforeCount - account.count > 1, `it has ${account.count} of ${beforeCount} left`)
})
