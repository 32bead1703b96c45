// The fake server for all tests of clients: a real gRPC server on loopback that serves the API,
// records the calls, and answers as the test says. It stores no tasks. scripted-cluster.ts combines
// several of these nodes, and the conformance suite puts them in front of a real node.

import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import * as grpc from '@grpc/grpc-js'
import { encodeStatus, loadSchedV1, statusDetailsKey } from '../../proto/index.ts'
import type { RichStatus, StatusDetail } from '../../proto/index.ts'
import { ScriptedStream, until } from './scripted-stream.ts'

/** An error response, encoded as a real node would encode it. */
export class Refusal extends Error {
  override readonly name = 'Refusal'
  readonly rich: RichStatus

  constructor(
    code: number,
    reason: string,
    facts: {
      readonly tryAgain: string
      readonly message?: string
      readonly metadata?: Readonly<Record<string, string>>
      readonly details?: readonly StatusDetail[]
    },
  ) {
    super(facts.message ?? `refused: ${reason}`)
    const metadata = { ...facts.metadata, try_again: facts.tryAgain }
    const info: StatusDetail = { type: 'ErrorInfo', reason, domain: 'schedd', metadata }
    this.rich = { code, message: this.message, details: [info, ...(facts.details ?? [])] }
  }
}

/** A {@link Refusal} written as plain data, for {@link FakeNode.answers}. */
export interface FakeRefusal {
  readonly refuse: string
  readonly grpc: keyof typeof grpc.status
  readonly tryAgain: 'yes' | 'no' | 'sameRequestId'
  readonly message: string
  readonly metadata?: Readonly<Record<string, string>>
  readonly details?: readonly StatusDetail[]
}

/** With `hang` the node never answers. A list is used in order, and its last entry is repeated. */
export type FakeAnswer = object | FakeRefusal | 'hang' | readonly object[]

export interface FakeCall {
  readonly method: string
  readonly request: Readonly<Record<string, unknown>>
}

export interface FakeNodeOptions {
  readonly id?: number
  /** The default is a free port. */
  readonly port?: number
  /** The lease duration that the node announces to workers. */
  readonly leaseTtlMs?: number | undefined
  /** Computes the responses in place of `answers`. It throws a {@link Refusal} to refuse a call. */
  readonly answer?: (call: FakeCall) => Promise<object>
  /** Supplies the gRPC handlers in place of the node's own, for a test that needs the raw calls. */
  readonly createHandler?: (method: string) => unknown
}

const unimplemented: FakeRefusal = {
  refuse: 'UNIMPLEMENTED',
  grpc: 'UNIMPLEMENTED',
  tryAgain: 'no',
  message: 'this node can not do that',
}

export class FakeNode {
  readonly id: number
  /** Every unary call except GetShardMap, in the order of arrival. */
  readonly calls: FakeCall[] = []
  /** The authorization header of every unary call. */
  readonly authorizations: string[] = []
  /** The streams that workers have opened. */
  readonly streams: ScriptedStream[] = []
  /** The answer to each method, by the method's name. Other methods are unimplemented. */
  answers: Record<string, FakeAnswer> = {}
  private readonly options: FakeNodeOptions
  private readonly server = new grpc.Server({ 'grpc.enable_channelz': 0 })
  /** The node accepts connections itself, because gRPC's server cannot cut a single one. */
  private readonly listener = createServer({ noDelay: true })
  private readonly sockets = new Set<Socket>()
  private readonly hangWaiters: (() => void)[] = []
  private port: number

  constructor(options: FakeNodeOptions = {}) {
    this.options = options
    this.id = options.id ?? 1
    this.port = options.port ?? 0
    for (const [name, definition] of Object.entries(loadSchedV1())) {
      if (name.endsWith('Service')) this.addService(definition as grpc.ServiceDefinition)
    }
    const injector = this.server.createConnectionInjector(grpc.ServerCredentials.createInsecure())
    this.listener.on('connection', (socket) => {
      this.sockets.add(socket)
      socket.on('close', () => this.sockets.delete(socket))
      injector.injectConnection(socket)
    })
  }

  get address(): string {
    return `127.0.0.1:${this.port}`
  }

  async start(): Promise<this> {
    await once(this.listener.listen(this.port, '127.0.0.1'), 'listening')
    this.port = (this.listener.address() as AddressInfo).port
    return this
  }

  /** Simulates a crash: connections are cut, and new ones are refused until the next `start`. */
  kill(): void {
    this.listener.close()
    for (const socket of this.sockets) socket.destroy()
  }

  /** Shuts the node down for good. */
  stop(): void {
    this.server.forceShutdown()
    this.kill()
  }

  /** Cuts the connection of one client, given by its `host:port`. */
  cut(peer: string): void {
    for (const socket of this.sockets) if (peer.endsWith(`:${socket.remotePort}`)) socket.destroy()
  }

  /** Waits for the next call that gets the answer `hang`. */
  async hangs(): Promise<void> {
    await new Promise<void>((resolve) => this.hangWaiters.push(resolve))
  }

  /** Waits until a worker has opened the stream with this index and has sent its hello. */
  async stream(index: number): Promise<ScriptedStream> {
    await until(() => this.streams[index]?.hello !== undefined)
    return this.streams[index] as ScriptedStream
  }

  private addService(definition: grpc.ServiceDefinition): void {
    const { createHandler } = this.options
    const handlers = Object.entries(definition).map(([method, { responseStream }]) => [
      method,
      createHandler ? createHandler(method) : this.createHandler(method, responseStream),
    ])
    this.server.addService(definition, Object.fromEntries(handlers) as never)
  }

  private createHandler(method: string, isStream: boolean): unknown {
    const { leaseTtlMs = 60_000, answer = (call) => this.lookUpAnswer(call) } = this.options
    if (method === 'PollTasks') {
      return (call: never) => this.streams.push(new ScriptedStream(call, leaseTtlMs))
    }
    if (isStream) return undefined
    const handle: grpc.handleUnaryCall<FakeCall['request'], object> = (call, done) => {
      const { request, metadata } = call
      if (method !== 'GetShardMap') this.calls.push({ method, request })
      this.authorizations.push(String(metadata.get('authorization')[0] ?? ''))
      answer({ method, request }).then(
        (response) => done(null, response),
        (error: Error) => done(toStatus(error)),
      )
    }
    return handle
  }

  private async lookUpAnswer({ method }: FakeCall): Promise<object> {
    const listed = [this.answers[method] ?? unimplemented].flat()
    const callCount = this.calls.filter((call) => call.method === method).length
    const answer = (listed[callCount - 1] ?? listed.at(-1)) as object | FakeRefusal | 'hang'
    if (answer === 'hang') {
      for (const resolve of this.hangWaiters.splice(0)) resolve()
      return await new Promise(() => {})
    }
    if ('refuse' in answer) throw new Refusal(grpc.status[answer.grpc], answer.refuse, answer)
    return answer
  }
}

function toStatus(error: Error): object {
  if (!(error instanceof Refusal)) return { code: grpc.status.INTERNAL, details: error.message }
  const metadata = new grpc.Metadata()
  metadata.set(statusDetailsKey, encodeStatus(error.rich))
  return { code: error.rich.code, details: error.message, metadata }
}
