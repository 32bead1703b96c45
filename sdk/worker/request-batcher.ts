// Combines a worker's successes and credits of one turn of the event loop into one message. The
// node can then commit a result and the lease of the next task together.
//
// By default, nginx cuts a stream after 1 MiB, and the worker then resends every unanswered report.
// If it sent that much before the first answer, it would repeat the same reports for ever. Each
// stream therefore pauses once, well before that limit, until its reports have been answered.

import { setImmediate } from 'node:timers'
import type { MessageInputs } from '../../proto/index.ts'

type Request = MessageInputs['PollTasksRequest']
type Report = MessageInputs['WorkerReport']

const reportsMax = 32
const batchBytesMax = 128 * 1024
const pauseAtBytes = 512 * 1024
/** The pause is limited, so that reports to a shard that is down do not hold up the others. */
const pauseMsMax = 1_000
/** The usual size of a report's ids. */
const envelopeBytes = 100

export class RequestBatcher {
  readonly #write: (message: Request) => void
  #reports: Report[] = []
  #batchBytes = 0
  #creditCount = 0
  #unansweredCount = 0
  #bytesUntilPause = pauseAtBytes
  /** The reports and credits that wait for the end of the pause. It is set only during it. */
  #held: Request[] | undefined

  constructor(write: (message: Request) => void) {
    this.#write = write
  }

  /** Any other kind of message is written at once, after everything that is not being held. */
  send(message: Request): void {
    const { report, credit } = message
    if (this.#held !== undefined && (report || credit)) {
      this.#held.push(message)
      return
    }
    if (message.drain) this.#held = this.#held?.filter((held) => !held.credit)
    const bytes = report ? estimateBytes(report) : 0
    if (credit || (report && isPlainSuccess(report))) this.#addToBatch(message, bytes)
    else {
      this.#flush()
      this.#write(message)
    }
    if (report) this.#unansweredCount += 1
    this.#bytesUntilPause -= bytes
    if (this.#bytesUntilPause <= 0) this.#pause()
  }

  /** Records that the node has answered this many reports. */
  countAnswers(count: number): void {
    this.#unansweredCount -= count
    if (this.#unansweredCount <= 0) this.#resume()
  }

  #pause(): void {
    this.#bytesUntilPause = Infinity
    this.#held = []
    setTimeout(() => this.#resume(), pauseMsMax).unref()
  }

  #resume(): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const message of held) this.send(message)
  }

  #addToBatch({ report, credit }: Request, bytes: number): void {
    const isFull = this.#reports.length === reportsMax || this.#batchBytes + bytes > batchBytesMax
    if (report && isFull) this.#flush()
    if (this.#isEmpty) setImmediate(() => this.#flush())
    if (report) this.#reports.push(report)
    this.#batchBytes += bytes
    this.#creditCount += credit?.count ?? 0
  }

  #flush(): void {
    if (this.#isEmpty) return
    const batch = { reports: this.#reports, creditCount: this.#creditCount }
    this.#reports = []
    this.#batchBytes = 0
    this.#creditCount = 0
    this.#write({ batch })
  }

  get #isEmpty(): boolean {
    return this.#reports.length + this.#creditCount === 0
  }
}

const isPlainSuccess = ({ completed, report }: Report): boolean =>
  Boolean(completed) && !report?.lastProgress

function estimateBytes(report: Report): number {
  const resultBytes = report.completed?.data?.length ?? 0
  if (isPlainSuccess(report)) return envelopeBytes + resultBytes
  // Errors and log lines have no small bound on their size.
  return Buffer.byteLength(JSON.stringify({ ...report, completed: null })) + resultBytes
}
