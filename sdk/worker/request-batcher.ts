// Combines a worker's successes and credits of one turn of the event loop into one message. The
// node can then commit a result and the lease of the next task together.

import { setImmediate } from 'node:timers'
import type { MessageInputs } from '../../proto/index.ts'

type Request = MessageInputs['PollTasksRequest']

/** A result has at most 64 KiB, so this many always fit into one message. */
const reportsMax = 32

export class RequestBatcher {
  readonly #write: (message: Request) => void
  #reports: MessageInputs['WorkerReport'][] = []
  #creditCount = 0

  constructor(write: (message: Request) => void) {
    this.#write = write
  }

  /** Any other kind of message is written at once, after everything that was sent before it. */
  send(message: Request): void {
    const { report, credit } = message
    // Errors and log lines have no small bound on their size.
    const isSmall = Boolean(report?.completed) && !report?.report?.lastProgress
    if (!credit && !isSmall) {
      this.#flush()
      this.#write(message)
      return
    }
    if (report && this.#reports.length === reportsMax) this.#flush()
    if (this.#isEmpty) setImmediate(() => this.#flush())
    if (report) this.#reports.push(report)
    this.#creditCount += credit?.count ?? 0
  }

  #flush(): void {
    if (this.#isEmpty) return
    const batch = { reports: this.#reports, creditCount: this.#creditCount }
    this.#reports = []
    this.#creditCount = 0
    this.#write({ batch })
  }

  get #isEmpty(): boolean {
    return this.#reports.length + this.#creditCount === 0
  }
}
