// A histogram of due times for each queue, in slots of ten seconds. Its size depends on the hours
// and queues in use, not on the number of tasks.

export const slotMs = 10_000
export const pageMs = 3_600_000
const slotsPerPage = pageMs / slotMs
/** Pages in one histogram: an hour of a queue each, 14 MB in all. */
export const pagesMax = 10_000

/** Half open. */
export interface Span {
  readonly fromMs: number
  readonly untilMs: number
}

/** Sent between nodes. */
export interface QueueSlots {
  /** `namespace/queue`. */
  readonly queue: string
  /** Counted from the start of the requested span; negative ones lie before it. */
  readonly slots: readonly number[]
  readonly counts: readonly number[]
}

interface Page {
  readonly queue: string
  readonly hour: number
  /** Slots that are not 0. */
  usedCount: number
  readonly counts: Int32Array
}

export class SlotCounts {
  /** By `namespace/queue`, then by hour since the epoch. */
  readonly #queues = new Map<string, Map<number, Page>>()
  #pageCount = 0
  #limitMs = Infinity
  /** Neighbouring tasks mostly share their page. */
  #last: Page | undefined

  /** Times from here on are not counted, because that would take more than `pagesMax` pages. */
  get limitMs(): number {
    return this.#limitMs
  }

  /** A negative `count` takes back what was added, or what a running scan is about to add. */
  add(queue: string, atMs: number, count: number): void {
    if (atMs >= this.#limitMs) return
    const hour = Math.floor(atMs / pageMs)
    const page = this.#pageOf(queue, hour)
    const slot = Math.floor((atMs - hour * pageMs) / slotMs)
    const before = page.counts[slot] ?? 0
    page.counts[slot] = before + count
    page.usedCount += Number(before === 0) - Number(before + count === 0)
    if (page.usedCount === 0) this.#dropPage(queue, hour)
    if (this.#pageCount > pagesMax) this.#dropLastHour()
  }

  queues(): string[] {
    return [...this.#queues.keys()]
  }

  /** The slots before `untilMs` that are not empty, in no order. `fromMs` starts a slot. */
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

  #pageOf(queue: string, hour: number): Page {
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
