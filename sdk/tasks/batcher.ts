// Automatic batching: combines the createTask calls of one event-loop turn, and those that queue up
// behind a batch in flight to the same node. task-batch.ts sends and retries the batches.
//   CLIENT-8. The number of queued and in-flight tasks is bounded. A call beyond the bound is
//       refused with OVERLOADED.
//   CLIENT-9. A call is settled by its own deadline or signal, whatever its batch is waiting for.

import { randomUUID } from 'node:crypto'
import { monotonicMs } from '../base/clock.ts'
import type { Cluster } from '../calls/cluster.ts'
import type { Connection } from '../calls/connection.ts'
import { createCancelledError, SchedulerError } from '../base/errors.ts'
import { type CallOptions, checkedDeadlineMs, type ClientSettings } from '../calls/options.ts'
import {
  type Created,
  type Entry,
  createNotSentError,
  settleWith,
  type TaskBatches,
} from './task-batch.ts'
import { estimateTaskBytes } from './task-codec.ts'

/**
 * With fewer open calls than this, splitting them into two batches is not worth the extra request.
 */
const halvedCountMin = 32

/**
 * Only a batch knows whether it ever got a connection. If it ends within this time of a call's
 * deadline, the call waits for its verdict instead of reporting an unknown outcome.
 */
const verdictMsMax = 50

interface Waiting extends Entry {
  readonly endsMs: number
  readonly returnTask: boolean
  /** The deadline of its batch. It is undefined while the entry is queued, and so not sent. */
  batchEndsMs: number | undefined
}

/** The tasks queued for one node. */
interface Lane {
  readonly connection: Connection
  waiting: Waiting[]
  bytes: number
  /** When the first of `waiting` arrived. */
  sinceMs: number
  timer: NodeJS.Timeout | undefined
  inFlight: number
}

export class Batcher {
  private readonly cluster: Cluster
  private readonly batches: TaskBatches
  private readonly options: ClientSettings
  private readonly lanes = new Map<Connection, Lane>()
  private openCount = 0
  /** The number of open calls that have an ordering key. */
  private orderedCount = 0
  private isPlanned = false

  constructor(cluster: Cluster, batches: TaskBatches, options: ClientSettings) {
    this.cluster = cluster
    this.batches = batches
    this.options = options
  }

  add(
    wire: Entry['wire'],
    { requestId, returnTask }: Pick<Waiting, 'requestId' | 'returnTask'>,
    callOptions: CallOptions | undefined,
  ): Promise<Created> {
    const { queuedTasksMax } = this.options.limits
    if (this.openCount >= queuedTasksMax)
      return Promise.reject(createOverloadedError(queuedTasksMax))
    const namespace = wire.namespace || this.options.namespace
    return new Promise((resolve, reject) => {
      // This throws if the client is closed, which rejects the promise.
      const lane = this.getOrCreateLane(this.cluster.nodeFor(namespace, wire.taskId))
      const deadlineMs = checkedDeadlineMs(callOptions?.deadlineMs ?? this.options.deadlineMs)
      const signal = callOptions?.signal
      if (signal?.aborted === true) throw createCancelledError(signal, {})
      const finish = (): void => {
        clearTimeout(timer)
        signal?.removeEventListener('abort', abort)
        this.openCount -= 1
        if (wire.orderingKey) this.orderedCount -= 1
      }
      const entry: Waiting = {
        wire,
        namespace,
        bytes: estimateTaskBytes(wire),
        path: 'task.',
        isSettled: false,
        maybeDone: undefined,
        endsMs: monotonicMs() + deadlineMs,
        returnTask,
        requestId,
        batchEndsMs: undefined,
        succeed: (created) => {
          finish()
          resolve(created)
        },
        fail: (error) => {
          finish()
          reject(error)
        },
      }
      const expire = (): void => settleWith(entry, createDeadlineError(entry))
      let timer = setTimeout(() => {
        const isBatchEnding = (entry.batchEndsMs ?? Infinity) < entry.endsMs + verdictMsMax
        if (isBatchEnding) timer = setTimeout(expire, 2 * verdictMsMax)
        else expire()
      }, deadlineMs)
      const abort = (): void =>
        settleWith(
          entry,
          createCancelledError(signal as AbortSignal, wasSent(entry) ? { requestId } : {}),
        )
      signal?.addEventListener('abort', abort, { once: true })
      this.openCount += 1
      if (wire.orderingKey) this.orderedCount += 1
      if (lane.waiting.length === 0) lane.sinceMs = monotonicMs()
      lane.waiting.push(entry)
      lane.bytes += entry.bytes
      this.scheduleFlush()
    })
  }

