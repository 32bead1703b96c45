// A worker's PollTasks stream to one node: handshake, keepalives and message dispatch.

import type { ClientDuplexStream } from '@grpc/grpc-js'
import type { MessageInputs, MessageOutputs } from '../../proto/index.ts'
import { monotonicMs } from '../base/clock.ts'
import type { Connection } from '../calls/connection.ts'
import { type CallInfo, convertCallError, type SchedulerError } from '../base/errors.ts'
import { methodOf } from '../calls/methods.ts'
import { type Warning, extractWarnings } from '../base/warnings.ts'
import { msOf } from '../base/wire-values.ts'
import { RequestBatcher } from './request-batcher.ts'

export type Hello = MessageInputs['WorkerHello']
export type Assignment = MessageOutputs['WorkerAssignment']
export type Revocation = MessageOutputs['WorkerRevocation']
export type ReportResult = MessageOutputs['WorkerReportResult']
export type Inquiry = MessageOutputs['WorkerInquiry']
export type HeldLease = MessageOutputs['HeldLease']

/** The timeout of the handshake. */
const welcomeMsMax = 10_000
/** If no keepalive is answered for this share of the lease time, the worker tries another node. */
const silentShare = 0.6

export interface StreamEvents {
  /**
   * Called when the node accepts the worker. The leases listed in the hello message have been
   * renewed, except for those in `lost`.
   */
  readonly onWelcome: (lost: readonly HeldLease[], warnings: readonly Warning[]) => void
  /**
   * Returns the number of handlers that are ignoring their abort signal. Each keepalive reports it.
   */
  readonly overdueCount: () => number
  /**
   * Called when the leases outside `unrenewedShards` are renewed until `ttlMs` after `sentMs`.
   * It returns false if a lease was left out that another node might still save.
   */
  readonly onRenewed: (sentMs: number, ttlMs: number, unrenewedShards: number[]) => boolean
  /** Called when the node says that it does not reach all shards. */
  readonly onShardsMissing: () => void
  readonly onInquiry: (inquiry: Inquiry) => void
  /** Called when a keepalive is late by more than half the lease time, `ttlMs`. */
  readonly onStall: (lateMs: number, ttlMs: number) => void
  readonly onAssignment: (assignment: Assignment) => void
  readonly onRevocation: (revocation: Revocation) => void
  readonly onReportResult: (result: ReportResult) => void
  /** Called once, as the last event. */
  readonly onEnd: (error: SchedulerError) => void
}

export class WorkerStream {
  private readonly connection: Connection
  private readonly callInfo: CallInfo
  private readonly events: StreamEvents
  private readonly call: ClientDuplexStream<object, object>
  private readonly helloSentMs = monotonicMs()
  /** The send times of the keepalives that may still be answered. */
  private readonly sentMs = new Map<string, number>()
  /** This is set once the node has said that it accepts batches. */
  private batcher: RequestBatcher | undefined
  private keepalives: NodeJS.Timeout | undefined
  private silence: NodeJS.Timeout
  private sequence = 0
  private isOver = false
  /**
   * The pending `caughtUp` call. It waits for a keepalive's response, which arrives after
   * everything that the node sent earlier.
   */
  private barrier: { readonly sequence: number; readonly pass: () => void } | undefined

  constructor(connection: Connection, hello: Hello, events: StreamEvents) {
    this.callInfo = { endpoint: connection.address }
    this.connection = connection
    this.events = events
    this.call = connection.duplex(methodOf('PollTasks'))
    this.call.on('data', (message: MessageOutputs['PollTasksResponse']) => this.dispatch(message))
    this.call.on('error', (error) =>
      this.end(connection.toSchedulerError(error as never, this.callInfo)),
    )
    this.call.on('end', () => this.end(this.createLostError('the stream ended')))
    this.silence = setTimeout(() => this.endSilent('no welcome in time'), welcomeMsMax)
    this.call.write({ hello: { ...hello, acceptsBatches: true, renewsByShard: true } })
  }

  private createLostError(details: string): SchedulerError {
    return convertCallError({ code: 14, details }, this.callInfo)
  }

  /** Drops the message if the stream has ended; the worker resends reports on the next stream. */
  write(message: MessageInputs['PollTasksRequest']): void {
    if (this.batcher === undefined) this.writeNow(message)
    else this.batcher.send(message)
  }

