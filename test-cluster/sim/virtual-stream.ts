// A worker's PollTasks stream to a simulated node. Like a TCP connection, it delays messages but
// keeps their order. When the worker closes it, the messages on their way to the worker are lost.

import { EventEmitter } from 'node:events'
import type { Prng } from '#base/prng'
import { apiCodec, type MessageInputs, type MessageOutputs } from '#proto'
import type { EventQueue } from './event-queue.ts'
import type { VirtualProcess } from './virtual-machine.ts'

const hopMsMax = 3

export interface StreamListener {
  readonly onMessage: (message: MessageOutputs['PollTasksResponse']) => void
  readonly onEnd: () => void
}

export class VirtualStream {
  /** While this names an end, nothing arrives there any more, not even the end of the stream. */
  readonly deafEnds: Set<'node' | 'worker'> = new Set()
  readonly #listener: StreamListener
  readonly #queue: EventQueue
  readonly #prng: Prng
  readonly #process: VirtualProcess | undefined
  readonly #call = new EventEmitter()
  /** The messages that have reached the node, and that it has not read yet. */
  readonly #unread: object[] = []
  readonly #lastArrivalMs = { node: 0, worker: 0 }
  #isPaused = false
  #isClosed = false

  constructor(
    queue: EventQueue,
    prng: Prng,
    process: VirtualProcess | undefined,
    listener: StreamListener,
  ) {
    this.#queue = queue
    this.#listener = listener
    this.#prng = prng
    this.#process = process
    const codec = apiCodec('PollTasksResponse')
    const call = Object.assign(this.#call, {
      writableNeedDrain: false,
      getPeer: () => 'worker.test:1',
      isPaused: () => this.#isPaused,
      pause: () => (this.#isPaused = true),
      resume: () => {
        this.#isPaused = false
        this.#read()
      },
      write: (message: never) =>
        this.#carry('worker', () => listener.onMessage(codec.decode(codec.encode(message)))),
    })
    const end = (): void => this.#carry('worker', listener.onEnd)
    if (process === undefined) end()
    else this.#carry('node', () => process.acceptStream(call, end))
  }

  write(message: MessageInputs['PollTasksRequest']): void {
    const codec = apiCodec('PollTasksRequest')
    this.#carry('node', () => {
      this.#unread.push(codec.decode(codec.encode(message)))
      this.#read()
    })
  }

  close(): void {
    this.#isClosed = true
    this.#carry('node', () => this.#call.emit('cancelled'))
  }

  /** Ends the stream as a proxy does. The messages on their way to the worker are lost. */
  reset(): void {
    if (this.#isClosed) return
    this.close()
    this.#listener.onEnd()
  }

  #read(): void {
    while (!this.#isPaused && this.#unread.length > 0) this.#call.emit('data', this.#unread.shift())
  }

  #carry(to: 'node' | 'worker', arrive: () => void): void {
    const atMs = this.#queue.nowMs + this.#prng.range(100, hopMsMax * 1_000) / 1_000
    this.#lastArrivalMs[to] = Math.max(this.#lastArrivalMs[to], atMs)
    this.#queue.at(this.#lastArrivalMs[to], () => {
      if (this.deafEnds.has(to)) return
      if (to === 'node') this.#process?.enter(arrive)
      else if (!this.#isClosed) arrive()
    })
  }
}
