// A proxy that looks like a node to the client under test. It has a gRPC port and a REST port, and
// encodes responses with the server's own code. It forwards each call to the real node, unless the
// case's script (script.ts) injects a fault.

import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { ServerUnaryCall } from '@grpc/grpc-js'
import { systemClock } from '#base/clock'
import { serverStream, unary, waitMaxMs } from '#engine/api/request/status'
import { RestGateway } from '#engine/api/rest/gateway'
import { Routes } from '#engine/api/rest/routes'
import { SchedulerError } from '#engine/kernel/errors'
import { serviceDefinition } from '#proto'
import { FakeNode } from '#sdk/fake-node'
import type { Method, RealNode } from './real-node.ts'
import { type Call, type Kind, never, pass, type Script } from './script.ts'
import { relayWorkerStream, type WorkerStream } from './worker-stream-relay.ts'

const services = ['TaskService', 'ScheduleService', 'WorkerService', 'ClusterService'] as const
const routes = new Routes(services)

const methodsOf = (service: (typeof services)[number]) =>
  serviceDefinition(service) as unknown as Record<string, Method>
const methods = new Map(services.flatMap((service) => Object.entries(methodsOf(service))))

const kinds: Readonly<Record<string, Kind>> = {
  CreateTask: 'create',
  BatchCreateTasks: 'create',
  LeaseTasks: 'lease',
  HeartbeatTask: 'renew',
  CompleteTask: 'report',
  FailTask: 'report',
  SnoozeTask: 'report',
  GetTask: 'GetTask',
  ListTasks: 'ListTasks',
  CancelTask: 'CancelTask',
  WaitTask: 'WaitTask',
  CreateSchedule: 'CreateSchedule',
}

export interface NodeOptions {
  readonly id: number
  readonly grpcPort: number
  readonly restPort: number
  readonly script: Script
  readonly real: RealNode
  readonly shardMap: () => object
}

/** The credentials of a call, and the ways to make its response fail. */
interface Caller extends Pick<Call, 'cut' | 'badGateway'> {
  readonly authorization: string
}

export class ScriptedNode {
  readonly id: number
  readonly grpc: string
  readonly rest: string
  private readonly options: NodeOptions
  private readonly grpcServer: FakeNode
  private readonly restServer = createServer((_, response) => void this.serveRest(response))

  constructor(options: NodeOptions) {
    this.options = options
    this.id = options.id
    this.grpc = `127.0.0.1:${options.grpcPort}`
    this.rest = `http://127.0.0.1:${options.restPort}`
    const createHandler = (name: string): unknown => this.createGrpcHandler(name)
    this.grpcServer = new FakeNode({ port: options.grpcPort, createHandler })
  }

  async start(): Promise<void> {
    await this.grpcServer.start()
    await once(this.restServer.listen(this.options.restPort, '127.0.0.1'), 'listening')
  }

  /** Simulates a crash: connections are cut, and new ones are refused until the next `start`. */
  kill(): void {
    this.grpcServer.kill()
    this.restServer.close().closeAllConnections()
  }

  close(): void {
    this.kill()
    this.grpcServer.stop()
  }

  private async answer(name: string, request: object, caller: Caller): Promise<object> {
    const { script, real, shardMap } = this.options
    if (name === 'GetShardMap') return script.isPartitioned ? await never() : shardMap()
    const forward = (): Promise<object> =>
      real.call(methods.get(name) as Method, request, caller.authorization).catch((error) => {
        if (error instanceof SchedulerError) throw error
        return caller.cut()
      })
    const call: Call = { ...caller, kind: kinds[name] ?? 'other', node: this.id, request, forward }
    const answer = await (script.takeStep(call) ?? pass)(call)
    if (!(answer as { assignments?: object[] }).assignments?.length) return answer
    const assignment: Call = { ...call, kind: 'assignment', forward: async () => answer }
    return await (script.takeStep(assignment) ?? pass)(assignment)
  }

  private async serveRest(response: ServerResponse): Promise<void> {
    const { req: request } = response
    const caller: Caller = {
      authorization: request.headers.authorization ?? '',
      cut: () => {
        request.socket.destroy()
        return never()
      },
      badGateway: () => {
        response.writeHead(502, { 'content-type': 'text/html' }).end('<h1>Bad Gateway</h1>')
        return never()
      },
    }
    const answer = (path: string, message: object): Promise<object> =>
      this.answer(path.slice(path.indexOf('/') + 1), message, caller)
    const gateway = new RestGateway({ routes, answer, onError: rethrow })
    const { status, headers, body } = await gateway.handle(request)
    response.writeHead(status, { ...headers, 'content-type': 'application/json' }).end(body)
  }

  private createGrpcHandler(name: string): unknown {
    const { script, real, id: node } = this.options
    const method = methods.get(name)
    if (method === undefined) return undefined
    if (name === 'PollTasks') {
      return serverStream((call) => {
        const caller = this.createGrpcCaller(call, (error) => call.emit('error', error))
        const upstream = real.stream(method, caller.authorization)
        return relayWorkerStream(call as unknown as WorkerStream, upstream, {
          script,
          node,
          caller,
        })
      }, rethrow)
    }
    if (method.responseStream) return undefined
    return (call: ServerUnaryCall<object, object>, done: (error: unknown) => void): void => {
      const handle = (request: object) =>
        this.answer(name, request, this.createGrpcCaller(call, done))
      unary({ clock: systemClock, maxMs: waitMaxMs }, handle, rethrow)(call, done)
    }
  }

  private createGrpcCaller(
    call: Pick<ServerUnaryCall<object, object>, 'metadata' | 'getPeer'>,
    fail: (error: object) => void,
  ): Caller {
    const peer = call.getPeer()
    return {
      authorization: String(call.metadata.get('authorization')[0] ?? ''),
      cut: () => {
        this.grpcServer.cut(peer)
        return never()
      },
      badGateway: () => {
        // gRPC maps the status 502 to UNAVAILABLE.
        fail({ code: 14, details: 'Bad Gateway' })
        return never()
      },
    }
  }
}

/**
 * An unexpected error is a bug in the suite. It is rethrown so that it cannot look like an injected
 * fault.
 */
function rethrow(_path: string, error: unknown): never {
  throw error
}
