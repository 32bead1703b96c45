// The methods of sched.v1 by name: their message types, codecs, and whether retries are safe.

import {
  loadSchedV1,
  type MessageInputs,
  type MessageOutputs,
  messageType,
} from '../../proto/index.ts'

type Streaming = 'WatchShardMap' | 'WatchEvents' | 'PollTasks' | 'StreamCalls'

type Named = {
  [Request in keyof MessageInputs]: Request extends `${infer Name}Request`
    ? `${Name}Response` extends keyof MessageOutputs
      ? Name
      : never
    : never
}[keyof MessageInputs]

/** Every unary method. Names are unique across services. */
export type MethodName = Exclude<Named, Streaming>
export type RequestOf<M extends MethodName> = MessageInputs[`${M}Request` & keyof MessageInputs]
export type ResponseOf<M extends MethodName> = MessageOutputs[`${M}Response` & keyof MessageOutputs]

export interface Method {
  readonly name: string
  readonly path: string
  readonly serialize: (request: object) => Buffer
  readonly deserialize: (bytes: Buffer) => object
  readonly isWrite: boolean
  readonly hasRequestId: boolean
}

const methods = new Map<string, Method>()

export function methodOf(name: Named): Method {
  const known = methods.get(name)
  if (known !== undefined) return known
  const method = loadMethod(name)
  methods.set(name, method)
  return method
}

function loadMethod(name: string): Method {
  const definition = Object.values(loadSchedV1()).find((all) => Object.hasOwn(all, name))?.[name]
  if (definition === undefined) throw new RangeError(`no method of sched.v1 is named ${name}`)
  const { fields } = messageType(`${name}Request` as keyof MessageInputs)
  return {
    name,
    path: definition.path,
    serialize: definition.requestSerialize,
    deserialize: definition.responseDeserialize,
    isWrite: definition.options.idempotency_level !== 'NO_SIDE_EFFECTS',
    hasRequestId: 'requestId' in fields,
  }
}
