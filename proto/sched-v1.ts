// The gRPC service definitions of sched.v1. A codec is made for its first message, and not when the
// definitions are loaded.

import type { MethodDefinition } from '@grpc/grpc-js'
import type protobuf from 'protobufjs'
import type { Codec } from './fast-codec.ts'
import type { ServiceDefinitions } from './gen/types.ts'
import { createLoaderCodec } from './loader-codecs.ts'
import { findType, readSchemaJson } from './schema-types.ts'
import { apiCodecByFullName } from './schema.ts'

/** These are called often, or by every client. The others use proto-loader's slower codecs. */
export const hotMethods: ReadonlySet<string> = new Set([
  '/sched.v1.TaskService/CreateTask',
  '/sched.v1.TaskService/BatchCreateTasks',
  '/sched.v1.TaskService/GetTask',
  '/sched.v1.TaskService/BatchGetTasks',
  '/sched.v1.TaskService/ListTasks',
  '/sched.v1.TaskService/UpdateTask',
  '/sched.v1.TaskService/CancelTask',
  '/sched.v1.TaskService/BatchCancelTasks',
  '/sched.v1.TaskService/CreateGroup',
  '/sched.v1.TaskService/AddChildren',
  '/sched.v1.TaskService/WaitTask',
  '/sched.v1.TaskService/StreamCalls',
  '/sched.v1.ScheduleService/CreateSchedule',
  '/sched.v1.ScheduleService/BatchCreateSchedules',
  '/sched.v1.WorkerService/PollTasks',
  '/sched.v1.WorkerService/LeaseTasks',
  '/sched.v1.WorkerService/CompleteTask',
  '/sched.v1.EventService/WatchEvents',
  '/sched.v1.ClusterService/GetShardMap',
])

export interface ApiMethod extends MethodDefinition<object, object> {
  readonly options: MethodOptions
}

type Services = Readonly<Record<string, Readonly<Record<string, ApiMethod>>>>

let loaded: Services | undefined

/** Returns the methods of each service, by the service's full name. */
export function loadSchedV1(): Services {
  if (loaded !== undefined) return loaded
  const members = readSchemaJson().nested?.['sched']?.nested?.['v1']?.nested ?? {}
  const services = Object.entries(members).flatMap(([service, { methods }]) => {
    if (methods === undefined) return []
    const defined = Object.entries(methods).map(
      ([name, method]) => [name, defineMethod(service, name, method)] as const,
    )
    return [[`sched.v1.${service}`, Object.fromEntries(defined)] as const]
  })
  loaded = Object.fromEntries(services)
  return loaded
}

function defineMethod(service: string, name: string, method: protobuf.IMethod): ApiMethod {
  const path = `/sched.v1.${service}/${name}`
  // buf's lint rules keep all requests and responses in sched.v1.
  const makeCodec = (message: string): Codec =>
    hotMethods.has(path)
      ? apiCodecByFullName(`sched.v1.${message}`)
      : createLoaderCodec(findType(`sched.v1.${message}`))
  let request: Codec | undefined
  let response: Codec | undefined
  const requestCodec = (): Codec => (request ??= makeCodec(method.requestType))
  const responseCodec = (): Codec => (response ??= makeCodec(method.responseType))
  const options = (method.parsedOptions ?? []) as readonly MethodOptions[]
  return {
    path,
    originalName: name.replace(/^./, (first) => first.toLowerCase()),
    requestStream: method.requestStream === true,
    responseStream: method.responseStream === true,
    requestSerialize: (message) => requestCodec().encode(message),
    requestDeserialize: (bytes) => requestCodec().decode(bytes),
    responseSerialize: (message) => responseCodec().encode(message),
    responseDeserialize: (bytes) => responseCodec().decode(bytes),
    options: Object.assign(
      { idempotency_level: 'IDEMPOTENCY_UNKNOWN' },
      ...options,
    ) as MethodOptions,
  }
}

export type ServiceName = keyof ServiceDefinitions

/** The definition of one service, for `server.addService` and `makeGenericClientConstructor`. */
export function serviceDefinition<Name extends ServiceName>(name: Name): ServiceDefinitions[Name] {
  const service: unknown = loadSchedV1()[`sched.v1.${name}`]
  return service as ServiceDefinitions[Name]
}

/** A method's REST binding, and whether it is safe to retry. */
export interface MethodOptions {
  readonly idempotency_level?: 'IDEMPOTENCY_UNKNOWN' | 'NO_SIDE_EFFECTS' | 'IDEMPOTENT'
  readonly '(google.api.http)'?: HttpBinding
}

export interface HttpBinding {
  readonly get?: string
  readonly put?: string
  readonly post?: string
  readonly delete?: string
  readonly patch?: string
  readonly body?: string
  /** The parser gives a single binding as an object, and several as a list. */
  readonly additional_bindings?: HttpBinding | readonly HttpBinding[]
}
