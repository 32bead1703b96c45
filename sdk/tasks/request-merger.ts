// Merges the small batches that concurrent callers send to one node into one request. The overhead
// of a request, on the client and the node together, equals the cost of fifty tasks.
//   CLIENT-18. A batch is never refused because of another batch. If a merged request is refused as
//       a whole, each of its batches is sent again separately.

import type { Connection } from '../calls/connection.ts'
import type { SchedulerError } from '../base/errors.ts'
import type { BatchLimits } from '../calls/options.ts'

/** Tasks of one namespace for one node. */
export interface Batch<Entry> {
  readonly connection: Connection
  readonly namespace: string
  readonly entries: Entry[]
  bytes: number
}

export interface Failure<Entry> {
  readonly entry: Entry
  readonly error: SchedulerError
}

/**
 * The outcome of a request: either one error for the whole request, or the list of entries that
 * failed.
 */
export type Sent<Entry> = { readonly error: SchedulerError } | Failure<Entry>[]

export interface Sender<Entry> {
  readonly returnTasks: boolean
  /** Sends any batch with this caller's timeout. Never rejects. */
  readonly send: (batch: Batch<Entry>) => Promise<Sent<Entry>>
}

interface Member<Entry> {
  readonly batch: Batch<Entry>
  readonly sender: Sender<Entry>
  readonly resolve: (sent: Sent<Entry> | Promise<Sent<Entry>>) => void
}

interface Request<Entry> extends Batch<Entry> {
  readonly sender: Sender<Entry>
  readonly members: Member<Entry>[]
}

export class RequestMerger<Entry> {
  private readonly limits: BatchLimits
  private open: Request<Entry>[] = []

  constructor(limits: BatchLimits) {
    this.limits = limits
  }

  /** Sends the batch at the end of this event-loop turn. All senders must have the same timeout. */
  send(batch: Batch<Entry>, sender: Sender<Entry>): Promise<Sent<Entry>> {
    if (this.open.length === 0) setImmediate(() => this.flush())
    const request = this.findOrOpenRequest(batch, sender)
    for (const entry of batch.entries) request.entries.push(entry)
    request.bytes += batch.bytes
    return new Promise((resolve) => {
      request.members.push({ batch, sender, resolve })
    })
  }

  private findOrOpenRequest(batch: Batch<Entry>, sender: Sender<Entry>): Request<Entry> {
    const { connection, namespace } = batch
    // Only the newest request to the node may grow, so that batches leave in the order given.
    const last = this.open.findLast((request) => request.connection === connection)
    const fits =
      last?.namespace === namespace &&
      last.sender.returnTasks === sender.returnTasks &&
      last.entries.length + batch.entries.length <= this.limits.tasksMax &&
      last.bytes + batch.bytes <= this.limits.bytesMax
    if (fits) return last
    const request = { connection, namespace, entries: [], bytes: 0, sender, members: [] }
    this.open.push(request)
    return request
  }

  private flush(): void {
    const requests = this.open
    this.open = []
    for (const request of requests) {
      void request.sender.send(request).then((sent) => distributeOutcome(request.members, sent))
    }
  }
}

function distributeOutcome<Entry>(members: readonly Member<Entry>[], sent: Sent<Entry>): void {
  for (const { batch, sender, resolve } of members) {
    if (members.length === 1) resolve(sent)
    else if (Array.isArray(sent)) resolve(sent.filter(({ entry }) => batch.entries.includes(entry)))
    else resolve(isRefusal(sent.error) ? sender.send(batch) : sent)
  }
}

/**
 * Returns true if the request had no effect and one of its batches may be the cause, for example
 * because of a full queue or a value that cannot be encoded.
 */
function isRefusal({ answered, tryAgain }: SchedulerError): boolean {
  return tryAgain === 'no' || (answered && tryAgain === 'yes')
}
