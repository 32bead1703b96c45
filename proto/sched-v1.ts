// The gRPC service definitions of sched.v1, loaded on first use (about 100 ms with the modules).

import { fromJSON, type PackageDefinition, type ServiceDefinition } from '@grpc/proto-loader'
import type { ServiceDefinitions } from './gen/types.ts'
import { readSchemaText } from './schema-text.ts'
import { apiCodecByFullName } from './schema.ts'

/** These use the fast codecs. The other methods are called rarely, and use proto-loader's. */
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
  '/sched.v1.ScheduleService/CreateSchedule',
  '/sched.v1.ScheduleService/BatchCreateSchedules',
  '/sched.v1.WorkerService/PollTasks',
  '/sched.v1.WorkerService/LeaseTasks',
  '/sched.v1.WorkerService/CompleteTask',
  '/sched.v1.EventService/WatchEvents',
])

let loaded: PackageDefinition | undefined

/** Loads the services and messages of sched.v1, with the fast codecs for `hotMethods`. */
export function loadSchedV1(): PackageDefinition {
  if (loaded === undefined) {
    const plain = loadPlain()
    for (const name of Object.keys(plain)) {
      if (name.endsWith('Service')) plain[name] = withFastCodecs(plain[name] as ServiceDefinition)
    }
    loaded = plain
  }
  return loaded
}

/** Loads sched.v1 with only proto-loader's codecs. Tests compare the fast codecs with these. */
export function loadPlain(): PackageDefinition {
  const schema = JSON.parse(readSchemaText()) as { nested: { sched: { nested: object } } }
  Reflect.deleteProperty(schema.nested.sched.nested, 'internal')
  // generate.ts makes the types for the same options.
  const options = { longs: String, enums: String, defaults: true, oneofs: true }
  return fromJSON(schema as Parameters<typeof fromJSON>[0], options)
}

type Method = ServiceDefinition[string]

function withFastCodecs(service: ServiceDefinition): ServiceDefinition {
  const methods = Object.entries(service).map(([name, method]): [string, Method] => [
    name,
    hotMethods.has(method.path) ? fastMethod(method) : method,
  ])
  return Object.fromEntries(methods)
}

/** A codec is compiled for its first message, not when the definition is loaded. */
function fastMethod(method: Method): Method {
  const request = messageName(method.requestType)
  const response = messageName(method.responseType)
  return {
    ...method,
    requestSerialize: (message) => apiCodecByFullName(request).encode(message),
    requestDeserialize: (bytes) => apiCodecByFullName(request).decode(bytes),
    responseSerialize: (message) => apiCodecByFullName(response).encode(message),
    responseDeserialize: (bytes) => apiCodecByFullName(response).decode(bytes),
  }
}

/** Returns the full name of a request or response. buf's lint rules keep them all in sched.v1. */
function messageName(definition: Method['requestType']): string {
  return `sched.v1.${(definition.type as { readonly name: string }).name}`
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
