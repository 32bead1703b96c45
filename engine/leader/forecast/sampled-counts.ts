// Estimates the due tasks per queue and time slot for the load forecast, when the queue is known
// only for a sample of the tasks. A namespace's total is exact in every slot, and is split among
// its queues in the proportions of the sample.

import { keyPrefix, namespaceOf } from '#machine'
import type { Span } from '#engine/kernel/time-span'
import { pageMs, type QueueSlots, SlotCounts, slotMs } from './slot-counts.ts'

/** The number of sampled tasks, keyed by `namespace/queue`. */
type Shares = Map<string, number>

interface Split {
  readonly queue: string
  readonly slots: number[]
  readonly counts: number[]
}

export class SampledCounts {
  readonly #sampleEvery: number
  /** The exact totals, keyed by `namespace/`. */
  readonly #sums = new SlotCounts()
  readonly #sample = new SlotCounts()
  /** The largest queue of each `namespace/`. It gets all tasks if the sample is empty. */
  readonly #largest = new Map<string, string>()

  constructor(sampleEvery: number) {
    this.#sampleEvery = sampleEvery
  }

  get limitMs(): number {
    return Math.min(this.#sums.limitMs, this.#sample.limitMs)
  }

  /** Registers the queues whose tasks will be added. They must be sorted with the largest last. */
  registerQueues(queues: readonly string[]): void {
    for (const queue of queues) this.#largest.set(keyPrefix(namespaceOf(queue)), queue)
  }

  /**
   * Returns whether a task is in the sample. This depends on a hash of its number, so that the
   * first scan and all later corrections choose the same tasks.
   */
  isSampled(number: number): boolean {
    let hash = Math.imul(number ^ (number >>> 16), 0x85ebca6b)
    hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
    return (hash >>> 16) % this.#sampleEvery === 0
  }

  /** Adds `count` tasks that are due at `atMs`. `queue` is given only for tasks in the sample. */
  add(namespace: string, queue: string | undefined, atMs: number, count: number): void {
    this.#sums.add(namespace, atMs, count)
    if (queue !== undefined) this.#sample.add(queue, atMs, count)
  }

  /** Returns the namespaces that have counts, each in the form `namespace/`. */
  namespaces(): string[] {
    return this.#sums.queues()
  }

  /**
   * Returns the estimated counts for each queue of a namespace. A slot with enough tasks to have
   * its own sample, such as a burst, is split by that sample. The smaller slots of an hour pool
   * their samples.
   */
  read(namespace: string, span: Span): QueueSlots[] {
    const { bySlot, overall } = this.#collectSamples(namespace, span)
    if (overall.size === 0) overall.set(this.#largest.get(namespace) ?? namespace, 1)
    const { slots, counts } = this.#sums.read(namespace, span)
    const sums = slots.map((slot, at) => ({ slot, count: counts[at] ?? 0 }))
    const groups = Map.groupBy(sums, ({ slot, count }) =>
      count >= this.#sampleEvery && bySlot.has(slot)
        ? slot + 0.5
        : Math.floor((span.fromMs + slot * slotMs) / pageMs),
    )
    const splits = new Map<string, Split>()
    for (const group of groups.values()) {
      const shares: Shares = new Map()
      for (const { slot } of group) {
        for (const [queue, count] of bySlot.get(slot) ?? []) addShare(shares, queue, count)
      }
      split(group, shares.size > 0 ? shares : overall, splits)
    }
    return [...splits.values()].filter((one) => one.slots.length > 0)
  }

  #collectSamples(namespace: string, span: Span): { bySlot: Map<number, Shares>; overall: Shares } {
    const bySlot = new Map<number, Shares>()
    const overall: Shares = new Map()
    for (const queue of this.#sample.queues().filter((name) => name.startsWith(namespace))) {
      const { slots, counts } = this.#sample.read(queue, span)
      slots.forEach((slot, at) => {
        bySlot.set(slot, addShare(bySlot.get(slot) ?? new Map(), queue, counts[at] ?? 0))
        addShare(overall, queue, counts[at] ?? 0)
      })
    }
    return { bySlot, overall }
  }
}

function addShare(shares: Shares, queue: string, count: number): Shares {
  return shares.set(queue, (shares.get(queue) ?? 0) + count)
}

/**
 * Splits the slots' totals among the queues in proportion to `shares`, and appends the results to
 * `splits`. Each queue takes its share of what the previous queues left. Rounding applies to a
 * queue's running total, so a small share is spread evenly, and the last queue takes the rest of
 * each slot.
 */
function split(
  sums: readonly { readonly slot: number; count: number }[],
  shares: Shares,
  splits: Map<string, Split>,
): void {
  let sharesLeft = [...shares.values()].reduce((a, b) => a + b, 0)
  for (const [queue, share] of shares) {
    const own = splits.get(queue) ?? { queue, slots: [], counts: [] }
    splits.set(queue, own)
    let [offered, taken] = [0, 0]
    for (const sum of sums) {
      offered += sum.count
      const count = Math.round((offered * share) / sharesLeft) - taken
      if (count === 0) continue
      taken += count
      sum.count -= count
      own.slots.push(sum.slot)
      own.counts.push(count)
    }
    sharesLeft -= share
  }
}
