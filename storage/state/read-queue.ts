// Decides which of the state store's reads go to libuv's thread pool next. A cloud's disk serves
// only a few thousand reads a second, so their order decides who is late.
//   READ-1. Reads take at most half of the pool's threads. The log's writes use the same pool, and
//       must not queue behind reads.
//   READ-2. A more urgent read goes first, but a waiting priority is passed over only
//       `passesMax` times in a row.

/**
 * The priorities, from high to low. A client or a leader's log entry waits for an `urgent` read.
 * Grants, flushes and followers need their rows `soon`. Rows that are not due yet are read `ahead`.
 * A `scan` serves a search, a bulk operation or a copy.
 */
export const readPriorities = ['urgent', 'soon', 'ahead', 'scan'] as const
export type ReadPriority = (typeof readPriorities)[number]

/** LevelDB reads the keys of one call in turn, so larger requests are split to run in parallel. */
export const keysPerRead = 16
export const passesMax = 12
/** The main thread needs about this long to receive and check one small row of a scan. */
export const scannedRowMs = 0.005
const defaultPoolSize = 4

interface Line {
  readonly starts: (() => void)[]
  passCount: number
}

export class ReadQueue {
  readonly #lines: readonly Line[] = readPriorities.map(() => ({ starts: [], passCount: 0 }))
  readonly #threadsMax: number
  #runningCount = 0

  constructor(poolSize: number = Number(process.env['UV_THREADPOOL_SIZE']) || defaultPoolSize) {
    this.#threadsMax = Math.max(1, poolSize >> 1)
  }

  /** Calls `read` when its turn has come, which may be at once. It must use only one thread. */
  run<T>(priority: ReadPriority, read: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const start = (): void => void read().finally(this.#finish).then(resolve, reject)
      this.#lines[readPriorities.indexOf(priority)]?.starts.push(start)
      this.#startNext()
    })
  }

  readonly #finish = (): void => {
    this.#runningCount -= 1
    this.#startNext()
  }

  #startNext(): void {
    const freeCount = this.#threadsMax - this.#runningCount
    const waiting = this.#lines.filter(({ starts }) => starts.length > 0)
    const [first] = waiting
    if (first === undefined || freeCount === 0) return
    // A quarter of the threads stay free, so that an urgent read can usually start at once.
    if (first !== this.#lines[0] && freeCount <= this.#threadsMax >> 2) return
    const chosen = waiting.find(({ passCount }) => passCount >= passesMax) ?? first
    for (const line of waiting) line.passCount = line === chosen ? 0 : line.passCount + 1
    this.#runningCount += 1
    chosen.starts.shift()?.()
  }
}

/** Splits the items into the portions that one thread reads at a time. */
export function splitIntoReads<T>(items: readonly T[]): T[][] {
  const reads: T[][] = []
  for (let at = 0; at < items.length; at += keysPerRead) {
    reads.push(items.slice(at, at + keysPerRead))
  }
  return reads
}
