// The load forecast's histogram of due times for each queue, in slots of ten seconds. Slots are
// allocated in pages, each for one hour of one queue. Memory therefore depends on the hours and
// queues in use, not on the number of tasks.

import { type CacheSize, computeCacheCapacity } from '#engine/kernel/caches'
import type { Span } from '#engine/kernel/time-span'

export const slotMs = 10_000
export const pageMs = 3_600_000
const slotsPerPage = pageMs / slotMs
/** The maximum number of pages in one histogram. A node with little memory allows fewer. */
export const pagesMax = 10_000
const cacheSize: CacheSize = { usualCount: pagesMax, entryBytes: 1_700, miss: 'costly' }

/** The non-empty slots of one queue, with a count for each. It is sent between nodes. */
export interface QueueSlots {
  /** The queue's full name, `namespace/queue`. */
  readonly queue: string
  /** Slot numbers, counted from the start of the requested span. Earlier slots are negative. */
  readonly slots: readonly number[]
  readonly counts: readonly number[]
}

interface Page {
  readonly queue: string
  readonly hour: number
  /** The number of slots whose count is not 0. */
  usedCount: number
  readonly counts: Int32Array
}

export class SlotCounts {
  /** The pages, keyed by `namespace/queue` and then by hour since the epoch. */
  readonly #queues = new Map<string, Map<number, Page>>()
  readonly #pagesMax = computeCacheCapacity(cacheSize)
  #pageCount = 0
  #limitMs = Infinity
  /** The page used last. It is cached because consecutive tasks usually fall on the same page. */
  #last: Page | undefined

  /** Times from here on are not counted, because that would take too many pages. */
  get limitMs(): number {
    return this.#limitMs
  }

  get bytes(): number {
    return this.#pageCount * cacheSize.entryBytes
  }

  /**
   * Adds `count` to the slot of `atMs`. A negative count removes tasks. A slot can be negative for
   * a while, if a task is removed before a running scan has added it.
   */
  add(queue: string, atMs: number, count: number): void {
    if (atMs >= this.#limitMs) return
    const hour = Math.floor(atMs / pageMs)
    const page = this.#getOrCreatePage(queue, hour)
    const slot = Math.floor((atMs - hour * pageMs) / slotMs)
    const before = page.counts[slot] ?? 0
    page.counts[slot] = before + count
    page.usedCount += Number(before === 0) - Number(before + count === 0)
    if (page.usedCount === 0) this.#dropPage(queue, hour)
    if (this.#pageCount > this.#pagesMax) this.#dropLastHour()
  }

  queues(): string[] {
    return [...this.#queues.keys()]
  }

  /**
   * Returns the non-empty slots before `untilMs`, in no particular order. `fromMs` must be the
   * start of a slot.
   */
  read(queue: string, { fromMs, untilMs }: Span): QueueSlots {
    const found = { queue, slots: [] as number[], counts: [] as number[] }
    for (const [hour, page] of this.#queues.get(queue) ?? []) {
      const firstSlot = (hour * pageMs - fromMs) / slotMs
      const slotCount = Math.min(slotsPerPage, (untilMs - hour * pageMs) / slotMs)
      for (let slot = 0; slot < slotCount; slot += 1) {
        const count = page.counts[slot] ?? 0
        if (count <= 0) continue
        found.slots.push(firstSlot + slot)
        found.counts.push(count)
      }
    }
    return found
  }

  #getOrCreatePage(queue: string, hour: number): Page {
    if (this.#last?.hour !== hour || this.#last.queue !== queue) {
      this.#last = this.#queues.get(queue)?.get(hour) ?? this.#newPage(queue, hour)
    }
    return this.#last
  }

  #newPage(queue: string, hour: number): Page {
    const page = { queue, hour, usedCount: 0, counts: new Int32Array(slotsPerPage) }
    this.#queues.set(queue, (this.#queues.get(queue) ?? new Map<number, Page>()).set(hour, page))
    this.#pageCount += 1
    return page
  }

  #dropPage(queue: string, hour: number): void {
    const pages = this.#queues.get(queue)
    this.#last = undefined
    if (pages?.delete(hour) === true) this.#pageCount -= 1
    if (pages?.size === 0) this.#queues.delete(queue)
  }

  #dropLastHour(): void {
    let last = -Infinity
    for (const pages of this.#queues.values()) last = Math.max(last, ...pages.keys())
    for (const queue of this.queues()) this.#dropPage(queue, last)
    this.#limitMs = last * pageMs
  }
}
