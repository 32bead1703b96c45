// Minimal workers for the attempt tests (table.ts). They use the worker API directly, as documented
// in worker_service.proto: over a stream, or by polling over gRPC or REST.

import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { SchedulerClient, SchedulerError } from '#sdk'
import { type Assigned, RawWorker, type ServerMessage } from '#test-cluster/rig/raw-worker'
import type { Outcome, Path, RowContext, Run, Target } from './path.ts'

const beatMs = 1_000

interface Encoding {
  readonly span: (ms: number) => unknown
  readonly bytes: (text: string) => unknown
}

const protobuf: Encoding = {
  span: (ms) => ({ seconds: ms / 1_000 }),
  bytes: (text) => Buffer.from(text),
}
const json: Encoding = { span: (ms) => `${ms / 1_000}s`, bytes: btoa }

/** The handlers of one worker process. */
class Handlers {
  readonly ended = new AbortController()
  readonly stopping = new AbortController()
  /** Maps each running handler to the reason why it was asked to stop, if it was. */
  readonly running = new Map<Run, string | undefined>()
  private readonly place: RowContext
  private readonly encoding: Encoding

  constructor(place: RowContext, encoding: Encoding) {
    this.place = place
    this.encoding = encoding
  }

  get isStopping(): boolean {
    return this.stopping.signal.aborted
  }

  /**
   * Returns the abort signal for a call. A stop aborts only polls, and a kill aborts every call.
   */
  signalOf(verb: Verb): AbortSignal {
    const stopping = verb === 'Lease' ? [this.stopping.signal] : []
    return AbortSignal.any([this.ended.signal, ...stopping])
  }

  get room(): number {
    return this.place.needs.concurrency - this.running.size
  }

  get overdueCount(): number {
    return [...this.running.values()].filter(Boolean).length
  }

  begin({ task, attempt, lastAttempt }: Assigned, report: (outcome: object) => unknown): Run {
    const run: Run = {
      taskId: task.taskId,
      attempt: attempt.attemptNumber,
      // REST responses omit fields that are false.
      isLast: lastAttempt === true,
      finish: async (outcome) => {
        await report(this.buildReport(outcome, this.running.get(run)))
        this.running.delete(run)
      },
    }
    this.running.set(run, undefined)
    this.place.seen.runs.add(run)
    return run
  }

  requestStop(run: Run | undefined, reason: string): void {
    if (run === undefined || !this.running.has(run) || this.running.get(run) !== undefined) return
    const cause = reason.replace('REVOCATION_REASON_', '')
    this.running.set(run, cause)
    this.place.seen.stops.add({ run, cause })
  }

  private buildReport(outcome: Outcome, cause: string | undefined): object {
    const { span, bytes } = this.encoding
    if (outcome.type === 'snooze') return { snoozed: { delay: span(outcome.delayMs) } }
    const { type, text: message } = outcome
    if (type === 'return') return { completed: { data: bytes(message), contentType: 'text/plain' } }
    const failed = {
      message,
      permanent: type === 'permanent',
      interrupted: cause === 'WORKER_STOPPED',
    }
    return {
      failed: type === 'retryAfter' ? { ...failed, retryAfter: span(outcome.delayMs) } : failed,
    }
  }
}

function rawPath(
  name: string,
  encoding: Encoding,
  work: (place: RowContext, handlers: Handlers) => void,
): Path {
  const open = async (place: RowContext): Promise<Target> => {
    const all: Handlers[] = []
    const kill = (): void => {
      for (const handlers of all) handlers.ended.abort()
    }
    return {
      address: { worker: { handler: 'job' } },
      async start() {
        const handlers = new Handlers(place, encoding)
        all.push(handlers)
        work(place, handlers)
      },
      async stop() {
        for (const handlers of all) {
          handlers.stopping.abort()
          for (const run of handlers.running.keys()) handlers.requestStop(run, 'WORKER_STOPPED')
        }
      },
      kill,
      close: kill,
    }
  }
  return { name, kind: 'raw', open }
}

function stream({ node, queue, needs, seen }: RowContext, handlers: Handlers): void {
  const runs = new Map<string, Run>()
  const onSaid = ({ welcome, assignment, revocation }: ServerMessage): void => {
    for (const { message } of welcome?.warnings ?? []) seen.logLines.add(message)
    if (revocation)
      handlers.requestStop(runs.get(revocation.leaseToken + revocation.taskId), revocation.reason)
    if (!assignment) return
    const run = handlers.begin(assignment, (outcome) => {
      if (handlers.isStopping) worker.write({ drain: {} })
      worker.report(assignment, outcome)
      worker.write({ credit: { count: 1 } })
    })
    runs.set(assignment.attempt.leaseToken + run.taskId, run)
    worker.report(assignment, { started: {} })
  }
  const hello = {
    workerId: randomUUID(),
    queues: [queue],
    capacity: needs.concurrency,
    leaseTtl: protobuf.span(needs.leaseTtlMs),
    reportsStops: true,
  }
  const worker = new RawWorker(node.client, hello, { credits: needs.concurrency, onSaid })
  const beat = (): void => worker.write({ keepalive: { overdueCount: handlers.overdueCount } })
  const beats = setInterval(beat, beatMs)
  handlers.ended.signal.addEventListener('abort', () => {
    clearInterval(beats)
    worker.vanish()
  })
}

