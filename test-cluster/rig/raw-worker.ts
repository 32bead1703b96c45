// A bare client for the WorkerService.PollTasks stream, with which a test controls every message.
// It runs no handlers, and sends keepalives only if `keepaliveMs` is set.

import { type ClientDuplexStream, credentials, makeGenericClientConstructor } from '@grpc/grpc-js'
import { serviceDefinition } from '#proto'

export interface Assigned {
  readonly task: { readonly taskId: string; readonly state: string }
  readonly attempt: {
    readonly attemptNumber: number
    readonly leaseToken: string
    readonly executor: string
  }
  readonly idempotencyKey: string
  readonly lastAttempt: boolean
}

/** A message from the server, in which one of these fields is set. */
export interface ServerMessage {
  readonly welcome?: {
    readonly sessionId: string
    readonly lostLeases: readonly { readonly taskId: string }[]
    readonly warnings: readonly { readonly message: string }[]
  } | null
  readonly assignment?: Assigned | null
  readonly reportResult?: {
    readonly sequence: string
    readonly error: { readonly code: number; readonly message: string } | null
  } | null
  readonly revocation?: {
    readonly taskId: string
    readonly leaseToken: string
    readonly reason: string
  } | null
  readonly keepaliveResult?: { readonly sequence: string } | null
  readonly goAway?: { readonly reason: string } | null
}

const Client = makeGenericClientConstructor(serviceDefinition('WorkerService') as never, 'worker')

interface RawWorkerOptions {
  readonly credits?: number
  readonly keepaliveMs?: number
  readonly onSaid?: (message: ServerMessage) => void
}

export class RawWorker {
  readonly said: ServerMessage[] = []
  ended = false
  error: Error | undefined
  private readonly stream: ClientDuplexStream<object, ServerMessage>
  private readonly client: InstanceType<typeof Client>
  private readonly keepalive: NodeJS.Timeout | undefined
  private sequence = 0

  constructor(address: string, hello: object, options: RawWorkerOptions = {}) {
    this.client = new Client(address, credentials.createInsecure())
    const open = this.client['PollTasks'] as () => ClientDuplexStream<object, ServerMessage>
    this.stream = open.call(this.client)
    this.stream.on('data', (message: ServerMessage) => {
      this.said.push(message)
      options.onSaid?.(message)
    })
    this.stream.on('error', (error) => {
      this.error = error
      this.ended = true
    })
    this.stream.on('end', () => {
      this.ended = true
    })
    const whole = { queues: ['default'], capacity: 10, leaseTtl: { seconds: '5' }, ...hello }
    this.write({ hello: whole })
    if (options.credits !== undefined) this.write({ credit: { count: options.credits } })
    const { keepaliveMs } = options
    if (keepaliveMs === undefined) return
    this.keepalive = setInterval(() => {
      this.sequence += 1
      this.write({ keepalive: { sequence: String(this.sequence) } })
    }, keepaliveMs)
  }

  write(message: object): void {
    if (!this.ended) this.stream.write(message)
  }

  /** Reports an outcome. Returns a function that gives the server's reply once it has arrived. */
  report({ task, attempt }: Assigned, outcome: object): () => ServerMessage['reportResult'] {
    this.sequence += 1
    const sequence = String(this.sequence)
    const { leaseToken } = attempt
    this.write({ report: { sequence, report: { taskId: task.taskId, leaseToken }, ...outcome } })
    return () => this.said.find((one) => one.reportResult?.sequence === sequence)?.reportResult
  }

  get assigned(): readonly Assigned[] {
    return this.said.flatMap(({ assignment }) => (assignment ? [assignment] : []))
  }

  findAssignment(taskId: string): Assigned | undefined {
    return this.assigned.findLast(({ task }) => task.taskId === taskId)
  }

  get welcome(): ServerMessage['welcome'] {
    return this.said.find(({ welcome }) => welcome)?.welcome
  }

  /** Disconnects without notice, like a process that dies. */
  vanish(): void {
    clearInterval(this.keepalive)
    this.stream.cancel()
    this.client.close()
  }
}
