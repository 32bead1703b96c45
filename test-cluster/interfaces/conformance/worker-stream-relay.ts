// Relays a worker's PollTasks stream to the real node. It presents each message to the fault script
// as the call that a REST worker would make, so the same cases test both kinds of worker.

import type { ClientDuplexStream, ServerDuplexStream, ServiceError } from '@grpc/grpc-js'
import { toRichStatus } from '#engine/api/request/status'
import { SchedulerError } from '#engine/kernel/errors'
import { type MessageOutputs, statusObject } from '#proto'
import { decodeNodeError } from './real-node.ts'
import type { Call, Kind, Script } from './script.ts'

type FromWorker = MessageOutputs['PollTasksRequest']
type FromNode = MessageOutputs['PollTasksResponse']

export type WorkerStream = ServerDuplexStream<FromWorker, object>

interface Relay {
  readonly script: Script
  readonly node: number
  readonly caller: Pick<Call, 'cut' | 'badGateway'>
}

/** Resolves when the stream has ended, or rejects with the error to end it with. */
export function relayWorkerStream(
  worker: WorkerStream,
  upstream: ClientDuplexStream<object, object>,
  { script, node, caller }: Relay,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  /** The responses that a step is waiting for. They go to that step instead of to the worker. */
  const awaited = new Map<string, (answer: FromNode) => void>()
  const send = (message: object): void => {
    if (worker.writable && !script.isPartitioned) worker.write(message)
  }
  worker.on('data', (message: FromWorker) => {
    // The script's steps apply to single reports and assignments.
    if (message.hello) Object.assign(message.hello, { acceptsBatches: false })
    const forward = (): Promise<object> =>
      new Promise((answered) => {
        awaited.set(computeExchangeKey(message), answered)
        upstream.write(message)
      })
    const call: Call = { ...caller, kind: classifyMessage(message), node, request: {}, forward }
    const step = script.takeStep(call)
    if (step === undefined) return void upstream.write(message)
    step(call).then(send, (error: Error) => {
      if (!message.report) return reject(error)
      const { sequence } = message.report
      send({ reportResult: { sequence, error: statusObject(toRichStatus(error)) } })
    })
  })
  upstream.on('data', (message: FromNode) => {
    const answered = awaited.get(computeExchangeKey(message))
    if (answered !== undefined) return answered(message)
    if (!message.assignment) return send(message)
    const forward = async (): Promise<object> => message
    const call: Call = { ...caller, kind: 'assignment', node, request: {}, forward }
    const step = script.takeStep(call)
    if (step === undefined) send(message)
    else step(call).then(send, reject)
  })
  upstream.on('error', (failure: ServiceError) => {
    const error = decodeNodeError(failure)
    if (error instanceof SchedulerError) reject(error)
    else if (!worker.cancelled) void caller.cut()
  })
  upstream.on('status', ({ code }: { code: number }) => code === 0 && resolve())
  for (const event of ['end', 'error', 'cancelled']) worker.on(event, () => upstream.end())
  return promise.finally(() => upstream.end())
}

function classifyMessage({ hello, keepalive, report }: FromWorker): Kind {
  if (hello) return 'lease'
  if (keepalive) return 'renew'
  return report?.completed || report?.failed || report?.snoozed ? 'report' : 'other'
}

/** Returns a key that is the same for a message and its response. */
function computeExchangeKey(
  message: Partial<Omit<FromWorker, 'message' | 'batch'> & Omit<FromNode, 'message' | 'batch'>>,
): string {
  const report = message.report ?? message.reportResult
  if (report) return `report ${report.sequence}`
  const keepalive = message.keepalive ?? message.keepaliveResult
  if (keepalive) return `keepalive ${keepalive.sequence}`
  return message.hello || message.welcome ? 'hello' : ''
}
