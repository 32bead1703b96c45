// A simulated worker with a stream. It follows the protocol as sdk/worker/worker.ts does, which
// cannot run here because it uses real sockets and timers.

import type { MessageInputs, MessageOutputs } from '#proto'
import { ReceivedLeases } from '../../../sdk/worker/received-leases.ts'
import type { StreamListener, VirtualStream } from '../virtual-stream.ts'
import type { RecordingClient } from './recording-client.ts'
import { duration } from './wire.ts'

const ttlMs = 15_000
/** The worker tries another node if its own has been silent for this long. */
const silentMsMax = 0.6 * ttlMs

export interface HeldLease {
  readonly taskId: string
  readonly leaseToken: string
}

interface Attempt {
  readonly lease: HeldLease
  readonly mayLeaseNext: boolean
  isDone: boolean
}

interface Options {
  readonly api: Pick<RecordingClient, 'nowMs' | 'prng'> & {
    readonly sim: Pick<RecordingClient['sim'], 'pause'>
  }
  readonly namespace?: string
  readonly workerId: string
  readonly queues: string[]
  /** By default the worker accepts every handler. */
  readonly handlers?: string[]
  readonly capacity: number
  /** Makes the worker act as one of 0.8.0, which neither renews by shard nor answers inquiries. */
  readonly isOlder?: boolean
  /** A worker whose user has chosen its id answers no inquiries, since another may have had it. */
  readonly hasFixedId?: boolean
  readonly openStream: (listener: StreamListener) => VirtualStream
  readonly handler: (lease: HeldLease) => Promise<void>
}

export class StreamingWorker {
  readonly #options: Options
  /** The attempts whose results no node has answered, by the sequence number of their report. */
  readonly #attempts = new Map<string, Attempt>()
  #stream: VirtualStream | undefined
  #isWelcomed = false
  #wasWelcomed = false
  readonly #received = new ReceivedLeases()
  #credits = 0
  #heardMs = 0
  #sequence = 0

  constructor(options: Options) {
    this.#options = options
  }

  /** Works until the simulation ends. */
  async run(): Promise<void> {
    const { api } = this.#options
    await this.#reconnect()
    for (;;) {
      await api.sim.pause(ttlMs / 4)
      this.#stream?.write({ keepalive: {} })
      if (this.#stream && api.nowMs - this.#heardMs > silentMsMax) await this.#reconnect()
    }
  }

  async #reconnect(): Promise<void> {
    const { api, workerId, queues, handlers = [], capacity, openStream } = this.#options
    this.#stream?.close()
    this.#stream = undefined
    this.#isWelcomed = false
    await api.sim.pause(api.prng.pick([0, 10, 50]))
    this.#heardMs = api.nowMs
    this.#stream = openStream({
      onMessage: (message) => this.#receive(message),
      onEnd: () => void this.#reconnect(),
    })
    this.#stream.write({
      hello: {
        namespace: this.#options.namespace ?? '',
        workerId,
        queues,
        handlers,
        capacity,
        leaseTtl: duration(ttlMs),
        reportsTimeouts: true,
        acceptsBatches: true,
        renewsByShard: !this.#options.isOlder,
        answersInquiries: !this.#options.isOlder && !this.#options.hasFixedId,
        reconnects: this.#wasWelcomed,
        heldLeases: [...this.#attempts.values()].map(({ lease }) => lease),
      },
    })
  }

  #receive(message: MessageOutputs['PollTasksResponse']): void {
    const { welcome, batch, revocation, inquiry } = message
    if (welcome || message.keepaliveResult) this.#heardMs = this.#options.api.nowMs
    if (welcome) {
      this.#isWelcomed = true
      this.#wasWelcomed = true
      this.#credits = 0
      this.#send([])
      for (const lease of welcome.lostLeases) this.#abort(lease)
      for (const sequence of this.#attempts.keys()) this.#report(sequence)
    } else if (batch) {
      for (const result of batch.reportResults) void this.#settle(result)
      for (const assignment of batch.assignments) void this.#work(assignment)
    } else if (inquiry) {
      this.#send(inquiry.leases.map((lease) => this.#received.buildAnswer(inquiry.shard, lease)))
    } else if (revocation && revocation.reason !== 'REVOCATION_REASON_CANCELLED')
      this.#abort(revocation)
    else if (message.goAway) void this.#reconnect()
  }

  async #work({ task, attempt, mayLeaseNext }: MessageOutputs['WorkerAssignment']): Promise<void> {
    const lease = { taskId: task?.taskId ?? '', leaseToken: attempt?.leaseToken ?? '' }
    const running = { lease, mayLeaseNext, isDone: false }
    this.#received.add(task?.shard ?? 0, lease)
    this.#credits -= 1
    this.#sequence += 1
    const sequence = String(this.#sequence)
    this.#attempts.set(sequence, running)
    await this.#options.handler(lease)
    running.isDone = true
    this.#report(sequence)
  }

  /** The handler obeys its abort signal, so an attempt that has lost its lease reports nothing. */
  #abort({ taskId, leaseToken }: HeldLease): void {
    for (const [sequence, { lease, isDone }] of this.#attempts) {
      if (lease.taskId === taskId && lease.leaseToken === leaseToken && !isDone)
        this.#forget(sequence)
    }
  }

  #report(sequence: string): void {
    const attempt = this.#attempts.get(sequence)
    if (attempt?.isDone !== true) return
    this.#send([{ sequence, report: attempt.lease, completed: {} }])
  }

  /** Sends the reports together with credits for the free slots (CLIENT-11). */
  #send(reports: MessageInputs['WorkerReport'][]): void {
    const { capacity } = this.#options
    const free =
      capacity -
      [...this.#attempts.values()].filter((one) => !(one.isDone && one.mayLeaseNext)).length
    const creditCount = Math.min(free, 2 * capacity - this.#attempts.size) - this.#credits
    if (!this.#isWelcomed || reports.length + creditCount === 0) return
    this.#credits += creditCount
    this.#stream?.write({ batch: { reports, creditCount } })
  }

  async #settle({ sequence, error }: MessageOutputs['WorkerReportResult']): Promise<void> {
    if (error === null || error.message.includes('is not in force')) return this.#forget(sequence)
    await this.#options.api.sim.pause(200)
    this.#report(sequence)
  }

  #forget(sequence: string): void {
    if (this.#attempts.delete(sequence)) this.#send([])
  }
}