  private getOrCreateLane(connection: Connection): Lane {
    const known = this.lanes.get(connection)
    if (known !== undefined) return known
    const lane: Lane = {
      connection,
      waiting: [],
      bytes: 0,
      sinceMs: 0,
      timer: undefined,
      inFlight: 0,
    }
    this.lanes.set(connection, lane)
    return lane
  }

  /** Flushes once all calls of this event-loop turn have been added. */
  private scheduleFlush(): void {
    if (this.isPlanned) return
    this.isPlanned = true
    setImmediate(() => {
      this.isPlanned = false
      for (const lane of this.lanes.values()) this.flushLane(lane)
    })
  }

  private flushLane(lane: Lane): void {
    while (lane.waiting.length > 0 && this.isReadyToSend(lane)) this.sendBatch(lane)
    clearTimeout(lane.timer)
    if (lane.waiting.length > 0) {
      const waitedMs = monotonicMs() - lane.sinceMs
      const leftMs = Math.max(1, this.options.limits.growMsMax - waitedMs)
      lane.timer = setTimeout(() => this.flushLane(lane), leftMs)
    } else if (lane.inFlight === 0) {
      this.lanes.delete(lane.connection)
    }
  }

  /**
   * Returns whether to send a batch now. If nothing is in flight to the node, it is sent at once.
   * Otherwise it grows until it is full or old enough.
   */
  private isReadyToSend(lane: Lane): boolean {
    const { bytesMax, inFlightMax, growMsMax } = this.options.limits
    if (lane.inFlight === 0) return true
    if (lane.inFlight >= inFlightMax) return false
    if (lane.waiting.length >= Math.floor(this.fullCount()) || lane.bytes >= bytesMax) return true
    return monotonicMs() - lane.sinceMs >= growMsMax
  }

  /**
   * Returns the number of tasks at which a batch is full. The result may be fractional.
   *
   * This is half of the open calls. If they all went into one batch, the client and the nodes would
   * take turns being idle.
   */
  private fullCount(): number {
    const { tasksMax, inFlightMax } = this.options.limits
    // Do not split ordered tasks. If the first half had to be retried, the second would overtake
    // it.
    if (this.orderedCount > 0) return tasksMax
    const isHalved = this.openCount >= halvedCountMin && inFlightMax > 1
    return isHalved ? Math.min(tasksMax, this.openCount / 2) : tasksMax
  }

  private sendBatch(lane: Lane): void {
    const entries = this.take(lane)
    if (entries.length === 0) return
    const requestId = randomUUID()
    let endsMs = 0
    let returnTasks = false
    for (const entry of entries) {
      endsMs = Math.max(endsMs, entry.endsMs)
      returnTasks ||= entry.returnTask
    }
    for (const entry of entries) entry.batchEndsMs = endsMs
    lane.inFlight += 1
    const budget = { endsMs, signal: undefined, requestId }
    const onFirstTried = (): void => {
      lane.inFlight -= 1
      this.flushLane(lane)
    }
    // This promise never rejects, because failures are reported through the entries.
    void this.batches.write(entries, { budget, returnTasks, onFirstTried })
  }

  /** Takes the oldest entries that fit one batch, dropping those that were settled meanwhile. */
  private take(lane: Lane): Waiting[] {
    const { bytesMax } = this.options.limits
    const fullCount = this.fullCount()
    const taken: Waiting[] = []
    let bytes = 0
    let at = 0
    for (; at < lane.waiting.length && taken.length < fullCount; at += 1) {
      const entry = lane.waiting[at] as Waiting
      if (taken.length > 0 && bytes + entry.bytes > bytesMax) break
      lane.bytes -= entry.bytes
      if (entry.isSettled) continue
      bytes += entry.bytes
      taken.push(entry)
    }
    lane.waiting = lane.waiting.slice(at)
    lane.sinceMs = monotonicMs()
    return taken
  }
}

const wasSent = ({ batchEndsMs }: Waiting): boolean => batchEndsMs !== undefined

function createDeadlineError(entry: Waiting): SchedulerError {
  if (!wasSent(entry)) return createNotSentError()
  const { requestId } = entry
  const message = 'the task was sent, but nobody confirmed it in time'
  return new SchedulerError('OUTCOME_UNKNOWN', message, { tryAgain: 'sameRequestId', requestId })
}

function createOverloadedError(max: number): SchedulerError {
  const message =
    `${max} tasks are already waiting for a response (batch.queuedTasksMax); ` +
    'wait for some of them before creating more'
  return new SchedulerError('OVERLOADED', message, { tryAgain: 'yes' })
}
