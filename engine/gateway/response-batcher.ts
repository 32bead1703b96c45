// Combines the assignments and report results of one turn of the event loop into one message of a
// worker's stream. gRPC writes a stream's messages one after the other, each with a system call.

import type { Clock } from '#base/clock'
import type { Output } from '#engine/kernel/wire-types'

type Response = Output<'PollTasksResponse'>

/**
 * The number of assignments in one batch. Even with the largest metadata they fit into a message.
 */
const assignmentsMax = 32
const reportResultsMax = 1_000
/** A batch is sent as soon as its payloads have this size. */
const payloadBytesMax = 64 << 10

export class ResponseBatcher {
  readonly #clock: Clock
  readonly #write: (message: Response) => void
  #assignments: Output<'WorkerAssignment'>[] = []
  #reportResults: Output<'WorkerReportResult'>[] = []
  #payloadBytes = 0

  constructor(clock: Clock, write: (message: Response) => void) {
    this.#clock = clock
    this.#write = write
  }

  /** Any other kind of message is written at once, after everything that was sent before it. */
  send(message: Response): void {
    const { assignment, reportResult } = message
    if (!assignment && !reportResult) {
      this.flush()
      this.#write(message)
      return
    }
    if (this.#isEmpty) this.#clock.soon(this.flush)
    if (reportResult) this.#reportResults.push(reportResult)
    if (assignment) this.#assignments.push(assignment)
    this.#payloadBytes += assignment?.task?.payload?.length ?? 0
    const isFull =
      this.#assignments.length >= assignmentsMax || this.#reportResults.length >= reportResultsMax
    if (isFull || this.#payloadBytes >= payloadBytesMax) this.flush()
  }

  readonly flush = (): void => {
    if (this.#isEmpty) return
    const batch = { assignments: this.#assignments, reportResults: this.#reportResults }
    this.#assignments = []
    this.#reportResults = []
    this.#payloadBytes = 0
    this.#write({ batch })
  }

  get #isEmpty(): boolean {
    return this.#assignments.length + this.#reportResults.length === 0
  }
}