interface Answer {
  readonly assignments?: readonly Assigned[]
  readonly warnings?: readonly { readonly message: string }[]
  readonly stopReason?: string
  /** The metadata of the error, if the call was refused. */
  readonly refused?: Readonly<Record<string, string>>
}

type Verb = 'Lease' | 'Heartbeat' | 'Complete' | 'Fail' | 'Snooze'
type Call = (verb: Verb, request: object, taskId?: string) => Promise<Answer>

/** Polls for tasks and starts their handlers. Rejects when the worker is killed. */
async function poll(
  call: Call,
  { span }: Encoding,
  place: RowContext,
  handlers: Handlers,
): Promise<void> {
  const { queue, needs, seen } = place
  const worker = { workerId: randomUUID(), queues: [queue], leaseTtl: span(needs.leaseTtlMs) }
  // The first poll does not wait, so that its warnings come at once.
  for (let wait = span(0); !handlers.isStopping; wait = span(30_000)) {
    const { room, overdueCount } = handlers
    const answer = await call('Lease', { ...worker, wait, maxTasks: room || -1, overdueCount })
    for (const { message } of answer.warnings ?? []) seen.logLines.add(message)
    for (const assigned of answer.assignments ?? [])
      void runWithHeartbeats(call, assigned, handlers).catch(ignoreAbort)
    if (room === 0) await sleep(beatMs)
  }
}

async function runWithHeartbeats(
  call: Call,
  assigned: Assigned,
  handlers: Handlers,
): Promise<void> {
  const { taskId } = assigned.task
  const report = { taskId, leaseToken: assigned.attempt.leaseToken }
  const run = handlers.begin(assigned, (outcome) => {
    const verb = 'completed' in outcome ? 'Complete' : 'failed' in outcome ? 'Fail' : 'Snooze'
    return call(verb, { report, ...outcome }, taskId)
  })
  while (handlers.running.has(run)) {
    const { stopReason = 'UNSPECIFIED', refused } = await call('Heartbeat', { report }, taskId)
    if (refused) return handlers.requestStop(run, refused['stop_reason'] ?? 'LEASE_LOST')
    if (!stopReason.endsWith('UNSPECIFIED')) handlers.requestStop(run, stopReason)
    await sleep(beatMs)
  }
}

/** Ignores the aborted calls of a killed worker. Any other error fails the test. */
function ignoreAbort(error: Error): void {
  if (error.name !== 'AbortError') throw error
}

function createGrpcCaller({ node }: RowContext, handlers: Handlers): Call {
  const patient = { deadlineMs: 60_000, attemptTimeoutMs: 60_000, onWarning: () => {} }
  const client = new SchedulerClient({ endpoints: [node.client], ...patient })
  handlers.ended.signal.addEventListener('abort', () => client.close())
  return async (verb, request) => {
    const signal = handlers.signalOf(verb)
    try {
      const method = verb === 'Lease' ? 'LeaseTasks' : (`${verb}Task` as const)
      return (await client.call(method, request as never, { signal })) as Answer
    } catch (error) {
      signal.throwIfAborted()
      const isStale = error instanceof SchedulerError && error.code === 'STALE_LEASE'
      if (isStale) return { refused: error.metadata }
      throw error
    }
  }
}

function createRestCaller({ node }: RowContext, handlers: Handlers): Call {
  return async (verb, request, taskId) => {
    const signal = handlers.signalOf(verb)
    const task = taskId === undefined ? '' : `/${encodeURIComponent(taskId)}`
    const url = `http://${node.admin}/v1/namespaces/default/tasks${task}:${verb.toLowerCase()}`
    // A keep-alive connection may be closed just as it is reused, and this worker never retries.
    const headers = { 'content-type': 'application/json', connection: 'close' }
    const response = await fetch(url, {
      method: 'POST',
      headers,
      body: JSON.stringify(request),
      signal,
    })
    const text = await response.text()
    if (response.ok) return JSON.parse(text) as Answer
    if (!text.includes('STALE_LEASE')) throw new Error(text)
    const { error } = JSON.parse(text) as {
      error: { details: [{ metadata: Record<string, string> }] }
    }
    return { refused: error.details[0].metadata }
  }
}

function createPollingPath(name: string, encoding: Encoding, over: typeof createRestCaller): Path {
  return rawPath(name, encoding, (place, handlers) => {
    void poll(over(place, handlers), encoding, place, handlers).catch(ignoreAbort)
  })
}

export const rawPaths: readonly Path[] = [
  rawPath('stream', protobuf, stream),
  createPollingPath('poll over gRPC', protobuf, createGrpcCaller),
  createPollingPath('poll over REST', json, createRestCaller),
]
