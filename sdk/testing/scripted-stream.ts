// The node's end of a worker's stream, used by fake-node.ts. It records what the worker
// sends, and the test decides which tasks to assign. It keeps no leases.

import type { ServerDuplexStream } from '@grpc/grpc-js'
import type { MessageOutputs } from '../../proto/index.ts'
import { monotonicMs } from '../base/clock.ts'

type Request = MessageOutputs['PollTasksRequest']

/** One stream of a worker, at the node's end. */
export class ScriptedStream {
  readonly heard: Request[] = []
  isOver = false
  /** Whether the node responds to keepalives and reports. */
  isResponding = true
  unrenewedShards: number[] = []
  mayMissTasks = false
  /** The error with which the next report is rejected, if any. */
  refusal: object | null = null
  private readonly call: ServerDuplexStream<Request, object>
  readonly ttlMs: number

  constructor(call: ServerDuplexStream<Request, object>, ttlMs: number) {
    this.call = call
    this.ttlMs = ttlMs
    call.on('data', (message: Request) => this.receive(message))
    for (const event of ['end', 'error', 'cancelled']) {
      call.on(event, () => {
        this.isOver = true
      })
    }
  }

  private receive(message: Request): void {
    this.heard.push(message)
    const { keepalive, report } = message
    if (!this.isResponding) return
    if (keepalive) {
      this.send({
        keepaliveResult: {
          ...keepalive,
          unrenewedShards: this.unrenewedShards,
          mayMissTasks: this.mayMissTasks,
          leaseTtl: wireMs(this.ttlMs),
        },
      })
    }
    if (!report) return
    this.send({ reportResult: { sequence: report.sequence, error: this.refusal } })
    this.refusal = null
  }

  send(message: object): void {
    if (!this.isOver) this.call.write(message)
  }

  welcome(lostLeases: readonly object[] = []): void {
    const keepaliveInterval = wireMs(this.ttlMs / 4)
    this.send({ welcome: { leaseTtl: wireMs(this.ttlMs), keepaliveInterval, lostLeases } })
  }

  assign(taskId: string, task: object = {}, more: object = {}): void {
    const attempt = { attemptNumber: 1, leaseToken: '7' }
    const target = { worker: { handler: 'mail' } }
    this.send({
      assignment: { task: { taskId, target, ...task }, attempt, idempotencyKey: taskId, ...more },
    })
  }

  get hello(): NonNullable<Request['hello']> | undefined {
    return this.heard.find(({ hello }) => hello)?.hello ?? undefined
  }

  /** The address and port from which the worker has connected. */
  get peer(): string {
    return this.call.getPeer()
  }

  get credits(): number {
    return this.heard.reduce((sum, { credit }) => sum + (credit?.count ?? 0), 0)
  }

  reports(taskId: string): NonNullable<Request['report']>[] {
    return this.heard.flatMap(({ report }) => (report?.report?.taskId === taskId ? [report] : []))
  }

  /** Ends the stream with this gRPC status code. */
  refuse(code: number): void {
    this.call.emit('error', { code, details: 'refused' })
  }

  cut(): void {
    this.call.end()
  }
}

export const wireMs = (ms: number): object => ({
  seconds: Math.floor(ms / 1_000),
  nanos: (ms % 1_000) * 1_000_000,
})

/** A wait in a test reaches this limit only if its condition never becomes true. */
const timeoutMs = 20_000

export async function until(holds: () => boolean): Promise<void> {
  const givenUpMs = monotonicMs() + timeoutMs
  while (!holds()) {
    if (monotonicMs() > givenUpMs) throw new Error(`waited in vain: ${holds.toString()}`)
    await new Promise((resolve) => setImmediate(resolve))
  }
}
