// Counts tasks whose queue is known only for a sample of them. The sum of a namespace is exact in
// every slot, and is split among its queues as the sample is.

import { keyPrefix, namespaceOf } from '#machine'
import { pageMs, type QueueSlots, SlotCounts, slotMs, type Span } from './slot-counts.ts'

/** Sampled tasks by `namespace/queue`. */
type Shares = Map<string, number>

interface Split {
  readonly queue: string
  readonly slots: number[]
  readonly counts: number[]
}

export class SampledCounts {
  readonly #sampleEvery: number
  /** By `namespace/`. */
  readonly #sums = new SlotCounts()
  readonly #sample = new SlotCounts()
  /** By `namespace/`: the queue that gets its tasks if the sample has none. */
  readonly #largest = new Map<string, string>()

  constructor(sampleEvery: number) {
    this.#sampleEvery = sampleEvery
  }

  get limitMs(): number {
    return Math.min(this.#sums.limitMs, this.#sample.limitMs)
  }

  /** Announces queues whose tasks will be added, the largest last. */
  expect(queues: readonly string[]): void {
    for (const queue of queues) this.#largest.set(keyPrefix(namespaceOf(queue)), queue)
  }

  /** By a hash of the task's number, so that the scan and every flush choose the same tasks. */
  isSampled(number: number): boolean {
    let hash = Math.imul(number ^ (number >>> 16), 0x85ebca6b)
    hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
    return (hash >>> 16) % this.#sampleEvery === 0
  }

  /** `queue` is given for the tasks of the sample. */
  add(namespace: string, queue: string | undefined, atMs: number, count: number): void {
    this.#sums.add(namespace, atMs, count)
    if (queue !== undefined) this.#sample.add(queue, atMs, count)
  }

  /** Each as `namespace/`. */
  namespaces(): string[] {
    return this.#sums.queues()
  }

  /**
   * A slot that is large enough for a sample of its own, such as a burst, is split by that. The
   * others share the sample of their hour.
   */
  read(namespace: string, span: Span): QueueSlots[] {
    const { bySlot, overall } = this.#samplesOf(namespace, span)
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

  #samplesOf(namespace: string, span: Span): { bySlot: Map<number, Shares>; overall: Shares } {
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
 * Each queue takes its share of what the queues before it left. It rounds its running total, so a
 * small share is spread evenly, and the last queue takes the rest of each slot.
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
