// Writes the durable-end marker, the file that records how far the write-ahead log is known to
// reach. It is written in the background, soon after the log goes idle and periodically while it is
// busy. It lags behind the log's own writes (frames) and never delays one.

import { assert } from '#base/assert'
import type { Clock, Timer } from '#base/clock'
import type { EndMarker, EndMarkerFile } from './wal-end-marker.ts'

export interface EndMarkerWriterOptions {
  readonly file: EndMarkerFile
  readonly clock: Clock
  readonly delayMs: number
  /** Returns the log's durable end, or undefined while a frame is being written. */
  readonly now: () => EndMarker | undefined
}

export class EndMarkerWriter {
  readonly #options: EndMarkerWriterOptions
  #timer: Timer | undefined
  /** The delay has passed, but no marker write could start yet. */
  #isDue = false
  #writing: Promise<void> | undefined
  #failure: { readonly cause: unknown } | undefined
  #isClosed = false

  constructor(options: EndMarkerWriterOptions) {
    this.#options = options
  }

  /**
   * The error of a background write. It stops the log: a failed fsync is not retried (PITFALL-20).
   */
  get failure(): { readonly cause: unknown } | undefined {
    return this.#failure
  }

  /** Schedules an update, because the log has advanced beyond the marker. */
  scheduleUpdate(): void {
    if (this.#isDue) this.#start()
    else this.#timer ??= this.#options.clock.after(this.#options.delayMs, this.#onDue)
  }

  /** Writes the final marker and closes the file. */
  async close(last: EndMarker | undefined): Promise<void> {
    assert(!this.#isClosed, 'closed once')
    this.#isClosed = true
    this.#timer?.cancel()
    await this.#writing
    try {
      if (last !== undefined && this.#failure === undefined) await this.#options.file.write(last)
    } finally {
      await this.#options.file.close()
    }
  }

  readonly #onDue = (): void => {
    this.#timer = undefined
    this.#isDue = true
    this.#start()
  }

  #start(): void {
    if (this.#writing !== undefined || this.#failure !== undefined || this.#isClosed) return
    const endMarker = this.#options.now()
    if (endMarker === undefined) return
    this.#isDue = false
    this.#writing = this.#options.file.write(endMarker).then(
      () => {
        this.#writing = undefined
      },
      (cause: unknown) => {
        this.#writing = undefined
        this.#failure = { cause }
      },
    )
  }
}