  private writeNow(message: MessageInputs['PollTasksRequest']): void {
    if (!this.isOver) this.call.write(message)
  }

  close(): void {
    this.end(this.createLostError('closed'))
  }

  /** Resolves when everything the node has sent so far has arrived, or the stream has ended. */
  caughtUp(): Promise<void> {
    if (this.isOver) return Promise.resolve()
    return new Promise((pass) => {
      this.keepalive()
      this.barrier = { sequence: this.sequence, pass }
    })
  }

  /**
   * Gives up the connection along with the stream. If a firewall has forgotten the connection, a
   * new stream on it would be just as silent, and gRPC notices that only after the leases are lost.
   */
  private endSilent(details: string): void {
    this.connection.reconnect()
    this.end(this.createLostError(details))
  }

  private end(error: SchedulerError): void {
    if (this.isOver) return
    this.isOver = true
    clearTimeout(this.keepalives)
    clearTimeout(this.silence)
    this.barrier?.pass()
    // The error listener stays: cancelling emits an error, which would otherwise end the process.
    this.call.cancel()
    this.events.onEnd(error)
  }

  private dispatch(message: MessageOutputs['PollTasksResponse']): void {
    if (this.isOver) return
    this.batcher?.countAnswers(
      message.batch?.reportResults.length ?? (message.reportResult ? 1 : 0),
    )
    const { events } = this
    if (message.batch) {
      for (const result of message.batch.reportResults) events.onReportResult(result)
      for (const assignment of message.batch.assignments) events.onAssignment(assignment)
    } else if (message.assignment) events.onAssignment(message.assignment)
    else if (message.reportResult) events.onReportResult(message.reportResult)
    else if (message.keepaliveResult) this.handleKeepaliveResult(message.keepaliveResult)
    else if (message.revocation) events.onRevocation(message.revocation)
    else if (message.inquiry) events.onInquiry(message.inquiry)
    else if (message.welcome) this.handleWelcome(message.welcome)
    else if (message.goAway) this.end(this.createLostError(message.goAway.reason))
  }

  private handleWelcome(welcome: MessageOutputs['WorkerWelcome']): void {
    if (welcome.acceptsBatches) this.batcher = new RequestBatcher((one) => this.writeNow(one))
    const ttlMs = msOf(welcome.leaseTtl) ?? 0
    const intervalMs = Math.max(100, msOf(welcome.keepaliveInterval) ?? ttlMs / 4)
    clearTimeout(this.silence)
    const silentMs = ttlMs * silentShare
    this.silence = setTimeout(() => this.endSilent('no keepalive was answered'), silentMs)
    let dueMs = monotonicMs() + intervalMs
    this.keepalives = setTimeout(() => {
      const lateMs = monotonicMs() - dueMs
      dueMs += lateMs + intervalMs
      if (lateMs > ttlMs / 2) this.events.onStall(lateMs, ttlMs)
      this.keepalive()
      if (!this.isOver) this.keepalives?.refresh()
    }, intervalMs)
    if (!this.events.onRenewed(this.helloSentMs, ttlMs, welcome.unrenewedShards)) this.keepalive()
    this.events.onWelcome(welcome.lostLeases, extractWarnings(welcome))
  }

  private keepalive(): void {
    this.sequence += 1
    const sequence = String(this.sequence)
    this.sentMs.set(sequence, monotonicMs())
    this.write({ keepalive: { sequence, overdueCount: this.events.overdueCount() } })
  }

  private handleKeepaliveResult({
    sequence,
    leaseTtl,
    unrenewedShards,
    mayMissTasks,
  }: MessageOutputs['WorkerKeepaliveResult']): void {
    const sentMs = this.sentMs.get(sequence)
    if (sentMs === undefined) return
    const ttlMs = msOf(leaseTtl) ?? 0
    // The node may skip a keepalive, or answer it again when a slow shard has caught up.
    for (const [earlier, earlierMs] of this.sentMs) {
      if (earlierMs < sentMs - ttlMs) this.sentMs.delete(earlier)
    }
    if (this.events.onRenewed(sentMs, ttlMs, unrenewedShards)) this.silence.refresh()
    if (mayMissTasks) this.events.onShardsMissing()
    if (this.barrier === undefined || Number(sequence) < this.barrier.sequence) return
    this.barrier.pass()
    this.barrier = undefined
  }
}
