// A weighted semaphore that limits the batches in flight to one node. It needs no timeout, because
// each holder has its own deadline. A small batch takes only a fraction of a slot. Otherwise, at
// high latency, callers with few tasks would time out waiting for each other while the node is
// idle.

/** This many small batches may be in flight instead of one full batch. */
export const partsPerSlot = 16

export class Slots {
  private free: number
  private readonly queue: { readonly parts: number; readonly resolve: () => void }[] = []
  /** The number of retries at the head of the queue: they have waited longest, and go first. */
  private repeated = 0

  constructor(max: number) {
    this.free = max * partsPerSlot
  }

  /**
   * Acquires between 1 and {@link partsPerSlot} parts. Returns a promise if the caller has to wait,
   * and otherwise undefined.
   */
  acquire(parts: number, isRepeated: boolean): Promise<void> | undefined {
    if (this.queue.length === 0 && parts <= this.free) {
      this.free -= parts
      return undefined
    }
    return new Promise((resolve) => {
      const at = isRepeated ? this.repeated++ : this.queue.length
      this.queue.splice(at, 0, { parts, resolve })
    })
  }

  release(parts: number): void {
    this.free += parts
    for (let next = this.queue[0]; next !== undefined && next.parts <= this.free;) {
      this.queue.shift()
      this.repeated = Math.max(0, this.repeated - 1)
      this.free -= next.parts
      next.resolve()
      next = this.queue[0]
    }
  }
}
